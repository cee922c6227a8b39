//! etcd's authentication, declared users and login tokens.

pub(crate) mod applications;
pub(crate) mod authentication;
pub(crate) mod login_token;
pub(crate) mod users;
