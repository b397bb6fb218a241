//! Runs a `Node` outside the simulator, on UDP sockets of the loopback interface and real directories.
//!
//! ```sh
//! cargo run --example real_sockets -- /tmp/ping-pong
//! ```
//!
//! Two nodes count in turns, and store each number first. A second run goes on from the stored numbers.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    clippy::print_stdout
)]

use std::collections::BTreeMap;
use std::error::Error;
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::time::{Duration, SystemTime};

use seedbed_search::*;

/// The number of numbers that a node has stored.
struct PingPong(u64);

impl Node for PingPong {
    type Config = ();
    type Message = u64;
    type Timer = ();
    type Request = ();
    type Reply = ();
    type Note = u64;

    fn boot((): &(), cx: &mut Cx<Self>) -> Result<Self, Halt> {
        let file = cx.disk().open("count", OpenMode::OpenOrCreate)?;
        cx.disk().sync_dir()?;
        cx.set_timer(Span::ZERO, ());
        Ok(Self(cx.disk().len(file)?))
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<Self>) -> Handled {
        cx.send(NodeId(1 - cx.node().0), self.0 + 1);
        cx.set_timer(Span::from_millis(10), ());
        Ok(())
    }

    fn on_message(&mut self, _: NodeId, number: u64, cx: &mut Cx<Self>) -> Handled {
        if number > self.0 {
            let file = cx.disk().open("count", OpenMode::Existing)?;
            cx.disk().truncate(file, number)?;
            cx.disk().sync(file)?;
            cx.disk().close(file)?;
            self.0 = number;
            cx.note(number);
        }
        Ok(())
    }
}

type Hosted = Adapter<PingPong>;
type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// Everything that a handler borrows, and the timers that handlers have set.
struct Host {
    node: NodeId,
    socket: UdpSocket,
    addresses: [SocketAddr; 2],
    disk: FileDisk,
    started_at: std::time::Instant,
    random: Stream,
    timer_count: u64,
    timers: BTreeMap<TimerHandle, Plain<()>>,
    notes: Vec<u64>,
}

impl Host {
    fn clock(&self) -> LocalInstant {
        LocalInstant::from_nanos(self.started_at.elapsed().as_nanos() as u64)
    }

    /// Runs one handler, and then carries out its orders.
    fn handle<T>(
        &mut self,
        handler: impl FnOnce(&mut Context<Hosted>) -> Result<T, Halt>,
    ) -> Outcome<T> {
        let wall = WallTime::from_nanos(SystemTime::UNIX_EPOCH.elapsed()?.as_nanos() as _);
        let mut orders = Vec::new();
        self.disk.begin_handler();
        let result = handler(&mut Context::new(Loan {
            node: self.node,
            clocks: Clocks {
                local: self.clock(),
                wall,
                ..Clocks::default()
            },
            random: &mut self.random,
            disk: &mut self.disk,
            timer_count: &mut self.timer_count,
            orders: &mut orders,
            service_time: Span::ZERO,
        }))?;
        for order in orders {
            match order.action {
                Action::Send(to, message) => {
                    self.socket
                        .send_to(&message.0.to_le_bytes(), self.addresses[to.index()])?;
                }
                Action::SetTimer(handle, timer) => _ = self.timers.insert(handle, timer),
                Action::CancelTimer(handle) => _ = self.timers.remove(&handle),
                Action::Note(note) => self.notes.push(note.0),
                other => unreachable!(
                    "this node never orders {:?}",
                    std::mem::discriminant(&other)
                ),
            }
        }
        Ok(result)
    }

    /// Runs the node until it has stored five numbers, and returns them.
    fn run(mut self) -> Outcome<Vec<u64>> {
        let mut node = self.handle(|cx| Hosted::boot(&(), cx))?;
        let mut bytes = [0; 8];
        while self.notes.len() < 5 {
            let (next, _) = self
                .timers
                .first_key_value()
                .expect("the node always has a timer");
            let wait = Duration::from_nanos(next.due.since(self.clock()).as_nanos());
            if wait.is_zero() {
                let (_, timer) = self.timers.pop_first().expect("it was just seen");
                self.handle(|cx| node.on_timer(timer, cx))?;
                continue;
            }
            self.socket.set_read_timeout(Some(wait))?;
            if let Ok((8, address)) = self.socket.recv_from(&mut bytes)
                && let Some(from) = self.addresses.iter().position(|it| *it == address)
            {
                let message = u64::from_le_bytes(bytes).into();
                self.handle(|cx| node.on_message(NodeId(from as u32), message, cx))?;
            }
        }
        // The other node may still need the last number.
        self.handle(|cx| node.on_timer(().into(), cx))?;
        Ok(self.notes)
    }
}

/// Runs both nodes, each in a thread and a folder of its own. Returns the numbers that each stored.
fn run_both(folder: &Path) -> Outcome<Vec<Vec<u64>>> {
    let sockets = [
        UdpSocket::bind("127.0.0.1:0")?,
        UdpSocket::bind("127.0.0.1:0")?,
    ];
    let addresses = [sockets[0].local_addr()?, sockets[1].local_addr()?];
    let mut threads = Vec::new();
    for (node, socket) in (0..).map(NodeId).zip(sockets) {
        let own = folder.join(node.to_string());
        std::fs::create_dir_all(&own)?;
        let host = Host {
            node,
            socket,
            addresses,
            disk: FileDisk::open(own)?,
            started_at: std::time::Instant::now(),
            random: Stream::named(Seed(std::process::id().into()), &node.to_string()),
            timer_count: 0,
            timers: BTreeMap::new(),
            notes: Vec::new(),
        };
        threads.push(std::thread::spawn(|| host.run()));
    }
    threads
        .into_iter()
        .map(|it| it.join().expect("no node panics"))
        .collect()
}

fn main() -> Outcome<()> {
    let folder = std::env::args_os()
        .nth(1)
        .ok_or("expected a folder for the nodes' files")?;
    for (node, numbers) in run_both(Path::new(&folder))?.iter().enumerate() {
        println!("n{node} stored {numbers:?}");
    }
    Ok(())
}

#[test]
fn a_second_run_goes_on_from_the_stored_numbers() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] = [(); 2].map(|()| run_both(folder.path()).unwrap());
    for node in 0..2 {
        assert!(first[node][4] < second[node][0], "{first:?}, {second:?}");
    }
}
