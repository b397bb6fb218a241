//! The options of a socket. See socket(7) and tcp(7).

use nix::errno::Errno;
use nix::libc::*;
use seedbed_ordered::SortedMap;

use crate::native::exact::calls::NANOS_PER_SEC;

/// The options that a socket has, each with its level and default. Only those for timeouts,
/// keep-alive and lingering have an effect.
const KNOWN: [(i32, i32, i32); 23] = [
    (SOL_SOCKET, SO_RCVTIMEO, 0),
    (SOL_SOCKET, SO_SNDTIMEO, 0),
    (SOL_SOCKET, SO_KEEPALIVE, 0),
    (SOL_TCP, TCP_KEEPIDLE, 7_200),
    (SOL_TCP, TCP_KEEPINTVL, 75),
    (SOL_TCP, TCP_KEEPCNT, 9),
    (SOL_TCP, TCP_SYNCNT, 6),
    (SOL_SOCKET, SO_REUSEADDR, 0),
    (SOL_SOCKET, SO_REUSEPORT, 0),
    (SOL_SOCKET, SO_BROADCAST, 0),
    (SOL_SOCKET, SO_LINGER, 0),
    (SOL_SOCKET, SO_OOBINLINE, 0),
    (SOL_SOCKET, SO_PRIORITY, 0),
    (SOL_SOCKET, SO_RCVBUF, 131_072),
    (SOL_SOCKET, SO_SNDBUF, 131_072),
    (SOL_TCP, TCP_NODELAY, 0),
    (SOL_TCP, TCP_CORK, 0),
    (SOL_TCP, TCP_DEFER_ACCEPT, 0),
    (SOL_TCP, TCP_MAXSEG, 1_460),
    (SOL_TCP, TCP_NOTSENT_LOWAT, 0),
    (SOL_TCP, TCP_QUICKACK, 1),
    (SOL_TCP, TCP_USER_TIMEOUT, 0),
    (SOL_IP, IP_TOS, 0),
];

/// The further options, which only tune TCP or describe it.
const TUNING: [(i32, i32, i128); 21] = [
    (SOL_SOCKET, SO_RCVLOWAT, 1),
    (SOL_SOCKET, SO_DEBUG, 0),
    (SOL_SOCKET, SO_DONTROUTE, 0),
    (SOL_SOCKET, SO_MARK, 0),
    (SOL_SOCKET, SO_INCOMING_CPU, 0),
    (SOL_SOCKET, SO_TIMESTAMP, 0),
    (SOL_TCP, TCP_FASTOPEN, 0),
    (SOL_TCP, TCP_LINGER2, 60),
    (SOL_TCP, TCP_WINDOW_CLAMP, 0),
    (SOL_TCP, TCP_THIN_LINEAR_TIMEOUTS, 0),
    (
        SOL_TCP,
        TCP_CONGESTION,
        u32::from_le_bytes(*b"reno") as i128,
    ),
    (SOL_TCP, TCP_INFO, 0),
    (SOL_IP, IP_BIND_ADDRESS_NO_PORT, 0),
    (SOL_IP, IP_TTL, 64),
    (SOL_IP, IP_MTU, 65_535),
    (SOL_IP, IP_MTU_DISCOVER, 1),
    (SOL_IP, IP_PKTINFO, 0),
    (SOL_IP, IP_RECVERR, 0),
    (SOL_IP, IP_RECVTOS, 0),
    (SOL_IP, IP_RECVTTL, 0),
    (SOL_IP, IP_FREEBIND, 0),
];

/// The options for which libraries probe, because many real kernels lack them too.
const ABSENT: [(i32, i32); 10] = [
    (SOL_SOCKET, SO_INCOMING_NAPI_ID),
    (SOL_SOCKET, SO_PEERCRED),
    (SOL_SOCKET, SO_PEERSEC),
    (SOL_SOCKET, SO_BUSY_POLL),
    (SOL_SOCKET, SO_TIMESTAMPING),
    (SOL_SOCKET, SO_ZEROCOPY),
    (SOL_TCP, TCP_INQ),
    (SOL_TCP, TCP_ULP),
    (SOL_TCP, TCP_FASTOPEN_CONNECT),
    (SOL_IP, SO_ORIGINAL_DST),
];

/// The options that describe a socket, and that its state determines.
const FACTS: [i32; 5] = [SO_ERROR, SO_TYPE, SO_ACCEPTCONN, SO_DOMAIN, SO_PROTOCOL];

/// Returns whether a socket has an option, or nothing if the simulation does not know.
pub(super) fn exists(level: i32, name: i32) -> Option<bool> {
    let option = (level, name);
    if level == SOL_SOCKET && FACTS.contains(&name) || KNOWN.iter().any(|it| (it.0, it.1) == option)
    {
        Some(true)
    } else if level == SOL_IPV6 || ABSENT.contains(&option) {
        Some(false)
    } else {
        TUNING
            .iter()
            .any(|it| (it.0, it.1) == option)
            .then_some(true)
    }
}

