//! The operator's program.

use clap::Parser;
use muster_operator::cli::{Arguments, Task};
use muster_operator::{certificates, logs, run};

// Two threads: see `run::run`.
#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() -> anyhow::Result<()> {
    match Arguments::parse().command {
        Task::Run(settings) => {
            logs::install(settings.log_format, &settings.log);
            muster_http::crypto::install();
            run::run(settings).await
        }
        Task::Certificates(wanted) => {
            print!("{}", certificates::text(&wanted)?);
            Ok(())
        }
    }
}
