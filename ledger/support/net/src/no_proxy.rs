//! Matches a server against `NO_PROXY` by curl's rules. An entry may also end in a port, because nodes are listed as
//! `HOST:PORT` everywhere else.

use ipnet::IpNet;
use std::net::IpAddr;

/// Returns whether `list` exempts the server. An IPv6 `host` has no brackets. Names are never resolved.
pub(crate) fn is_exempt(list: &str, host: &str, port: u16) -> bool {
    let port = format!(":{port}");
    let without_port =
        |entry| str::strip_suffix(entry, &port).filter(|rest| !rest.contains(':') || rest.ends_with(']'));
    let mut entries = list.split([',', ' ', '\t']).map(|entry| without_port(entry).unwrap_or(entry));
    list.trim() == "*" || entries.any(|entry| covers(entry.trim_matches(['[', ']']), host))
}

/// Returns whether `entry` is the host's address, a range that contains it, its name or a parent domain.
fn covers(entry: &str, host: &str) -> bool {
    if let Ok(address) = host.parse::<IpAddr>() {
        return entry.parse() == Ok(address) || entry.parse::<IpNet>().is_ok_and(|range| range.contains(&address));
    }
    let [host, domain] = [host, entry].map(|name| format!(".{}", name.trim_matches('.').to_ascii_lowercase()));
    host.ends_with(&domain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_cover_domains_addresses_ranges_and_ports() {
        for (list, exempt, proxied) in [
            ("example.test", "node.example.test", "badexample.test"),
            (".Example.test.", "example.TEST", "example.test.other"),
            ("a.test, b.test c.test,", "c.test.", "d.test"),
            ("a.test,*,*.b.test", "a.test", "node.b.test"),
            ("10.0.0.0/8", "10.200.0.1", "11.0.0.1"),
            ("10.0.0.1,0.0.2", "10.0.0.1", "10.0.0.2"),
            ("fd00::/16", "fd00::7", "fd01::7"),
            ("fd00::1:8443", "fd00:0::1:8443", "fd00::1"),
            ("a.test:8443,b.test:443", "a.test", "b.test"),
            ("[fd00::1]:8443,[fd00::2]:443", "fd00::1", "fd00::2"),
        ] {
            assert!(is_exempt(list, exempt, 8443) && !is_exempt(list, proxied, 8443), "{list}");
        }
        assert!(is_exempt("*", "a.test", 1) && is_exempt("*", "10.0.0.1", 1) && !is_exempt("", "a.test", 1));
    }
}
