//! A switch between network namespaces, which forwards or drops each IP packet that one node sends to another.
//!
//! The kernel's network emulator (netem) is a module that many machines lack. Forwarding the packets ourselves needs
//! only `/dev/net/tun`, and the kernel still runs real TCP on top, with retransmissions, resets, half-open connections
//! and stalled windows. The random numbers are seeded, but which packet gets which number is not reproducible.

use super::links::{Links, PacketCounters};
use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tamga_platform::entropy::{Entropy, SeededEntropy, random_bytes};
use tokio::task::JoinSet;
use tokio_tun::Tun;

/// The address prefix of the test network. It is reserved for benchmarking (RFC 2544) and is never routed.
const NETWORK: [u8; 3] = [198, 18, 0];
/// An upper bound on the size of a packet on the test network's interfaces, in bytes.
const PACKET_BYTES_MAX: usize = 65_536;

/// Returns a node's address on the switch's network.
#[must_use]
pub fn address_of(node: u32) -> Ipv4Addr {
    let [a, b, c] = NETWORK;
    Ipv4Addr::new(a, b, c, u8::try_from(node).unwrap_or(u8::MAX))
}

/// A simulated network switch. It forwards packets until this value is dropped.
#[derive(Debug)]
pub struct Switch {
    _carriers: JoinSet<()>,
}

impl Switch {
    /// Starts forwarding packets between these interfaces.
    #[must_use]
    pub fn begin(interfaces: BTreeMap<u32, Tun>, links: &Links, seed: u64) -> Self {
        let interfaces: Arc<BTreeMap<u32, Tun>> = Arc::new(interfaces);
        let dice = Arc::new(SeededEntropy::new(seed));
        let (delayed, arrivals) = mpsc::channel();
        let receivers = Arc::downgrade(&interfaces);
        std::thread::spawn(move || deliver_when_due(&arrivals, &receivers));
        let mut carriers = JoinSet::new();
        for node in interfaces.keys() {
            let wire = Wire {
                interfaces: Arc::clone(&interfaces),
                links: links.clone(),
                dice: Arc::clone(&dice),
                delayed: delayed.clone(),
            };
            carriers.spawn(wire.carry(*node));
        }
        Self { _carriers: carriers }
    }
}

struct Wire {
    interfaces: Arc<BTreeMap<u32, Tun>>,
    links: Links,
    dice: Arc<SeededEntropy>,
    delayed: mpsc::Sender<DelayedPacket>,
}

struct DelayedPacket {
    due: Instant,
    to: u32,
    bytes: Vec<u8>,
}

/// Delivers delayed packets until the switch is dropped. Tokio's timers are too coarse for this: they round each delay
/// up to whole milliseconds, and reorder the packets within one.
fn deliver_when_due(arrivals: &mpsc::Receiver<DelayedPacket>, interfaces: &Weak<BTreeMap<u32, Tun>>) {
    let mut waiting = VecDeque::<DelayedPacket>::new();
    loop {
        let pause = waiting.front().map_or(Duration::MAX, |next| next.due.saturating_duration_since(Instant::now()));
        match arrivals.recv_timeout(pause) {
            Ok(packet) => waiting.insert(waiting.partition_point(|other| other.due <= packet.due), packet),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let Some(interfaces) = interfaces.upgrade() else { return };
        let now = Instant::now();
        let due_count = waiting.partition_point(|packet| packet.due <= now);
        for packet in waiting.drain(..due_count) {
            send_packet(&interfaces, packet.to, &packet.bytes);
        }
    }
}

fn send_packet(interfaces: &BTreeMap<u32, Tun>, to: u32, packet: &[u8]) {
    if let Some(interface) = interfaces.get(&to) {
        // A full queue drops the packet, as in a real network.
        let _ = interface.try_send(packet);
    }
}

impl Wire {
    async fn carry(self, from: u32) {
        let mut packet = vec![0; PACKET_BYTES_MAX];
        let Some(interface) = self.interfaces.get(&from) else { return };
        while let Ok(length) = interface.recv(&mut packet).await {
            if let Some(to) = destination(&packet[..length]) {
                self.pass(from, to, &packet[..length]);
            }
        }
    }

    fn pass(&self, from: u32, to: u32, packet: &[u8]) {
        let link = self.links.between(from, to);
        let counters = self.links.counters();
        if !link.open {
            return PacketCounters::count(&counters.cut);
        }
        if self.falls(link.loss) {
            return PacketCounters::count(&counters.lost);
        }
        PacketCounters::count(&counters.passed);
        let mut delay = link.delay + link.jitter * self.draw() / 1_000;
        if self.falls(link.reorder) {
            PacketCounters::count(&counters.reordered);
            delay = (link.delay + link.jitter) * 2;
        }
        if self.falls(link.duplicate) {
            PacketCounters::count(&counters.duplicated);
            self.deliver(to, packet, delay + link.jitter);
        }
        self.deliver(to, packet, delay);
    }

    fn deliver(&self, to: u32, packet: &[u8], delay: Duration) {
        if delay.is_zero() {
            return send_packet(&self.interfaces, to, packet);
        }
        // The receiving thread runs for as long as any sender exists.
        let _ = self.delayed.send(DelayedPacket { due: Instant::now() + delay, to, bytes: packet.to_vec() });
    }

    /// Returns a random number from 0 to 999.
    fn draw(&self) -> u32 {
        u32::from(u16::from_le_bytes(random_bytes::<2>(&*self.dice as &dyn Entropy))) % 1_000
    }

    fn falls(&self, in_a_thousand: u32) -> bool {
        in_a_thousand > 0 && self.draw() < in_a_thousand
    }
}

/// Returns the destination node of an IPv4 packet in our network.
fn destination(packet: &[u8]) -> Option<u32> {
    let [a, b, c, node]: [u8; 4] = packet.get(16..20)?.try_into().ok()?;
    (packet[0] >> 4 == 4 && [a, b, c] == NETWORK).then_some(u32::from(node))
}
