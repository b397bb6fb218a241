//! Clients and a server on a test network that delays, reorders, duplicates and drops messages.

use proptest::prelude::*;
use proptest::sample::Index;

use seedbed_crdt::ot::{
    Client, ClientMessage, CommittedOperation, Server, ServerMessage, TextEdit,
};
use seedbed_crdt::versioning::ActorId;

/// One step of a test run. Each `Index` that refers to a message selects from the messages in
/// flight.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Edit {
        client: usize,
        position: Index,
        delete_count: usize,
        insert_count: usize,
    },
    ToServer(Index, Fate),
    ToClient(Index, Fate),
    /// A client resends its pending request.
    Retry(usize),
    /// The server crashes and replays its log.
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Delivered,
    Doubled,
    Lost,
}

pub(super) const CLIENTS: usize = 3;

pub(super) fn steps(count: usize) -> impl Strategy<Value = Vec<Step>> {
    let fate = prop_oneof![
        6 => Just(Fate::Delivered),
        1 => Just(Fate::Doubled),
        1 => Just(Fate::Lost),
    ];
    let edit = (0..CLIENTS, any::<Index>(), 0..3_usize, 0..3_usize).prop_map(
        |(client, position, delete_count, insert_count)| Step::Edit {
            client,
            position,
            delete_count,
            insert_count,
        },
    );
    let step = prop_oneof![
        8 => edit,
        8 => (any::<Index>(), fate.clone()).prop_map(|(at, fate)| Step::ToServer(at, fate)),
        16 => (any::<Index>(), fate).prop_map(|(at, fate)| Step::ToClient(at, fate)),
        2 => (0..CLIENTS).prop_map(Step::Retry),
        1 => Just(Step::Restart),
    ];
    prop::collection::vec(step, 0..count)
}

pub(super) struct Network {
    pub(super) clients: Vec<Client>,
    pub(super) server: Server,
    history_len_max: usize,
    log: Vec<CommittedOperation>,
    to_server: Vec<(usize, ClientMessage)>,
    to_clients: Vec<(usize, ServerMessage)>,
    /// The number of characters typed so far. Every typed character is unique.
    typed: u32,
    /// Every version of the text that any participant has had.
    pub(super) views: Vec<String>,
    /// The characters that users have deleted.
    pub(super) deleted: String,
}

impl Network {
    pub(super) fn new(history_len_max: usize) -> Self {
        let client = |id| Client::new(ActorId(id));
        Self {
            clients: (0..CLIENTS as u32).map(client).collect(),
            server: Server::new(history_len_max),
            history_len_max,
            log: Vec::new(),
            to_server: Vec::new(),
            to_clients: Vec::new(),
            typed: 0,
            views: Vec::new(),
            deleted: String::new(),
        }
    }

    pub(super) fn step(&mut self, step: &Step) {
        match step {
            Step::Edit {
                client,
                position,
                delete_count,
                insert_count,
            } => {
                let len = self.clients[*client].text().len_chars();
                let position = position.index(len + 1);
                let delete_count = *delete_count.min(&(len - position));
                self.edit(*client, position, delete_count, *insert_count);
            }
            Step::ToServer(at, fate) if !self.to_server.is_empty() => {
                let at = at.index(self.to_server.len());
                let (client, message) = take(&mut self.to_server, at, *fate);
                if *fate != Fate::Lost {
                    self.deliver_to_server(client, &message);
                }
            }
            Step::ToClient(at, fate) if !self.to_clients.is_empty() => {
                let at = at.index(self.to_clients.len());
                let (client, message) = take(&mut self.to_clients, at, *fate);
                if *fate != Fate::Lost {
                    self.deliver_to_client(client, message);
                }
            }
            Step::Retry(client) => {
                let message = self.clients[*client].pending();
                self.to_server.push((*client, message));
            }
            Step::Restart => {
                let mut server = Server::new(self.history_len_max);
                for committed in &self.log {
                    server.replay(committed.clone());
                }
                assert_eq!(server, self.server);
                self.server = server;
            }
            Step::ToServer(..) | Step::ToClient(..) => {}
        }
    }

    /// Delivers all messages and makes each client request its missing operations, until all
    /// clients are up to date.
    pub(super) fn settle(&mut self) {
        for _ in 0..3 {
            for client in 0..CLIENTS {
                self.step(&Step::Retry(client));
            }
            while !self.to_server.is_empty() || !self.to_clients.is_empty() {
                for (client, message) in std::mem::take(&mut self.to_server) {
                    self.deliver_to_server(client, &message);
                }
                for (client, message) in std::mem::take(&mut self.to_clients) {
                    self.deliver_to_client(client, message);
                }
            }
        }
    }

    pub(super) fn edit(
        &mut self,
        client: usize,
        position: usize,
        delete_count: usize,
        insert_count: usize,
    ) {
        let text = self.clients[client].text();
        let deleted = text.slice(position..position + delete_count).chars();
        self.deleted.extend(deleted);
        let first = '一' as u32 + self.typed;
        self.typed += insert_count as u32;
        let insert = (first..first + insert_count as u32).filter_map(char::from_u32);
        let edit = TextEdit {
            position,
            delete_count,
            insert: insert.collect(),
        };
        let message = self.clients[client].edit(edit).expect("it is in range");
        self.to_server
            .extend(message.map(|message| (client, message)));
        self.views.push(self.clients[client].text().to_string());
    }

    fn deliver_to_server(&mut self, client: usize, message: &ClientMessage) {
        let reply = self.server.receive(message).expect("clients are correct");
        self.to_clients.push((client, reply.to_sender));
        let Some(committed) = reply.committed else {
            return;
        };
        for other in (0..CLIENTS).filter(|other| *other != client) {
            let message = ServerMessage::Committed(vec![committed.clone()]);
            self.to_clients.push((other, message));
        }
        self.log.push(committed);
        self.views.push(self.server.text().to_string());
    }

    fn deliver_to_client(&mut self, client: usize, message: ServerMessage) {
        let answer = self.clients[client].receive(message);
        self.to_server.extend(answer.map(|answer| (client, answer)));
        self.views.push(self.clients[client].text().to_string());
    }

    /// Returns the characters that were typed and not deleted, which the final text must contain.
    pub(super) fn kept(&self) -> impl Iterator<Item = char> + '_ {
        let first = '一' as u32;
        let typed = (first..first + self.typed).filter_map(char::from_u32);
        typed.filter(|character| !self.deleted.contains(*character))
    }
}

fn take<T: Clone>(messages: &mut Vec<T>, at: usize, fate: Fate) -> T {
    match fate {
        Fate::Doubled => messages[at].clone(),
        Fate::Delivered | Fate::Lost => messages.swap_remove(at),
    }
}
