//! A node's clocks, which have the same kinds of error as real clocks.
//!
//! A node has two clocks. The *monotonic* clock starts at zero when the simulation begins, never
//! goes backwards, and drives timers. The *wall* clock shows calendar time. It can have an offset
//! and can jump. Both use the same oscillator, so they drift together.
//!
//! ```text
//!  local ▲                    ╱      world time → local time is a line between two
//!        │              _,-‾╱        changes of drift, and the change moves the
//!        │        _,-‾      slope    anchor, so that readings go on without a jump
//!        │     ╱    changes of
//!        │   ╱      drift
//!        └──────────────────────► world
//! ```
//!
//! All arithmetic uses integers, so readings are the same on every platform. Local time is the
//! anchor's local time plus `elapsed + floor(elapsed × drift)`, where `elapsed` is the world time
//! since the anchor. Always rounding down keeps readings monotonic when a host adds a handler's
//! elapsed time to the reading taken at the start of that handler.
//!
//! A wall clock can also jump back and forth, or freeze. Both effects are evaluated at the start of
//! a handler and last for its duration. Timers are unaffected, because they use the monotonic
//! clock.
//!
//! Real oscillators vary with temperature, and time daemons adjust them continuously. Here the
//! drift is constant until a fault changes it, and nothing disciplines the clock.

use crate::fault::Strobe;
use crate::{Clocks, Instant, LocalInstant, WallTime};

const MILLION: u64 = 1_000_000;

/// The initial errors of a node's clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClockConfig {
    /// The wall clock's offset in nanoseconds. A positive value means that the clock is ahead.
    pub offset_nanos: i64,
    /// The drift of both clocks in parts per million. A positive value means that they run fast.
    /// Quartz oscillators are within 100 ppm. Values below [`NodeClock::DRIFT_PPM_MIN`] are clamped
    /// to that limit.
    pub drift_ppm: i32,
}

/// One node's monotonic and wall clocks, as functions of world time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct NodeClock {
    anchor_world: Instant,
    anchor_local: LocalInstant,
    drift_ppm: i32,
    offset_nanos: i64,
    /// The pattern in which the wall clock jumps back and forth, if any.
    strobe: Option<Strobe>,
    frozen: Option<WallTime>,
}

impl NodeClock {
    /// The lowest allowed drift, at which a clock runs at one millionth of its normal speed. The
    /// clock must not stop completely, or its timers would never fire.
    pub const DRIFT_PPM_MIN: i32 = -999_999;

    /// Creates a node's clocks at the start of the world. The monotonic clock reads zero, and the
    /// wall clock reads [`WallTime::AT_WORLD_START`] plus its offset.
    pub fn new(config: ClockConfig) -> Self {
        Self {
            anchor_world: Instant::ZERO,
            anchor_local: LocalInstant::ZERO,
            drift_ppm: config.drift_ppm.max(Self::DRIFT_PPM_MIN),
            offset_nanos: config.offset_nanos,
            strobe: None,
            frozen: None,
        }
    }

    /// Returns both readings at the world time `now`, which must not be earlier than the last
    /// [`set_drift`](Self::set_drift).
    #[inline]
    pub fn at(&self, now: Instant) -> Clocks {
        let local = self.local_at(now);
        let wall = WallTime::AT_WORLD_START
            .as_nanos()
            .saturating_add(local.as_nanos())
            .saturating_add_signed(self.offset_nanos);
        let mut wall = WallTime::from_nanos(wall);
        if self.strobe.is_some() || self.frozen.is_some() {
            wall = self.misread(now, wall);
        }
        Clocks {
            local,
            wall,
            drift_ppb: i64::from(self.drift_ppm) * 1_000,
            wall_stands: self.frozen.is_some(),
        }
    }

    /// Returns whether the clocks run at the speed of world time.
    #[inline]
    pub(crate) fn is_steady(&self) -> bool {
        self.drift_ppm == 0
    }

    /// Adjusts the reading of a wall clock that is jumping back and forth or is frozen.
    #[cold]
    fn misread(&self, now: Instant, wall: WallTime) -> WallTime {
        let jumped = self.strobe.map_or(0, |strobe| strobe.offset_at(now));
        let wall = wall.as_nanos().saturating_add_signed(jumped);
        self.frozen.unwrap_or(WallTime::from_nanos(wall))
    }

    /// Makes the wall clock jump back and forth, or stops it from doing so if `strobe` is `None`.
    pub fn set_strobe(&mut self, strobe: Option<Strobe>) {
        self.strobe = strobe;
    }

