//! Limits the number of connections, in total and per address.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// A connection limiter. Clones share the same counts.
#[derive(Debug, Clone)]
pub struct Gate {
    max: u32,
    per_address_max: u32,
    inside: Arc<Mutex<Inside>>,
}

#[derive(Debug, Default)]
struct Inside {
    all: u32,
    by_address: BTreeMap<IpAddr, u32>,
}

/// A permit that counts one connection towards the listener's limits until it is dropped.
#[derive(Debug)]
pub struct Pass {
    address: IpAddr,
    inside: Arc<Mutex<Inside>>,
}

fn locked(inside: &Mutex<Inside>) -> MutexGuard<'_, Inside> {
    inside.lock()
}

/// Returns the address that per-client limits apply to. For IPv4 it is the address itself. For IPv6 it is the /64
/// prefix, because one subscriber controls a whole /64.
pub fn caller_network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        ipv4 @ IpAddr::V4(_) => ipv4,
    }
}

impl Gate {
    /// Creates a limiter that allows `max` connections in total, and `per_address_max` from one IPv4 address or IPv6
    /// /64.
    #[must_use]
    pub fn new(max: u32, per_address_max: u32) -> Self {
        Self { max, per_address_max, inside: Arc::default() }
    }

    /// Takes a slot for a connection from `address`, or returns `None` if a limit is reached.
    #[must_use]
    pub fn enter(&self, address: IpAddr) -> Option<Pass> {
        let address = caller_network(address);
        let mut inside = locked(&self.inside);
        let from_here = inside.by_address.get(&address).copied().unwrap_or(0);
        if inside.all >= self.max || from_here >= self.per_address_max {
            return None;
        }
        inside.all += 1;
        inside.by_address.insert(address, from_here + 1);
        Some(Pass { address, inside: Arc::clone(&self.inside) })
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn inside(&self) -> u32 {
        locked(&self.inside).all
    }
}

impl Drop for Pass {
    fn drop(&mut self) {
        let mut inside = locked(&self.inside);
        inside.all -= 1;
        let from_here = inside.by_address.get(&self.address).copied().unwrap_or(0);
        if from_here > 1 {
            inside.by_address.insert(self.address, from_here - 1);
        } else {
            inside.by_address.remove(&self.address);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_network_counts_as_one_address() {
        let gate = Gate::new(8, 1);
        let enter = |address: &str| gate.enter(address.parse().unwrap());
        let _first = enter("2001:db8:0:1::1").unwrap();
        assert!(enter("2001:db8:0:1:ffff::2").is_none());
        assert!(enter("2001:db8:0:2::1").is_some());
    }

    #[test]
    fn connection_slots_are_limited_and_released() {
        let gate = Gate::new(3, 2);
        let a: IpAddr = [127, 0, 0, 1].into();
        let same: IpAddr = "::ffff:127.0.0.1".parse().unwrap();
        let b: IpAddr = [127, 0, 0, 2].into();
        let first = gate.enter(a).unwrap();
        let _second = gate.enter(same).unwrap();
        assert!(gate.enter(a).is_none());
        let third = gate.enter(b).unwrap();
        assert!(gate.enter(b).is_none());
        drop(first);
        let _fourth = gate.enter(a).unwrap();
        drop(third);
        assert_eq!(gate.inside(), 2);
    }
}
