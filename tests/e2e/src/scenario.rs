//! The declaration of a scenario: what it does, when it runs, and what it needs.

use std::time::Duration;

use anyhow::Result;
use futures::future::LocalBoxFuture;

use crate::ctx::Ctx;

/// Something that a user does or that happens to a cluster, with checks of the result.
pub(crate) struct Scenario {
    pub(crate) tier: Tier,
    /// Its name on the command line.
    pub(crate) name: &'static str,
    /// The behaviour that it shows, in one line.
    pub(crate) about: &'static str,
    /// True if it disturbs other scenarios, through nodes, DNS, the API server or the operator, or if their load would fail it.
    pub(crate) alone: bool,
    /// True if its tier also runs it with the newest release of each other etcd minor version.
    pub(crate) every_version: bool,
    /// True if its tier also runs it without TLS.
    pub(crate) also_plain: bool,
    /// True if it needs only the Kubernetes API and the client port, within its namespace, and so can run in any cluster.
    pub(crate) portable: bool,
    /// The variants in which `make test-all` runs it.
    pub(crate) per_commit: &'static [Variant],
    /// The programs that `make e2e` builds for it.
    pub(crate) needs: &'static [Tool],
    /// The timeout of the whole scenario.
    pub(crate) limit: Duration,
    pub(crate) run: for<'a> fn(&'a Ctx) -> LocalBoxFuture<'a, Result<()>>,
}

/// The kind of run that a scenario belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tier {
    /// What users do, and what happens to every cluster.
    Main,
    /// Faults at the worst moment, and whatever is slow.
    Hard,
    /// Needs the images of an earlier release, which `make skew` builds.
    Skew,
    /// A benchmark, run by one of the `make bench-*` targets, or another long run with a target of its own.
    Bench,
}

/// The etcd version and transport of one run of a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variant {
    /// The product's default version, with TLS.
    Default,
    /// The same without TLS.
    Plain,
    /// The newest release of etcd 3.5, with TLS.
    Etcd35,
    Etcd37,
}

/// A program that only some scenarios need. `hack/e2e-programs.sh` builds it by its name in kebab case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Tool {
    Applications,
    Argocd,
    Azurite,
    Busybox,
    CertManager,
    ClientLoad,
    Delay,
    FakeGcsServer,
    /// helm-controller, and the command line.
    Flux,
    Helm,
    Helm3,
    Jetcd,
    KubeRouter,
    Patroni,
    /// The early release of etcd 3.5 that the name `pinned` stands for.
    PinnedEtcd,
    Prometheus,
    Vault,
    Versitygw,
    Watchmaker,
}

impl Scenario {
    /// A scenario with the default settings.
    pub(crate) const fn new(
        tier: Tier,
        name: &'static str,
        about: &'static str,
        run: for<'a> fn(&'a Ctx) -> LocalBoxFuture<'a, Result<()>>,
    ) -> Self {
        Self {
            tier,
            name,
            about,
            alone: false,
            every_version: false,
            also_plain: false,
            portable: false,
            per_commit: &[],
            needs: &[],
            limit: Duration::from_secs(420),
            run,
        }
    }

    pub(crate) const fn alone(mut self) -> Self {
        self.alone = true;
        self
    }

    pub(crate) const fn every_version(mut self) -> Self {
        self.every_version = true;
        self
    }

    pub(crate) const fn also_plain(mut self) -> Self {
        self.also_plain = true;
        self
    }

    pub(crate) const fn portable(mut self) -> Self {
        self.portable = true;
        self
    }

    pub(crate) const fn per_commit(self, per_commit: &'static [Variant]) -> Self {
        Self { per_commit, ..self }
    }

    pub(crate) const fn needs(self, needs: &'static [Tool]) -> Self {
        Self { needs, ..self }
    }

    /// Sets the timeout. Scenarios with longer timeouts start earlier.
    pub(crate) const fn within(mut self, seconds: u64) -> Self {
        self.limit = Duration::from_secs(seconds);
        self
    }
}

/// Declares an async function as a scenario of a [`Tier`].
macro_rules! scenario {
    ($tier:ident, $name:literal, $about:literal, $function:path) => {
        $crate::scenario::Scenario::new($crate::scenario::Tier::$tier, $name, $about, |cx| {
            Box::pin($function(cx))
        })
    };
}
pub(crate) use scenario;
