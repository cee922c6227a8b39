//! Compares the events that two members have stored for the same revisions.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use etcd_client::{Client, Error, Event, WatchOptions, WatchResponse};
use futures::future::try_join;
use tonic::Code;

use crate::member::{Member, NotCompared, TIMEOUT, own_header};

/// The bytes of the largest response that is read. It has up to 1,000 revisions. Fragments would lift this limit, but etcd's time to
/// make one grows with the square of its events (`sendFragments` in `v3rpc/watch.go`). Deletions take eight times their size once
/// they are decoded, and an agent has 128 MiB for its comparisons with all other voters.
const LARGEST_RESPONSE: usize = 4 << 20;

/// A revision, and the digest of its events.
type Digest = (i64, u64);

/// The first revision with other events, among `from` and the later ones that both members send with it. Both must have reached `from`.
/// `None` also if there are no events to compare.
pub(crate) async fn first_difference(
    one: &impl Member,
    other: &impl Member,
    from: i64,
) -> Result<Option<i64>, NotCompared> {
    // A new store has revision 1, without events.
    if from <= 1 {
        return Ok(None);
    }
    let (ours, theirs) = try_join(digests(one, from), digests(other, from)).await?;
    let mut pairs = ours.into_iter().zip(theirs);
    Ok(pairs.find(|(ours, theirs)| ours != theirs).map(|(ours, _)| ours.0))
}

/// The watch starts one revision early, so that etcd refuses it if `from` is the revision of a compaction. The deletions of that revision may
/// be gone, and after a restore it has no events at all. Every later revision has events, so the watch never waits for a write.
async fn digests(member: &impl Member, from: i64) -> Result<Vec<Digest>, NotCompared> {
    let watch = move |client| async move {
        match first_response(client, from - 1).await {
            Err(Error::GRpcStatus(status)) if status.code() == Code::OutOfRange => Ok(None),
            result => result.map(Some),
        }
    };
    let Some(response) = member.ask(TIMEOUT, watch).await.map_err(NotCompared::Failed)? else {
        return Ok(Vec::new());
    };
    own_header(member, response.header())?;
    let revisions = response.events().chunk_by(|one, next| revision(one) == revision(next));
    let wanted = revisions.filter(|events| revision(&events[0]) >= from);
    Ok(wanted.map(|events| (revision(&events[0]), digest(events))).collect())
}

/// The first response with events, which are whole revisions, or the one that says that `start` is compacted. A response that is too large
/// gives the code `OutOfRange`.
async fn first_response(client: Client, start: i64) -> Result<WatchResponse, Error> {
    let options = WatchOptions::new().with_all_keys().with_start_revision(start);
    let mut watcher = client.watch_client().max_decoding_message_size(LARGEST_RESPONSE);
    let mut responses = watcher.watch("", Some(options)).await?;
    while let Some(response) = responses.message().await? {
        if response.compact_revision() > 0 || !response.events().is_empty() {
            return Ok(response);
        }
        if response.canceled() {
            return Err(Error::WatchError(response.cancel_reason().to_owned()));
        }
    }
    Err(Error::WatchError("the watch was closed".into()))
}

fn revision(event: &Event) -> i64 {
    event.kv().map_or(0, etcd_client::KeyValue::mod_revision)
}

/// Digests the fields and not their encoding, which versions of etcd need not share. A deletion has the version 0.
fn digest(events: &[Event]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for kv in events.iter().filter_map(Event::kv) {
        (kv.key(), kv.value(), kv.create_revision(), kv.version(), kv.lease()).hash(&mut hasher);
    }
    hasher.finish()
}
