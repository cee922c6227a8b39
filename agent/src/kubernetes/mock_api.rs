//! A mock API server whose responses a test supplies.

use hyper::{Request, Response};
use kube::client::Body;
use tower_test::mock::{self, Handle};

use crate::pod::certificates::Certificates;
use crate::pod::config::Config;

/// The server side of the mock.
pub(crate) type MockApi = Handle<Request<Body>, Response<Body>>;

/// The settings of the pod `c-0` in the namespace `ns`.
pub(crate) fn config() -> Config {
    Config {
        cluster: "c".into(),
        peer_service: None,
        pod: "c-0".into(),
        namespace: "ns".into(),
        pod_uid: "p".into(),
        pod_ip: std::net::Ipv4Addr::LOCALHOST.into(),
        pod_ips: String::new(),
        etcd_image: String::new(),
        etcd_options: "[]".into(),
        http_port: None,
        domain: String::new(),
        volume: String::new().into(),
        socket: String::new().into(),
        api_server: None,
        password_file: None,
        certificates: Certificates::default(),
    }
}

/// A client, and the mock that receives its requests.
pub(crate) fn pair() -> (kube::Client, MockApi) {
    let (service, server) = mock::pair::<Request<Body>, Response<Body>>();
    (kube::Client::new(service, "ns"), server)
}
