//! Tests of specific interactions between clients and the server.

use std::sync::Arc;

use seedbed_crdt::ot::{
    Client, ClientMessage, Component, OutOfRangeError, RefusedError, Reply, Revision, Server,
    ServerMessage, TextEdit, TextOperation,
};
use seedbed_crdt::versioning::{ActorId, Dot};

fn typed(position: usize, insert: &str) -> TextEdit {
    TextEdit {
        position,
        delete_count: 0,
        insert: insert.to_owned(),
    }
}

/// Builds a submission directly, without using a client.
fn submission(counter: u64, base: u64, edit: TextEdit) -> ClientMessage {
    ClientMessage::Submit {
        id: Dot {
            actor: ActorId(7),
            counter,
        },
        base: Revision(base),
        operation: TextOperation::from(edit).into(),
    }
}

fn submit(server: &mut Server, message: &ClientMessage) -> Reply {
    server.receive(message).expect("the message makes sense")
}

#[test]
fn what_is_typed_while_an_operation_is_in_flight_becomes_one_operation() {
    let mut server = Server::new(10);
    let mut client = Client::new(ActorId(1));
    let first = client
        .edit(typed(0, "m"))
        .expect("in range")
        .expect("sent at once");
    for (position, letter) in ["i", "l", "k"].into_iter().enumerate() {
        assert_eq!(client.edit(typed(position + 1, letter)), Ok(None));
    }
    let answer = submit(&mut server, &first).to_sender;
    let second = client.receive(answer).expect("the buffer is next");
    let operation = [Component::Retain(1), Component::Insert("ilk".to_owned())];
    assert_eq!(
        second,
        ClientMessage::Submit {
            id: Dot {
                actor: ActorId(1),
                counter: 2,
            },
            base: Revision(1),
            operation: Arc::new(operation.into_iter().collect()),
        }
    );
    assert_eq!(client.receive(submit(&mut server, &second).to_sender), None);
    assert!(client.is_confirmed());
    assert_eq!(server.text(), "milk");
}

#[test]
fn an_operation_that_is_sent_again_is_applied_once_and_answered_again() {
    let mut server = Server::new(10);
    let mut client = Client::new(ActorId(1));
    let message = client
        .edit(typed(0, "milk"))
        .expect("in range")
        .expect("sent at once");
    submit(&mut server, &message);
    // The response is lost.
    assert_eq!(client.pending(), message);
    let reply = submit(&mut server, &message);
    assert_eq!(reply.committed, None);
    client.receive(reply.to_sender);
    assert!(client.is_confirmed());
    assert_eq!(server.text(), "milk");
}

#[test]
fn a_client_that_is_older_than_the_history_keeps_its_edits() {
    let mut server = Server::new(2);
    let mut writer = Client::new(ActorId(1));
    let mut offline = Client::new(ActorId(2));
    let write = |server: &mut Server, writer: &mut Client, edit| {
        let message = writer
            .edit(edit)
            .expect("in range")
            .expect("nothing is in flight");
        writer.receive(submit(server, &message).to_sender);
    };
    write(&mut server, &mut writer, typed(0, "milk, eggs"));
    offline.receive(submit(&mut server, &offline.pending()).to_sender);
    let late = offline
        .edit(typed(4, " and flour"))
        .expect("in range")
        .expect("it is lost");
    offline.edit(typed(20, "!")).expect("in range");
    for edit in [typed(0, "buy "), typed(14, " today"), typed(0, "2. ")] {
        write(&mut server, &mut writer, edit);
    }

    let reply = submit(&mut server, &late);
    assert_eq!(reply.committed, None);
    assert!(matches!(reply.to_sender, ServerMessage::Snapshot { .. }));
    let again = offline
        .receive(reply.to_sender)
        .expect("the operation is submitted again");
    assert_eq!(offline.text(), "2. buy milk and flour, eggs! today");
    let next = offline
        .receive(submit(&mut server, &again).to_sender)
        .expect("the buffer");
    submit(&mut server, &next);
    assert_eq!(server.text(), offline.text());
}

#[test]
fn messages_that_make_no_sense_are_refused_and_change_nothing() {
    let mut server = Server::new(10);
    submit(&mut server, &submission(1, 0, typed(0, "milk")));
    let before = server.clone();
    let out_of_range = OutOfRangeError { needed: 5, len: 4 };
    let last = Revision(1);
    let cases = [
        (submission(2, 1, typed(5, "x")), out_of_range.into()),
        // This operation is based on revision 0, when the text was empty.
        (submission(2, 0, typed(1, "x")), out_of_range.into()),
        (
            submission(2, 9, typed(0, "x")),
            RefusedError::UnknownRevision {
                known: Revision(9),
                last,
            },
        ),
        (
            submission(3, 1, typed(0, "x")),
            RefusedError::MissingOperation {
                id: Dot {
                    actor: ActorId(7),
                    counter: 3,
                },
            },
        ),
    ];
    for (message, error) in cases {
        assert_eq!(server.receive(&message), Err(error));
        assert_eq!(server, before);
    }
}

#[test]
fn an_edit_beyond_the_text_changes_nothing() {
    let mut client = Client::new(ActorId(1));
    let before = client.clone();
    let edit = TextEdit {
        position: usize::MAX,
        delete_count: 1,
        insert: "x".to_owned(),
    };
    let error = OutOfRangeError {
        needed: usize::MAX,
        len: 0,
    };
    assert_eq!(client.edit(edit), Err(error));
    assert_eq!(client, before);
}
