//! Runs litewitness as a public witness does: with its key in an agent, and its logs from a list.

use super::go_clients::BUILD_WITHIN;
use crate::prelude::*;

const MODULE: &str = "filippo.io/torchwood";
const VERSION: &str = "v0.11.0";

pub(super) struct LiteWitness {
    pub(super) key: VerifierKey,
    address: SocketAddr,
    _processes: [Process; 2],
}

impl LiteWitness {
    /// Installs and starts a witness that knows one log, by this key.
    pub(super) async fn start(parent: &Path, log_key: &VerifierKey) -> Self {
        let folder = parent.join("witness");
        std::fs::create_dir(&folder).unwrap();
        let packages = ["litewitness", "liteagent", "witnessctl"].map(|name| format!("{MODULE}/cmd/{name}@{VERSION}"));
        let install = Program::new("go").args(["install", tools::GO_FLAGS]).args(packages).env("GOBIN", &folder);
        install.within(BUILD_WITHIN).check().await;
        let tool = |name: &str, line: &str| Program::new(folder.join(name)).line(line).in_folder(&folder);

        std::fs::write(folder.join("list.txt"), format!("logs/v0\nvkey {log_key}\nqpd 86400\ncontact nobody\n"))
            .unwrap();
        tool("witnessctl", "pull-logs -db witness.db -source list.txt").check().await;
        let keygen = |line| Program::new("ssh-keygen").line(line).in_folder(&folder);
        keygen("-q -t ed25519 -f witness.key -N").arg("").check().await;
        let listed = keygen("-l -f witness.key").run().await.ended_with(0).out;
        let fingerprint = listed.split(' ').nth(1).unwrap();
        let agent = tool("liteagent", "-listen agent.sock -key-file witness.key").spawn();
        until("the agent", async || folder.join("agent.sock").exists().then_some(()).ok_or_else(|| agent.err())).await;

        let port = ReservedPort::new().unwrap();
        let address = port.address();
        let line =
            format!("-name lite.example -db witness.db -ssh-agent agent.sock -listen {address} -key {fingerprint}");
        let witness = tool("litewitness", &line).spawn();
        let key = until("litewitness's key", async || {
            let log = witness.err();
            let is_listening = TcpStream::connect(address).await.is_ok();
            let key = log.split([' ', '"', '\n']).find_map(|word| word.trim_start_matches("vkeys=").parse().ok());
            key.filter(|_| is_listening).ok_or(log)
        })
        .await;
        Self { key, address, _processes: [agent, witness] }
    }

    /// Returns a node's policy of witnesses that names only this one.
    pub(super) fn format_policy(&self) -> String {
        format!("witness lite {} http://{}\nquorum lite\n", self.key, self.address)
    }
}
