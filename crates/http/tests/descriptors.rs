//! A process without file descriptors cannot accept connections; the server goes on once there are some again. A test
//! of its own, since descriptors are counted by process.

use std::fs::File;
use std::time::Duration;

use muster_http::{Answer, StatusCode, serve};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

#[tokio::test(start_paused = true)]
async fn a_connection_that_cannot_be_accepted_is_answered_later() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    // The kernel takes the connection; the server has yet to accept it.
    let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    client
        .write_all(b"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
        .await
        .unwrap();

    let limit = Rlimit {
        current: Some(100),
        ..getrlimit(Resource::Nofile)
    };
    setrlimit(Resource::Nofile, limit).unwrap();
    let all: Vec<File> = std::iter::from_fn(|| File::open("/dev/null").ok()).collect();
    tokio::spawn(serve(listener, |path| Answer::text(StatusCode::OK, path)));
    tokio::time::sleep(Duration::from_secs(1)).await;
    let early = client.try_read(&mut [0]).unwrap_err();
    assert_eq!(
        early.kind(),
        std::io::ErrorKind::WouldBlock,
        "it was accepted without a descriptor"
    );

    drop(all);
    let mut answer = String::new();
    client.read_to_string(&mut answer).await.unwrap();
    assert!(answer.ends_with("/livez"), "{answer}");
}
