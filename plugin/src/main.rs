//! `kubectl muster`: what people ask an etcd cluster, and do with it, in one command each.
//!
//! ```text
//!   cli ─▶ commands/*    one file for each command
//!            ├─ look     reads the objects, and asks each member
//!            ├─ view/*   what was seen, in the words that people read
//!            └─ pod      exec and port-forward: everything goes through the API server
//! ```

use std::process;

mod alarm;
mod archiver;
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
mod pod;
mod text;
mod view;

/// One thread is enough: the program waits for the API server most of the time.
#[tokio::main(flavor = "current_thread")]
async fn main() {
    // Without a panic: there is none yet in a process that begins.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let code = match interrupt::unless_interrupted(cli::run()).await {
        Ok(code) => code,
        Err(error) => output::failure(&error),
    };
    // A thread that still reads the terminal must not keep the program.
    process::exit(code);
}