    /// Freezes or unfreezes the wall clock at `now`. A clock that is already frozen keeps its
    /// reading.
    pub fn set_frozen(&mut self, now: Instant, stands: bool) {
        self.frozen = match (self.frozen, stands) {
            (_, false) => None,
            (None, true) => Some(self.at(now).wall),
            (Some(shown), true) => Some(shown),
        };
    }

    /// Returns the earliest world instant, no earlier than the last change of drift, at which the
    /// monotonic clock reads at least `due`. Returns [`Instant::NEVER`] if that instant is beyond
    /// the range of world time. The result is exact: one nanosecond earlier, the clock reads less
    /// than `due`.
    #[inline]
    pub fn world_time_of(&self, due: LocalInstant) -> Instant {
        let ahead = due.since(self.anchor_local).as_nanos();
        if self.drift_ppm == 0 {
            return Instant::from_nanos(self.anchor_world.as_nanos().saturating_add(ahead));
        }
        let rate = MILLION.saturating_add_signed(i64::from(self.drift_ppm));
        // Round up. Use 64-bit division if the product fits in 64 bits, which is the case for times
        // up to five hours ahead.
        let world = match ahead.checked_mul(MILLION) {
            Some(product) => product.div_ceil(rate),
            None => (u128::from(ahead) * u128::from(MILLION))
                .div_ceil(u128::from(rate))
                .try_into()
                .unwrap_or(u64::MAX),
        };
        Instant::from_nanos(self.anchor_world.as_nanos().saturating_add(world))
    }

    /// Sets the drift of both clocks to `ppm` from `now` onwards, without changing their readings
    /// at `now`. A positive value makes them run fast.
    pub fn set_drift(&mut self, now: Instant, ppm: i32) {
        self.anchor_local = self.local_at(now);
        self.anchor_world = now;
        self.drift_ppm = ppm.max(Self::DRIFT_PPM_MIN);
    }

    /// Sets the wall clock's offset to `nanos`, which makes the clock jump. A positive value puts
    /// it ahead. The monotonic clock is unaffected.
    pub fn set_offset(&mut self, nanos: i64) {
        self.offset_nanos = nanos;
    }

