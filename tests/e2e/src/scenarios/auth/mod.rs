//! etcd's authentication, declared users and login tokens.

mod applications;
mod authentication;
mod backup_access;
mod login_token;
mod password_tls;
mod provided_passwords;
mod users;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    login_token::SCENARIOS,
    users::SCENARIOS,
    applications::api_servers::SCENARIOS,
    applications::patroni::SCENARIOS,
    applications::operations::SCENARIOS,
    applications::sick_member::SCENARIOS,
    authentication::SCENARIOS,
    provided_passwords::SCENARIOS,
    password_tls::SCENARIOS,
    backup_access::SCENARIOS,
];
