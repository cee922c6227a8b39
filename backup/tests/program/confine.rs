//! The only way in which tests start the program: with an empty environment, and unable to leave 127.0.0.1. See `confine.c`.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use tokio::process::Command;

/// The benchmarks name an optimised build.
static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
    let named = std::env::var_os("MUSTER_BACKUP_PROGRAM");
    named.map_or(env!("CARGO_BIN_EXE_muster-backup").into(), Into::into)
});

static LIBRARY: LazyLock<PathBuf> = LazyLock::new(|| {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    // Another run of the tests may be loading the library.
    let built = tempfile::NamedTempFile::new_in(folder).unwrap().into_temp_path();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/program/confine.c");
    let mut compiler = std::process::Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-o"]).args([&*built, &source]);
    assert!(compiler.arg("-ldl").status().unwrap().success());
    let library = folder.join("confine.so");
    built.persist(&library).unwrap();
    let mut proof = std::process::Command::new(&*PROGRAM);
    proof.arg("--version").env("PROVE_CONFINED", "1");
    let status = proof.env("LD_PRELOAD", &library).status().unwrap();
    assert_eq!(status.code(), Some(42), "the program does not load {library:?}");
    library
});

pub(crate) fn program() -> Command {
    let mut command = Command::new(&*PROGRAM);
    command.env_clear().env("LD_PRELOAD", &*LIBRARY);
    command.env("PATH", std::env::var_os("PATH").unwrap());
    command
}

/// The other address is a listener of this test, too.
#[tokio::test]
async fn a_run_that_leaves_its_address_is_stopped_before_it_connects() {
    let listener = std::net::TcpListener::bind("127.0.0.2:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let world = crate::bucket::world(&format!("http://{}", listener.local_addr().unwrap()));
    let output = world.command(&["list", "--patience", "1"]).output().await.unwrap();
    assert_eq!(output.status.code(), Some(99), "{output:?}");
    assert!(listener.accept().is_err());
}
