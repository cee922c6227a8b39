//! The plugin reaches the API server through the proxy that kubectl would use.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::process::Command;

#[tokio::test]
async fn the_proxy_of_the_kubeconfig_is_used_whatever_no_proxy_says() {
    for no_proxy in ["127.0.0.1", "*", "localhost,"] {
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let [through, to] = [&proxy, &server].map(|listener| listener.local_addr().unwrap());
        let kubeconfig = tempfile::NamedTempFile::new().unwrap();
        let text = format!(
            "current-context: c\ncontexts: [{{name: c, context: {{cluster: c}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'https://{to}', proxy-url: 'http://{through}'}}}}]\n"
        );
        std::fs::write(&kubeconfig, text).unwrap();
        let mut plugin = Command::new(env!("CARGO_BIN_EXE_kubectl-muster"));
        plugin.arg("status").env("KUBECONFIG", kubeconfig.path());
        plugin.env("NO_PROXY", no_proxy).stdout(Stdio::null());
        let _running = plugin.kill_on_drop(true).spawn().unwrap();
        let asked = tokio::time::timeout(Duration::from_secs(30), proxy.accept()).await;
        let (stream, _) = asked.expect(no_proxy).unwrap();
        let request = BufReader::new(stream).lines().next_line().await.unwrap();
        assert_eq!(request, Some(format!("CONNECT {to} HTTP/1.1")));
    }
}
