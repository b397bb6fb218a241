//! The search logic that all lists share.

/// A set of words that must all occur, in any order and ignoring case. Hyphens and underscores
/// count as spaces, so `split brain` finds `split-brain` and vice versa.
#[derive(Clone, Debug)]
pub struct Pattern {
    words: Vec<String>,
}

impl Pattern {
    /// Parses the text that the user typed.
    pub fn new(typed: &str) -> Self {
        Self {
            words: typed.split_whitespace().map(fold).collect(),
        }
    }

    /// Returns whether the pattern is empty, in which case it matches everything.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Returns whether every word occurs in at least one of the fields.
    pub fn matches(&self, fields: &[&str]) -> bool {
        self.is_empty() || {
            let text = fold(&fields.join("\n"));
            self.words.iter().all(|word| text.contains(word))
        }
    }

    /// Ranks how well an item matches, where lower is better. The order from best to worst is: an
    /// exact match of a component of `name`, a prefix of a component, any match in `name`, and a
    /// match that involves `others`.
    pub fn rank(&self, name: &str, others: &[&str]) -> Option<usize> {
        if self.is_empty() {
            return Some(0);
        }
        if !self.matches(&[name]) {
            return self.matches(&[&[name], others].concat()).then_some(3);
        }
        let (name, phrase) = (fold(name), self.words.join(" "));
        let rank_part = |part: &str| match part.strip_prefix(&phrase) {
            Some("") => 0,
            Some(_) => 1,
            None => 2,
        };
        name.split(['.', '/']).chain([&*name]).map(rank_part).min()
    }

    /// Returns the items that have a [`rank`](Self::rank), best first. Items of equal rank keep
    /// their order.
    pub(crate) fn best_first<T>(
        items: impl IntoIterator<Item = T>,
        rank: impl Fn(&T) -> Option<usize>,
    ) -> Vec<T> {
        let mut by_rank: [Vec<T>; 4] = Default::default();
        for item in items {
            if let Some(rank) = rank(&item) {
                by_rank[rank].push(item);
            }
        }
        by_rank.into_iter().flatten().collect()
    }
}

fn fold(text: &str) -> String {
    text.to_lowercase().replace(['-', '_'], " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_case_and_order_do_not_matter() {
        for typed in ["split brain", "Brain SPLIT", "split_brain"] {
            assert!(Pattern::new(typed).matches(&["failover/split-brain"]));
        }
        assert!(!Pattern::new("follower-1").matches(&["follower-2", "1 ms"]));
    }

    #[test]
    fn a_name_ranks_above_a_description() {
        let pattern = Pattern::new("read");
        let names = ["sync", "link.spread", "cluster.reads", "disk.read"];
        let ranked = Pattern::best_first(names, |name| pattern.rank(name, &["before a read"]));
        assert_eq!(
            ranked,
            ["disk.read", "cluster.reads", "link.spread", "sync"]
        );
    }
}
