//! The digest by which a restarted archiver recognises the history that it was following.

use std::num::NonZeroU32;

use muster_bolt::sha256::Sha256;
use ring::pbkdf2;

use super::{Event, Revision, TimelineId};

/// Rounds of PBKDF2: milliseconds once for each segment, and as much for each guess.
const ROUNDS: NonZeroU32 = NonZeroU32::MIN.saturating_add(9_999);

/// A digest of one revision's puts. Deletions are left out, as a compaction at that revision may drop them.
///
/// It is stored outside the encryption. So that it confirms no guessed value to a reader of the store, it is keyed with the age
/// recipients, which the store does not reveal, and it is salted and slow for a reader who knows them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RevisionDigest(pub(super) [u8; 8]);

impl RevisionDigest {
    /// Takes a few milliseconds: call it for a segment's last revision only. Other recipients give another digest.
    pub(crate) fn of(revision: &Revision, timeline: &TimelineId, recipients: &[String]) -> Self {
        let mut hash = Sha256::default();
        let mut recipients: Vec<_> = recipients.iter().map(String::as_str).collect();
        recipients.sort_unstable();
        hash.update(&Sha256::of(recipients.join(" ").as_bytes()));
        for put in revision.events.iter().filter(|event| !event.deleted) {
            put.add_to(&mut hash);
        }
        let salt = format!("{timeline}/{}", revision.number);
        let mut digest = [0; 8];
        pbkdf2::derive(
            pbkdf2::PBKDF2_HMAC_SHA256,
            ROUNDS,
            salt.as_bytes(),
            &hash.bytes(),
            &mut digest,
        );
        Self(digest)
    }
}

impl Event {
    /// Hashes all fields, so that no other sequence of events produces the same bytes.
    pub(crate) fn add_to(&self, hash: &mut Sha256) {
        for bytes in [&self.key, &self.value] {
            hash.update(&(bytes.len() as u64).to_be_bytes());
            hash.update(bytes);
        }
        let numbers = [self.deleted.into(), self.create_revision, self.version, self.lease];
        hash.update(numbers.map(i64::to_be_bytes).as_flattened());
    }
}
