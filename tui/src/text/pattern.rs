//! Searching, the same way in every list.

/// Words that must all occur, in any order and case. Hyphens and underscores count as spaces, so `split brain` finds
/// `split-brain`, and `split-brain` finds `split brain`.
#[derive(Clone, Debug)]
pub struct Pattern {
    words: Vec<String>,
}

impl Pattern {
    /// Reads what the user typed.
    pub fn new(typed: &str) -> Self {
        Self {
            words: typed.split_whitespace().map(fold).collect(),
        }
    }

    /// Whether it matches everything.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Whether each word occurs in one of the fields.
    pub fn matches(&self, fields: &[&str]) -> bool {
        self.is_empty() || {
            let text = fold(&fields.join("\n"));
            self.words.iter().all(|word| text.contains(word))
        }
    }

    /// How well something matches, the lower the better: a part of its name exactly, the start of one, its name, or anything.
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

    /// The items that have a [`rank`](Self::rank), the best first and otherwise in their order.
    pub fn best_first<T>(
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