/// Fails if Linux would refuse a value of `size` bytes.
pub(super) fn check(level: i32, name: i32, value: i128, size: usize) -> Result<(), Errno> {
    let allowed = match (level, name) {
        (SOL_IP, _) | (SOL_TCP, TCP_CONGESTION) => return Ok(()),
        _ if size < Options::size_bytes(level, name) => return Err(Errno::EINVAL),
        (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) if !(0..1_000_000).contains(&(value >> 64)) => {
            return Err(Errno::EDOM);
        }
        (SOL_TCP, TCP_KEEPIDLE | TCP_KEEPINTVL) => 1..=32_767,
        (SOL_TCP, TCP_KEEPCNT | TCP_SYNCNT) => 1..=127,
        (SOL_TCP, TCP_USER_TIMEOUT | TCP_FASTOPEN) => 0..=i32::MAX,
        _ => return Ok(()),
    };
    allowed
        .contains(&(value as i32))
        .then_some(())
        .ok_or(Errno::EINVAL)
}

/// The size of the largest value that can be set, which is a `timeval`.
pub(super) const VALUE_BYTES: usize = 16;

#[derive(Clone, Default)]
pub(in crate::native::exact) struct Options(SortedMap<(i32, i32), i128>);

/// The options that decide how a connection ends.
#[derive(Clone, Copy, Default)]
pub(super) struct Endings {
    pub(super) keep_alive: Option<KeepAlive>,
    /// The nanoseconds for which sent bytes may stay unacknowledged, from `TCP_USER_TIMEOUT`.
    pub(super) patience: Option<u64>,
    /// The nanoseconds after which connecting fails, from `TCP_SYNCNT`.
    pub(super) connect_nanos: u64,
    /// Whether closing the socket resets the connection, because `SO_LINGER` is on with no time.
    pub(super) resets_on_close: bool,
}

/// The nanoseconds of silence before the first probe and between probes, and the number of probes.
#[derive(Clone, Copy)]
pub(super) struct KeepAlive {
    pub(super) idle: u64,
    pub(super) interval: u64,
    pub(super) count: u64,
}

impl KeepAlive {
    /// Returns the nanoseconds of silence after which the connection ends.
    pub(super) fn patience(self) -> u64 {
        self.idle + self.count * self.interval
    }
}

impl Options {
    pub(super) fn get(&self, level: i32, name: i32) -> Result<i128, Errno> {
        let known = KNOWN.iter().find(|it| (it.0, it.1) == (level, name));
        let tuning = TUNING.iter().find(|it| (it.0, it.1) == (level, name));
        let default = known.map(|it| it.2.into()).or(tuning.map(|it| it.2));
        let default = default.ok_or(Errno::ENOPROTOOPT)?;
        Ok(*self.0.get(&(level, name)).unwrap_or(&default))
    }

    pub(super) fn set(&mut self, level: i32, name: i32, value: i128) -> Result<(), Errno> {
        self.get(level, name)?;
        self.0.insert((level, name), value);
        Ok(())
    }

    /// Returns the size of an option's value.
    pub(super) fn size_bytes(level: i32, name: i32) -> usize {
        match (level, name) {
            (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) | (SOL_TCP, TCP_CONGESTION) => VALUE_BYTES,
            // This is the part of `tcp_info` that every kernel has.
            (SOL_TCP, TCP_INFO) => 104,
            (SOL_SOCKET, SO_LINGER) => 8,
            _ => 4,
        }
    }

    /// Returns the time at which a call that begins `now` times out, by `SO_RCVTIMEO` or `SO_SNDTIMEO`.
    pub(in crate::native::exact) fn deadline(&self, name: i32, now: u64) -> Option<u64> {
        let time = self.get(SOL_SOCKET, name).ok().filter(|it| *it != 0)?;
        let (seconds, micros) = (time as u64, (time >> 64) as u64);
        (seconds.checked_mul(NANOS_PER_SEC)?)
            .checked_add(micros.checked_mul(1_000)?)?
            .checked_add(now)
    }

    pub(super) fn endings(&self) -> Endings {
        let millis = self.get(SOL_TCP, TCP_USER_TIMEOUT).unwrap_or(0) as u32;
        // The value is a flag, followed by the seconds.
        let linger = self.get(SOL_SOCKET, SO_LINGER).unwrap_or(0);
        // Each attempt to connect waits twice as long as the one before, up to two minutes.
        let repeats = self.get(SOL_TCP, TCP_SYNCNT).unwrap_or(0) as u32;
        let waits = (0..=repeats).map(|attempt| (1 << attempt.min(7)).min(120));
        Endings {
            connect_nanos: waits.sum::<u64>() * NANOS_PER_SEC,
            keep_alive: self.keep_alive(),
            patience: (millis > 0).then(|| u64::from(millis) * 1_000_000),
            resets_on_close: linger != 0 && linger >> 32 == 0,
        }
    }

    fn keep_alive(&self) -> Option<KeepAlive> {
        let number = |name| self.get(SOL_TCP, name).map_or(1, |it| it.clamp(1, 32_767)) as u64;
        (self.get(SOL_SOCKET, SO_KEEPALIVE) != Ok(0)).then(|| KeepAlive {
            idle: number(TCP_KEEPIDLE) * NANOS_PER_SEC,
            interval: number(TCP_KEEPINTVL) * NANOS_PER_SEC,
            count: number(TCP_KEEPCNT),
        })
    }
}
