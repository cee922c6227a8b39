//! Reports the data that members have set aside. The cluster is healthy after such a repair, and its Events expire.

use futures::future::join_all;

use super::checks::Diagnosis;
use crate::kubernetes::ApiAccess;
use crate::look::ClusterLook;
use crate::repairs;

/// A warning for each volume that still has such data.
pub(super) async fn examine(kubernetes: &ApiAccess, look: &ClusterLook) -> Vec<Diagnosis> {
    let responding = look.detail.seats.iter().filter(|seat| seat.etcd.is_some());
    let found = responding.map(async |seat| {
        let repair = repairs::of_pod(kubernetes, &seat.name).await?;
        let advice = format!(
            "Find the cause. To read that data, copy {}/data/member/snap/db from the volume and restore it as another cluster. To \
             discard it and end this warning, delete the directory. The commands are in {}.",
            repair.directory,
            repairs::GUIDE
        );
        Some(Diagnosis::warning(repairs::describe(&seat.name, &repair), advice))
    });
    join_all(found).await.into_iter().flatten().collect()
}
