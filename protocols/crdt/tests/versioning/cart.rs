//! Two clients share a shopping cart on one replica, as in figure 5-13 of "Designing
//! Data-Intensive Applications".

use seedbed_crdt::versioning::{ActorId, Dot, DottedVersions, VersionVector};

const REPLICA: ActorId = ActorId(1);

/// The cart, and each client's view of it.
#[derive(Default)]
struct Shop {
    cart: DottedVersions<&'static str>,
    contexts: [VersionVector; 2],
}

impl Shop {
    /// Writes `items` as the cart of `client`. Returns all stored values with their counters,
    /// oldest first.
    fn put(&mut self, client: usize, items: &'static str) -> Vec<(u64, &'static str)> {
        self.cart.put(&self.contexts[client], items, REPLICA);
        self.contexts[client] = self.cart.context();
        let mut stored: Vec<(u64, &str)> = self
            .cart
            .iter()
            .map(|(dot, items)| (counter(dot), *items))
            .collect();
        stored.sort_unstable();
        stored
    }
}

fn counter(dot: Option<Dot>) -> u64 {
    let dot = dot.expect("a replica gives each write a dot");
    assert_eq!(dot.actor, REPLICA);
    dot.counter
}

#[test]
fn the_cart_keeps_what_its_writers_did_not_know() {
    let mut shop = Shop::default();
    let (first, second) = (0, 1);
    assert_eq!(shop.put(first, "milk"), [(1, "milk")]);
    assert_eq!(shop.put(second, "eggs"), [(1, "milk"), (2, "eggs")]);
    assert_eq!(
        shop.put(first, "milk, flour"),
        [(2, "eggs"), (3, "milk, flour")]
    );
    assert_eq!(
        shop.put(second, "eggs, milk, ham"),
        [(3, "milk, flour"), (4, "eggs, milk, ham")]
    );
    assert_eq!(
        shop.put(first, "milk, flour, eggs, bacon"),
        [(4, "eggs, milk, ham"), (5, "milk, flour, eggs, bacon")]
    );
}

#[test]
fn the_union_of_the_carts_has_every_item() {
    let mut shop = Shop::default();
    for (client, items) in [
        (0, "milk"),
        (1, "eggs"),
        (0, "milk, flour"),
        (1, "eggs, milk, ham"),
        (0, "milk, flour, eggs, bacon"),
    ] {
        shop.put(client, items);
    }
    let mut cart = shop.cart.clone();
    cart.reconcile(|carts| {
        let items = carts.iter().flat_map(|items| items.split(", "));
        let mut items: Vec<&str> = items.collect();
        items.sort_unstable();
        items.dedup();
        assert_eq!(items, ["bacon", "eggs", "flour", "ham", "milk"]);
        "bacon, eggs, flour, ham, milk"
    });
    assert_eq!(cart.values(), [&"bacon, eggs, flour, ham, milk"]);
    assert_eq!(cart.context(), shop.cart.context());

    // A client resolves the conflict by writing the result back with the context that it has read.
    let (context, resolved) = (cart.context(), *cart.values()[0]);
    shop.cart.put(&context, resolved, REPLICA);
    assert_eq!(shop.cart.values(), [&resolved]);
}
