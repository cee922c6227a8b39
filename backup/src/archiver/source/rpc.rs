//! The messages of etcd's `rpc.proto`, without the fields that are not used here. The client library hides
//! whether a watch response is a fragment, and only lends its events.

use prost::Message;

use crate::etcd::KeyValue;

#[derive(Clone, Copy, PartialEq, Message)]
pub(super) struct Header {
    #[prost(uint64, tag = "1")]
    pub(super) cluster_id: u64,
    #[prost(uint64, tag = "2")]
    pub(super) member_id: u64,
    #[prost(int64, tag = "3")]
    pub(super) revision: i64,
}

/// A response of etcd.
pub(super) trait Response: Message + Default + 'static {
    fn header(&self) -> Header;
}

macro_rules! responses {
    ($($name:ident { $($fields:tt)* })*) => {$(
        #[derive(Clone, PartialEq, Message)]
        pub(super) struct $name {
            #[prost(message, optional, tag = "1")]
            pub(super) header: Option<Header>,
            $($fields)*
        }

        impl Response for $name {
            fn header(&self) -> Header {
                self.header.unwrap_or_default()
            }
        }
    )*};
}

responses! {
    PlainResponse {}
    WatchResponse {
        #[prost(bool, tag = "4")]
        pub(super) canceled: bool,
        #[prost(int64, tag = "5")]
        pub(super) compact_revision: i64,
        #[prost(string, tag = "6")]
        pub(super) cancel_reason: String,
        #[prost(bool, tag = "7")]
        pub(super) fragment: bool,
        #[prost(message, repeated, tag = "11")]
        pub(super) events: Vec<WatchEvent>,
    }
    LeaseResponse {
        #[prost(int64, tag = "4")]
        pub(super) granted_ttl: i64,
    }
    HashResponse {
        #[prost(uint32, tag = "2")]
        pub(super) hash: u32,
        #[prost(int64, tag = "3")]
        pub(super) compact_revision: i64,
    }
}

/// `LeaseTimeToLiveRequest` with an ID, and `HashKVRequest` with a revision.
#[derive(Clone, PartialEq, Message)]
pub(super) struct NumberRequest {
    #[prost(int64, tag = "1")]
    pub(super) number: i64,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct RangeRequest {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(int64, tag = "4")]
    pub(super) revision: i64,
    #[prost(bool, tag = "7")]
    pub(super) serializable: bool,
    #[prost(bool, tag = "9")]
    pub(super) count_only: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct WatchRequest {
    #[prost(message, optional, tag = "1")]
    pub(super) create: Option<WatchCreateRequest>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct WatchCreateRequest {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) range_end: Vec<u8>,
    #[prost(int64, tag = "3")]
    pub(super) start_revision: i64,
    #[prost(bool, tag = "8")]
    pub(super) fragment: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct WatchEvent {
    /// The type: PUT is 0, DELETE is 1.
    #[prost(bool, tag = "1")]
    pub(super) deleted: bool,
    #[prost(message, optional, tag = "2")]
    pub(super) kv: Option<KeyValue>,
}
