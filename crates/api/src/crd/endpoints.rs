//! `status.endpoints`: where clients connect.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Where clients connect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Endpoints {
    /// URL of the client Service, for gRPC.
    pub client: String,
    /// URL of the client Service, for the JSON gateway.
    pub http: String,
    /// gRPC URL of each member, up to spec.size. Absent until the cluster has formed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<String>,
    /// Secret with the client certificate. Absent without TLS, and with spec.tls.mode
    /// Secrets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_name: Option<String>,
}
