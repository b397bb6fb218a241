//! Leaderless clusters on the screen.

use super::{Driven, LARGE, SMALL};

#[test]
fn quorums_take_the_place_of_the_lag_where_nobody_follows() {
    for (name, size, keys) in [("quorums_large", LARGE, ""), ("quorums_small", SMALL, "2")] {
        let shown = Driven::at("ddia/5-10", 950, size).type_keys(keys).screen();
        assert!(shown.contains("9 Quorums"), "{shown}");
        assert!(shown.contains("read picture/1234: two"), "{shown}");
        insta::assert_snapshot!(name, shown);
    }
}
