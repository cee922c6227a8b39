//! The program as Jobs and people run it, with a folder as the store. What is at its other ends is in this process: members of
//! etcd, a founding seat, and stores that are ill.

// All of it is test, and says so for clippy's sake: helpers may unwrap, too.
#[cfg(test)]
mod bucket;
#[cfg(test)]
mod buckets;
#[cfg(test)]
mod confine;
#[cfg(test)]
mod connections;
#[cfg(test)]
mod disasters;
#[cfg(test)]
mod encryption;
#[cfg(test)]
mod etcd;
#[cfg(test)]
mod fallback;
#[cfg(test)]
mod foreign;
#[cfg(test)]
mod full_volume;
#[cfg(test)]
mod ill_stores;
#[cfg(test)]
mod month;
#[cfg(test)]
mod offline;
#[cfg(test)]
mod real_etcd;
#[cfg(test)]
mod released;
#[cfg(test)]
mod restore;
#[cfg(test)]
mod s3;
#[cfg(test)]
mod save;
#[cfg(test)]
mod seat;
#[cfg(test)]
mod store_certificates;
#[cfg(test)]
mod timelines;
#[cfg(test)]
mod volumes;
#[cfg(test)]
mod world;
