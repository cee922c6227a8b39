//! Reads how many TCP connections the pod has accepted. A list of open sockets would miss the short ones.

/// The count for IPv4 and IPv6 together; `None` if the kernel does not show it.
pub(super) fn accepted_connections() -> Option<u64> {
    passive_opens(&std::fs::read_to_string("/proc/net/snmp").ok()?)
}

fn passive_opens(table: &str) -> Option<u64> {
    let mut rows = table
        .lines()
        .filter(|row| row.starts_with("Tcp:"))
        .map(str::split_whitespace);
    let mut columns = rows.next()?.zip(rows.next()?);
    columns.find(|(name, _)| *name == "PassiveOpens")?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_count_is_found_by_its_column() {
        let table = "Ip: Forwarding\nIp: 1\nTcp: MaxConn ActiveOpens PassiveOpens\nTcp: -1 7 42\n";
        assert_eq!((passive_opens(table), passive_opens("")), (Some(42), None));
    }
}
