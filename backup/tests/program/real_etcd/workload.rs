//! Seeded random writes. Any of them may fail or time out during a fault: what counts is read from etcd afterwards.

use std::collections::BTreeMap;
use std::time::Duration;

use etcd_client::{Client, Compare, CompareOp, DeleteOptions, LeaseGrantOptions, PutOptions, Txn, TxnOp};
use muster_test_support::local_etcd::LocalEtcd;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use rand::{Rng as _, RngExt as _, SeedableRng as _};

/// The TTL of the leases that are left to expire, in seconds.
pub(super) const SHORT: i64 = 2;
const KEYS: u32 = 200;

/// A lease that was asked for.
#[derive(Debug, Clone, Copy)]
pub(super) struct Lease {
    pub(super) ttl: i64,
    /// False if it may be gone before the archiver asks for its TTL.
    pub(super) lasts: bool,
}

pub(super) struct Workload {
    random: StdRng,
    clients: Vec<Client>,
    pub(super) leases: BTreeMap<i64, Lease>,
}

impl Workload {
    pub(super) async fn new(seed: u64, members: &LocalEtcd, size: usize) -> Self {
        Self {
            random: StdRng::seed_from_u64(seed),
            clients: futures::future::join_all((0..size).map(|index| members.client(index))).await,
            leases: BTreeMap::new(),
        }
    }

    /// Sends requests until `count` of them have succeeded.
    pub(super) async fn run(&mut self, count: usize) {
        let (mut done, mut failed) = (0, 0);
        while done < count {
            match tokio::time::timeout(Duration::from_millis(500), self.step()).await {
                Ok(Ok(())) => done += 1,
                failure => {
                    failed += 1;
                    assert!(failed < 100 * count, "etcd takes no writes: {failure:?}");
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
        }
    }

    async fn step(&mut self) -> Result<(), etcd_client::Error> {
        let mut client = self.clients.iter().choose(&mut self.random).unwrap().clone();
        let key = self.key();
        match self.random.random_range(0..100) {
            0..35 => client.put(key, self.value(), None).await.map(drop),
            35..55 => {
                let lease = self.lasting_lease().map(|id| PutOptions::new().with_lease(id));
                client.put(key, self.value(), lease).await.map(drop)
            }
            55..65 => client.delete(key, None).await.map(drop),
            65..68 => {
                let range = DeleteOptions::new().with_prefix();
                client.delete(&key[..key.len() - 1], Some(range)).await.map(drop)
            }
            68..82 => client.txn(self.transaction(key)).await.map(drop),
            82..90 => client.txn(self.put_and_delete(key)).await.map(drop),
            90..97 => {
                let (id, lasts) = (self.random.random_range(1..i64::MAX), self.random.random_bool(0.6));
                let ttl = if lasts {
                    self.random.random_range(36_000..90_000)
                } else {
                    SHORT
                };
                self.leases.insert(id, Lease { ttl, lasts });
                let options = LeaseGrantOptions::new().with_id(id);
                client.lease_grant(ttl, Some(options)).await?;
                client
                    .put(key, "", Some(PutOptions::new().with_lease(id)))
                    .await
                    .map(drop)
            }
            _ => {
                let Some(id) = self.lasting_lease() else { return Ok(()) };
                self.leases.entry(id).and_modify(|lease| lease.lasts = false);
                client.lease_revoke(id).await.map(drop)
            }
        }
    }

    /// Keys are not always text.
    fn key(&mut self) -> Vec<u8> {
        let number = self.random.random_range(0..KEYS);
        let prefix: &[u8] = if number < 20 { b"\xff\0" } else { b"/k/" };
        [prefix, format!("{number:03}").as_bytes()].concat()
    }

    /// Some values are empty, and some take several pages.
    fn value(&mut self) -> Vec<u8> {
        let longest = [0, 40, 40, 40, 1500, 1500, 20_000][self.random.random_range(0..7)];
        let mut value = vec![0; self.random.random_range(0..=longest)];
        self.random.fill_bytes(&mut value);
        value
    }

    fn lasting_lease(&mut self) -> Option<i64> {
        let lasting = self.leases.iter().filter(|(_, lease)| lease.lasts);
        lasting.map(|(id, _)| *id).choose(&mut self.random)
    }

    fn transaction(&mut self, key: Vec<u8>) -> Txn {
        let mut branch = || -> Vec<TxnOp> {
            let keys: std::collections::BTreeSet<_> = (0..self.random.random_range(1..8)).map(|_| self.key()).collect();
            // The order of events is not that of their keys.
            let operations = keys.into_iter().rev().map(|key| {
                if self.random.random_bool(0.7) {
                    TxnOp::put(key, self.value(), None)
                } else {
                    TxnOp::delete(key, None)
                }
            });
            operations.collect()
        };
        let exists = Compare::version(key, CompareOp::Greater, 0);
        Txn::new().when([exists]).and_then(branch()).or_else(branch())
    }

    /// One revision that puts a key and deletes it again, which etcd accepts only in nested transactions.
    fn put_and_delete(&mut self, key: Vec<u8>) -> Txn {
        let nested = |operation| TxnOp::txn(Txn::new().and_then([operation]));
        let put = nested(TxnOp::put(key.clone(), self.value(), None));
        Txn::new().and_then([put, nested(TxnOp::delete(key, None))])
    }
}
