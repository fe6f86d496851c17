//! A rehearsal loses its nodes one by one, and `tamga status` reports each loss.

use super::{Computer, SAMPLE, correct_sample, pluck};
use crate::prelude::*;
use rustix::process::{Pid, Signal, kill_process};

impl Computer {
    /// Waits until `tamga status` exits with `code`, and returns its JSON.
    async fn wait_for_status(&self, code: i32) -> Value {
        until("the cluster's status", async || {
            let (found, status) = self.command("status demo").run().await.code_and_json();
            if found == code { Ok(status) } else { Err(status) }
        })
        .await
    }

    /// Kills the process that the newest rehearsal has started for this row of the status.
    pub(super) fn kill_node(&self, node: &Value) {
        let config = format!("/{}/node.toml", node["organisation"].as_str().unwrap());
        let rehearsal = self.services.last().unwrap().id().unwrap();
        let read = |path: PathBuf| std::fs::read_to_string(path).unwrap_or_default();
        let threads = std::fs::read_dir(format!("/proc/{rehearsal}/task")).unwrap();
        let children: String = threads.map(|thread| read(thread.unwrap().path().join("children"))).collect();
        let is_wanted = |pid: &&str| read(format!("/proc/{pid}/cmdline").into()).contains(&config);
        let pid = children.split_whitespace().find(is_wanted).unwrap();
        kill_process(Pid::from_raw(pid.parse().unwrap()).unwrap(), Signal::KILL).unwrap();
    }
}

fn find_leader(status: &Value) -> &Value {
    status["nodes"].as_array().unwrap().iter().find(|node| node["role"] == "leader").unwrap()
}

#[tokio::test]
async fn rehearsal_publishes_without_its_leader_and_stalls_without_a_second_node() {
    let mut computer = Computer::new();
    computer.write("stations.csv", SAMPLE);
    computer.run(0, "protocols define stations.csv --rule majority --out demo").await;
    let size = computer.serve("protocols rehearse demo stations.csv --restart-after 3600").await["published"].clone();
    let before = computer.wait_for_status(0).await;
    assert_eq!(before["outcome"], "healthy");
    assert_eq!(pluck(&before["nodes"], "organisation"), json!(["cec", "university", "observers", "lawyers"]));
    assert_eq!(pluck(&before["nodes"], "cosigning"), json!([true, true, true, true]));
    assert_eq!([&find_leader(&before)["size"], &find_leader(&before)["id"]], [&size, &before["leader"]]);

    computer.kill_node(find_leader(&before));
    let after = computer.wait_for_status(3).await;
    assert_eq!(after["outcome"], "degraded");
    assert_eq!(after["nodes"][before["leader"].as_u64().unwrap() as usize - 1]["role"], "unreachable");
    computer.publish(0, &correct_sample(), "--count hand --reason arithmetic").await;
    computer.run(0, &format!("prove demo --leaf {size} --out receipt.tamga")).await;

    // A receipt chooses among the pinned elections, but is never verified against a digest of its own.
    for (name, digit) in [("another", "0"), ("other", "f")] {
        computer.run(0, &format!("trust add {name} {}", digit.repeat(64))).await;
    }
    assert_eq!(computer.run(0, "verify receipt.tamga").await["leaf"], size);

    computer.kill_node(find_leader(&computer.wait_for_status(3).await));
    assert_eq!(computer.wait_for_status(2).await["outcome"], "stalled");
    computer.run(0, "trust remove demo").await;
    assert_eq!(computer.run(2, "verify receipt.tamga").await["code"], "cli.election_ambiguous");
}

#[tokio::test]
async fn rehearsal_starts_a_dead_node_again() {
    let mut computer = Computer::new();
    computer.write("stations.csv", SAMPLE);
    computer.run(0, "protocols define stations.csv --rule majority --out demo").await;
    computer.serve("protocols rehearse demo --restart-after 0").await;
    computer.kill_node(&computer.wait_for_status(0).await["nodes"][0]);
    let rehearsal = &computer.services[0];
    tamga_tests::wait::eventually("the restart", || rehearsal.err().contains("node of cec again")).await;
    computer.publish(0, SAMPLE, "--count hand").await;
    computer.wait_for_status(0).await;
}
