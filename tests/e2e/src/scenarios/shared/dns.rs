//! Gives the test cluster a DNS cache of 30 s, until the scenario ends.

use anyhow::Result;

use crate::ctx::Ctx;

pub(crate) async fn classic_dns(cx: &Ctx) -> Result<()> {
    let bed = cx.world.bed.clone();
    cx.at_end("modern DNS again", async move {
        bed.call(&["dns", "modern"]).await.map(|_| ())
    });
    cx.step("CoreDNS with its classic configuration");
    cx.world.bed.call(&["dns", "classic"]).await.map(|_| ())
}
