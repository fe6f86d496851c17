//! An anonymous network namespace, held by a thread that has left the process's namespace.
//!
//! Sockets opened and programs started on that thread are inside the new namespace. The kernel frees it once the thread
//! and its children are gone, however the test ends.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;
use std::sync::mpsc;
use tokio::net::TcpSocket;
use tokio::process::{Child, Command};
use tokio::runtime::Handle;
use tokio_tun::Tun;

/// A smaller MTU than usual, so that a batch takes several packets.
const MTU: i32 = 1_280;

type Work = Box<dyn FnOnce() + Send>;

/// The network namespace of one node.
#[derive(Debug)]
pub struct Namespace {
    work: mpsc::Sender<Work>,
    runtime: Handle,
}

impl Namespace {
    /// Creates a namespace with its loopback interface up. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// If the system does not permit it.
    pub fn new() -> io::Result<Self> {
        let (work, orders) = mpsc::channel::<Work>();
        let (entered, has_entered) = mpsc::channel();
        let inside = move || {
            let _ = entered.send(enter());
            orders.into_iter().for_each(|work| work());
        };
        std::thread::Builder::new().name("namespace".to_owned()).spawn(inside)?;
        has_entered.recv().map_err(io::Error::other)??;
        Ok(Self { work, runtime: Handle::current() })
    }

    /// Runs `work` inside the namespace.
    fn run<T: Send + 'static>(&self, work: impl FnOnce() -> io::Result<T> + Send + 'static) -> io::Result<T> {
        let (tell, told) = mpsc::channel();
        let runtime = self.runtime.clone();
        let work = move || {
            let _within = runtime.enter();
            let _ = tell.send(work());
        };
        self.work.send(Box::new(work)).map_err(|_| io::Error::other("the namespace's thread is gone"))?;
        told.recv().map_err(io::Error::other)?
    }

    /// Creates a network interface with this address, whose packets the test forwards.
    ///
    /// # Errors
    /// If the system does not permit it.
    pub fn interface(&self, address: Ipv4Addr) -> io::Result<Tun> {
        self.run(move || {
            let made = Tun::builder()
                .name("tamga0")
                .address(address)
                .netmask(Ipv4Addr::new(255, 255, 255, 0))
                .mtu(MTU)
                .up()
                .build();
            made.map_err(io::Error::other)?.pop().ok_or_else(|| io::Error::other("no interface"))
        })
    }

    /// Starts a program inside the namespace.
    ///
    /// # Errors
    /// If the program cannot be started.
    pub fn spawn(&self, mut command: Command) -> io::Result<Child> {
        self.run(move || command.spawn())
    }

    /// Creates an unconnected socket inside the namespace.
    ///
    /// # Errors
    /// If the socket cannot be created.
    pub fn socket(&self, towards: SocketAddr) -> io::Result<TcpSocket> {
        self.run(move || if towards.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() })
    }
}

/// Moves the current thread into a new network namespace.
fn enter() -> io::Result<()> {
    nix::sched::unshare(nix::sched::CloneFlags::CLONE_NEWNET)?;
    let mut ip = std::process::Command::new("ip");
    let status = ip.args(["link", "set", "lo", "up"]).stdin(Stdio::null()).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("ip ended with {status}"))) }
}
