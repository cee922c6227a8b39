//! `kubectl muster`: the kubectl plugin that inspects and operates etcd clusters.
//!
//! ```text
//!   cli ─▶ commands/*    one file for each command
//!            ├─ look     reads the objects and queries each member
//!            ├─ view/*   formats the result as text, JSON or YAML
//!            └─ pod      exec and port-forward: everything goes through the API server
//! ```

use std::process;

mod alarm;
mod archiver;
mod backup_jobs;
mod cli;
mod commands;
mod confirm;
mod etcd;
mod failure_modes;
mod forward;
mod gate;
mod interrupt;
mod kubectl;
mod kubernetes;
mod look;
mod new_file;
mod objects;
mod output;
mod patience;
mod pod;
mod postponed_compaction;
mod proxy;
mod release;
mod repairs;
mod store_pod;
mod text;
mod view;

/// One thread is enough, because the plugin mostly waits for the API server.
#[tokio::main(flavor = "current_thread")]
async fn main() {
    muster_http::crypto::install();
    let code = match interrupt::unless_interrupted(cli::run()).await {
        Ok(code) => code,
        Err(error) => output::failure(&error),
    };
    // Exit explicitly: a thread that is still reading the terminal would keep the process alive.
    process::exit(code);
}
