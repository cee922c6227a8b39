//! Keeps a tally for each of millions of names, and the text of only the largest.
//!
//! The bytes of a tally never fall, because a record that is replaced becomes history. So a name that ends among the largest
//! is among them from its last record on, when its text is at hand. One pass gives the exact ranking, in memory that does not
//! depend on the length of the names.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher as _, RandomState};

use super::Tally;

/// The most bytes that are kept of a name. That is more than the key or prefix of a permission can have.
pub(super) const LONGEST: usize = 4096;

/// Stands for a name: 96 bits of a hash with a random secret, so that no client can choose keys that collide.
type Digest = [u32; 3];
/// A tally's bytes and its index. Of two equal ones, the earlier ranks higher.
type Rank = (u64, Reverse<u32>);

/// A prefix or a key.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    /// The first [`LONGEST`] bytes.
    pub(super) head: Vec<u8>,
    pub(super) length: usize,
}

pub(super) struct Ranking {
    secret: RandomState,
    indexes: HashMap<Digest, u32>,
    tallies: Vec<Tally>,
    largest: BTreeMap<Rank, Name>,
    /// The most entries of `largest`.
    top: usize,
}

impl Ranking {
    pub(super) fn new(top: usize) -> Self {
        Self {
            secret: RandomState::new(),
            indexes: HashMap::new(),
            tallies: vec![],
            largest: BTreeMap::new(),
            top,
        }
    }

    /// The number of names.
    pub(super) fn count(&self) -> usize {
        self.tallies.len()
    }

    /// Changes the tally of `name`, and returns the tally from before. `change` must not lower its bytes.
    pub(super) fn update(&mut self, name: &[u8], change: impl FnOnce(&mut Tally)) -> Tally {
        let index = self.index(name);
        let tally = &mut self.tallies[index as usize];
        let before = *tally;
        change(tally);
        let rank = (tally.bytes(), Reverse(index));
        let is_full = self.largest.len() == self.top;
        if !is_full || self.largest.first_key_value().is_some_and(|(last, _)| rank > *last) {
            let known = self.largest.remove(&(before.bytes(), Reverse(index)));
            let name = known.unwrap_or_else(|| Name {
                head: name[..name.len().min(LONGEST)].to_vec(),
                length: name.len(),
            });
            self.largest.insert(rank, name);
            if self.largest.len() > self.top {
                self.largest.pop_first();
            }
        }
        before
    }

    /// The largest names, by falling bytes and then by name.
    pub(super) fn into_largest(self) -> Vec<(Name, Tally)> {
        let with_tally = |((_, Reverse(index)), name): (Rank, Name)| (name, self.tallies[index as usize]);
        let mut largest: Vec<_> = self.largest.into_iter().map(with_tally).collect();
        largest.sort_by(|a, b| (b.1.bytes(), &a.0).cmp(&(a.1.bytes(), &b.0)));
        largest
    }

    fn index(&mut self, name: &[u8]) -> u32 {
        let (first, second) = (self.secret.hash_one((0_u8, name)), self.secret.hash_one((1_u8, name)));
        let digest = [first as u32, (first >> 32) as u32, second as u32];
        *self.indexes.entry(digest).or_insert_with(|| {
            let index = u32::try_from(self.tallies.len()).expect("fewer than 4 billion keys");
            self.tallies.push(Tally::default());
            index
        })
    }
}
