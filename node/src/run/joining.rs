//! Introduces a node to a cluster that has changed since its ledger ends, and tells readers where the node is.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tamga_consensus::Dialer;
use tokio::task::JoinHandle;

use super::prepare::NodeInputs;
use super::{DIAL_TIMEOUT, NodeDeps};
use crate::config::{Config, PublicAddress};
use crate::core::Core;
use crate::server::Stop;
use crate::server::introduction::fetch_newest_trust;
use crate::server::tls::TlsDialer;
use crate::shared::supervisor::Supervisor;

const ASK_EVERY: Duration = Duration::from_secs(1);

/// Starts the task that fetches the history from the configured peers whenever this node may not know their keys.
pub(super) fn meet_peers(
    supervisor: &Supervisor,
    (config, deps): (&Config, &NodeDeps),
    inputs: &NodeInputs,
    core: &Arc<Core>,
    stop: &Stop,
) -> JoinHandle<()> {
    let others = config.peers.iter().filter(|peer| peer.id != config.node);
    let peers: Vec<(u32, String)> = others.map(|peer| (peer.id, peer.address.clone())).collect();
    let dialer = TlsDialer::without_pins(&inputs.certificates.peer(), Arc::clone(&deps.dialer), DIAL_TIMEOUT);
    let dialer: Arc<dyn Dialer> = Arc::new(dialer);
    let core = Arc::clone(core);
    let until = stop.clone();
    supervisor.side("introduction", stop, move || {
        let meeting = keep_meeting(Arc::clone(&core), peers.clone(), Arc::clone(&dialer));
        let until = until.clone();
        async move {
            tokio::select! {
                () = meeting => {}
                () = until.stopped() => {}
            }
        }
    })
}

async fn keep_meeting(core: Arc<Core>, peers: Vec<(u32, String)>, dialer: Arc<dyn Dialer>) {
    loop {
        let status = core.status();
        let roster = Arc::clone(&core.nodes().borrow());
        // A node that is not in its own ledger yet may also hold outdated keys of the founding nodes.
        let is_new = roster.ledger().get(status.node).is_none();
        let has_stranger = peers.iter().any(|(id, _)| roster.get(*id).is_none() && !roster.is_removed(*id));
        if status.leader.is_none()
            && (is_new || has_stranger)
            && let Some(trust) = fetch_newest_trust(core.trust(), peers.clone(), &dialer).await
        {
            core.adopt_nodes(trust.registry());
        }
        tokio::time::sleep(ASK_EVERY).await;
    }
}

/// Returns the URL that readers learn for this node. Without `public.address`, it is that of the public listener, on
/// the host by which peers know this node if the listener has no address of its own.
pub(super) fn find_own_url(config: &Config, address: Option<&PublicAddress>, public: SocketAddr) -> Option<String> {
    if let Some(address) = address {
        return Some(address.as_str().to_owned());
    }
    let scheme = if config.public.plaintext { "http" } else { "https" };
    if !public.ip().is_unspecified() {
        return Some(format!("{scheme}://{public}"));
    }
    let (host, _) = config.peers.iter().find(|peer| peer.id == config.node)?.address.rsplit_once(':')?;
    Some(format!("{scheme}://{host}:{}", public.port()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Peer;
    use crate::provision::loopback_config;

    #[test]
    fn own_url_is_the_configured_one_or_that_of_the_listener() {
        let own = Peer { id: 4, address: "node4.example:7000".to_owned() };
        let mut config = loopback_config(4, "genesis.cbor".as_ref(), "0.0.0.0:7000".parse().unwrap(), vec![own]);
        config.public.plaintext = false;
        let url = |address: Option<&str>, public: &str| {
            find_own_url(&config, address.map(|text| text.parse().unwrap()).as_ref(), public.parse().unwrap()).unwrap()
        };
        assert_eq!(url(Some("https://results.example"), "127.0.0.1:8000"), "https://results.example");
        assert_eq!(url(None, "192.0.2.4:8000"), "https://192.0.2.4:8000");
        assert_eq!(url(None, "[::]:8000"), "https://node4.example:8000");
    }
}
