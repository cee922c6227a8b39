//! A client that writes continuously and records which writes etcd has acknowledged.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::Client;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::etcd::connect;
use crate::wait::until;
use crate::written;

/// The timeout of one write. The next write uses a new connection.
const TIMEOUT: Duration = Duration::from_secs(1);
/// The error of a write that has timed out.
pub const TIMED_OUT: &str = "no answer in time";
/// The wait after a failed write.
const BACKOFF: Duration = Duration::from_millis(20);

/// A running writer. It needs a `LocalSet`.
#[derive(Debug)]
pub struct Writer {
    stop: Rc<Cell<bool>>,
    writes: Rc<RefCell<Writes>>,
    task: JoinHandle<()>,
}

/// The outcome of a writer's requests.
#[derive(Debug, Clone, Default)]
pub struct Writes {
    /// The numbers of the acknowledged writes. See [`written`] for their keys and for the check that none is lost.
    pub acknowledged: Vec<u64>,
    /// The time of each acknowledgement.
    pub times: Vec<Instant>,
    /// Each failed write, with its time from the writer's start and its error. It may have taken effect.
    pub failures: Vec<(Duration, String)>,
    /// The longest time without an acknowledged write.
    pub longest_gap: Duration,
    /// The beginning of that gap, from the writer's start.
    pub gap_at: Duration,
}

impl Writer {
    /// Makes the writes `first`, `first + 1` and so on, with `interval` between them. `address` gets the number of failures
    /// so far, so that it can choose another member after each.
    pub fn start(address: impl Fn(usize) -> Result<String> + 'static, first: u64, interval: Duration) -> Self {
        let (stop, writes) = (Rc::<Cell<bool>>::default(), Rc::<RefCell<Writes>>::default());
        let (stopped, record) = (stop.clone(), writes.clone());
        let task = tokio::task::spawn_local(async move {
            let start = Instant::now();
            let (mut client, mut last) = (None, start);
            // It is unknown whether a failed write took effect, so its key is not used again.
            for n in (first..).take_while(|_| !stopped.get()) {
                let address = address(record.borrow().failures.len());
                if let Err(error) = write(&mut client, address, n).await {
                    let failure = (start.elapsed(), format!("{error:#}"));
                    record.borrow_mut().failures.push(failure);
                    client = None;
                    sleep(BACKOFF).await;
                    continue;
                }
                if n > first {
                    record.borrow_mut().note_gap(start, last);
                }
                last = Instant::now();
                record.borrow_mut().acknowledged.push(n);
                record.borrow_mut().times.push(last);
                sleep(interval).await;
            }
            record.borrow_mut().note_gap(start, last);
        });
        Self { stop, writes, task }
    }

    /// Waits for the next acknowledged write.
    ///
    /// # Errors
    /// There is none within `limit`.
    pub async fn next_write(&self, limit: Duration) -> Result<()> {
        let before = self.writes.borrow().acknowledged.len();
        until("an acknowledged write", limit, async || {
            let writes = self.writes.borrow();
            ensure!(
                writes.acknowledged.len() > before,
                "last failures: {:?}",
                writes.failures.rchunks(5).next()
            );
            Ok(())
        })
        .await
    }

    /// Forgets the writes that were acknowledged so far, because an administrator has given up that data.
    pub fn forget(&self) {
        let mut writes = self.writes.borrow_mut();
        writes.acknowledged.clear();
        writes.times.clear();
    }

    /// Stops after the current write.
    ///
    /// # Errors
    /// The writer has panicked.
    pub async fn stop(self) -> Result<Writes> {
        self.stop.set(true);
        self.task.await.context("the writer")?;
        Ok(self.writes.take())
    }
}

impl Writes {
    /// Notes that no write was acknowledged from `last` until now.
    fn note_gap(&mut self, start: Instant, last: Instant) {
        if last.elapsed() > self.longest_gap {
            (self.longest_gap, self.gap_at) = (last.elapsed(), last - start);
        }
    }
}

async fn write(client: &mut Option<Client>, address: Result<String>, n: u64) -> Result<()> {
    let address = address?;
    let client = match client {
        Some(client) => client,
        None => client.insert(connect(&address).await?),
    };
    timeout(TIMEOUT, client.put(written::key(n), n.to_string(), None))
        .await
        .context(TIMED_OUT)??;
    Ok(())
}