    #[inline]
    pub(crate) fn local_at(&self, now: Instant) -> LocalInstant {
        debug_assert!(now >= self.anchor_world, "{now} is before {self:?}");
        let passed = now.since(self.anchor_world);
        if self.drift_ppm == 0 {
            return self.anchor_local + passed;
        }
        // Compute floor(passed × drift / 10⁶) in two parts, so that each needs only a cheap
        // division.
        let drift = i64::from(self.drift_ppm);
        let passed = passed.as_nanos();
        let whole = i128::from(passed / MILLION) * i128::from(drift);
        let rest = ((passed % MILLION) as i64 * drift).div_euclid(MILLION as i64);
        let local = i128::from(self.anchor_local.as_nanos())
            + i128::from(passed)
            + whole
            + i128::from(rest);
        LocalInstant::from_nanos(u64::try_from(local).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Span;
    use proptest::prelude::*;

    fn clock(offset_nanos: i64, drift_ppm: i32) -> NodeClock {
        NodeClock::new(ClockConfig {
            offset_nanos,
            drift_ppm,
        })
    }

    /// Generates drifts typical of quartz, drifts caused by strobing faults, and the extreme
    /// values.
    fn any_drift() -> impl Strategy<Value = i32> {
        prop_oneof![
            -200..=200,
            -999_999..=5_000_000,
            Just(0),
            Just(NodeClock::DRIFT_PPM_MIN),
            Just(i32::MAX)
        ]
    }

    /// Generates instants within the first day, and some near the end of the time range.
    fn any_nanos() -> impl Strategy<Value = u64> {
        prop_oneof![
            0..1_000_u64,
            0..86_400_000_000_000_u64,
            0..u64::MAX / 4_000_000
        ]
    }

    #[test]
    fn a_perfect_clock_reads_the_worlds_time() {
        let read = clock(0, 0).at(Instant::from_millis(7));
        assert_eq!(read.local, LocalInstant::from_millis(7));
        assert_eq!(read.wall, WallTime::AT_WORLD_START + Span::from_millis(7));
        assert_eq!(read.drift_ppb, 0);
    }

    #[test]
    fn a_fast_clock_gains_and_a_slow_one_loses() {
        let hour = Instant::from_millis(3_600_000);
        // A drift of 100 ppm is 360 ms per hour.
        assert_eq!(
            clock(0, 100).at(hour).local,
            LocalInstant::from_millis(3_600_360)
        );
        assert_eq!(
            clock(0, -100).at(hour).local,
            LocalInstant::from_millis(3_599_640)
        );
        assert_eq!(clock(0, -100).at(hour).drift_ppb, -100_000);
        let due = LocalInstant::from_millis(3_600_360);
        assert_eq!(clock(0, 100).world_time_of(due), hour);
    }

    #[test]
    fn a_jump_of_the_wall_clock_is_seen_on_the_wall_alone() {
        let mut jumping = clock(1_000, 50);
        let now = Instant::from_millis(20_000);
        let before = jumping.at(now);
        jumping.set_offset(-2_000);
        let after = jumping.at(now);
        assert_eq!(after.local, before.local);
        assert_eq!(after.wall, before.wall - Span::from_nanos(3_000));
    }

    #[test]
    fn no_timer_past_the_end_of_time_is_ever_due() {
        assert_eq!(
            clock(0, 0).world_time_of(LocalInstant::NEVER),
            Instant::NEVER
        );
        assert_eq!(
            clock(0, -50).world_time_of(LocalInstant::NEVER),
            Instant::NEVER
        );
        assert_eq!(clock(0, 50).at(Instant::NEVER).local, LocalInstant::NEVER);
        assert_eq!(clock(i64::MIN, 0).at(Instant::ZERO).wall, WallTime::ZERO);
    }

    #[test]
    fn a_clock_told_to_stand_still_crawls() {
        assert_eq!(clock(0, i32::MIN), clock(0, NodeClock::DRIFT_PPM_MIN));
        let second = Instant::from_millis(1_000);
        assert_eq!(clock(0, -1_000_000).at(second).local.as_nanos(), 1_000);
    }

    proptest! {
        #[test]
        fn readings_never_go_back(drift in any_drift(), earlier in any_nanos(), step in 0..3_000_000_000_u64) {
            let clock = clock(0, drift);
            let earlier = Instant::from_nanos(earlier);
            let later = earlier + Span::from_nanos(step);
            prop_assert!(clock.at(earlier).local <= clock.at(later).local);
            prop_assert!(clock.at(earlier).wall <= clock.at(later).wall);
        }

        #[test]
        fn a_reading_is_what_exact_arithmetic_gives(drift in any_drift(), now in any_nanos()) {
            let exact = (i128::from(now) * (1_000_000 + i128::from(drift))).div_euclid(1_000_000);
            let read = clock(0, drift).at(Instant::from_nanos(now)).local.as_nanos();
            prop_assert_eq!(i128::from(read), exact);
        }

        #[test]
        fn the_world_time_of_a_reading_is_the_first_that_shows_it(drift in any_drift(), due in any_nanos()) {
            let clock = clock(0, drift);
            let due = LocalInstant::from_nanos(due);
            let world = clock.world_time_of(due);
            prop_assume!(world < Instant::NEVER);
            prop_assert!(clock.at(world).local >= due);
            if world > Instant::ZERO {
                prop_assert!(clock.at(world - Span::from_nanos(1)).local < due);
            }
        }

        #[test]
        fn changes_of_drift_leave_no_jump(
            changes in proptest::collection::vec((any_drift(), 0..10_000_000_000_u64), 1..20),
            probe in 0..10_000_000_000_u64,
        ) {
            let mut clock = clock(-5, 30);
            let mut now = Instant::ZERO;
            for (drift, wait) in changes {
                now += Span::from_nanos(wait);
                let before = clock.at(now);
                clock.set_drift(now, drift);
                let after = clock.at(now);
                prop_assert_eq!((before.local, before.wall), (after.local, after.wall));
                // The inverse is exact on every piece of the piecewise linear function.
                let due = after.local + Span::from_nanos(1 + probe);
                let world = clock.world_time_of(due);
                prop_assert!(clock.at(world).local >= due);
                prop_assert!(clock.at(world - Span::from_nanos(1)).local < due);
            }
        }

        /// Checks that a clock reading taken late in a handler is never greater than the next
        /// handler's reading.
        #[test]
        fn a_reading_within_a_handler_is_never_ahead_of_the_clock(
            drift in any_drift(), begin in any_nanos(), took in 0..10_000_000_000_u64,
        ) {
            let clock = clock(0, drift);
            let begin = Instant::from_nanos(begin);
            let took = Span::from_nanos(took);
            let clocks = clock.at(begin);
            prop_assert!(clocks.local + clocks.local_span(took) <= clock.at(begin + took).local);
        }
    }
}
