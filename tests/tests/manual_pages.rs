//! Founds an election with the manual's commands. Each organisation has its own folder, and no node is started.

use tamga_tests::page::Reader;

/// Three organisations, each in a folder of its own, from their keys to nodes that know each other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organisations_found_an_election_by_following_the_ceremony_guide() {
    const PAGE: &str = "docs/guides/founding.md";
    const ALL: [(&str, &str); 3] = [("1", "cec"), ("2", "university"), ("3", "observers")];
    let mut reader = Reader::new();
    let desk = reader.desk().display().to_string();
    reader.set("XDG_CONFIG_HOME", &desk);
    reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    let definition = "tamga election copy example-small-v6 --day today --out founding/election";
    reader.run(0, definition).await;
    for (id, name) in ALL {
        reader.substitute("--node 3", &format!("--node {id}"));
        reader.substitute("node-3", &format!("node-{id}"));
        reader.substitute("observers", name);
        reader.run(0, &format!("mkdir -p '{desk}/{name}' && cd '{desk}/{name}'")).await;
        reader.follow(PAGE, "1. Keys and cards (each organisation)").await;
        // The card is handed to all others.
        let handed = "mv founding/*.json ../founding && rmdir founding && ln -s ../founding founding";
        reader.run(0, handed).await;
    }
    let drafted = reader.follow(PAGE, "2. The draft (the commission)").await.remove(0).out;
    let id = drafted.lines().map(str::trim).find(|line| line.len() == 79 && line.split(' ').count() == 16);
    reader.substitute("DIGEST", id.unwrap_or_else(|| panic!("{drafted}")));
    let sign = reader.steps(PAGE, "3. Reading and signing (each organisation, offline)").remove(0).command;
    let shown = reader.run(2, &sign).await.out;
    assert!(shown.contains("No organisation can join later") && id.is_some_and(|id| shown.contains(id)), "{shown}");
    reader.run(2, &format!("echo {} | {sign}", "0".repeat(64))).await;
    let start = reader.steps(PAGE, "4. Start the nodes (each organisation)");
    for (_, name) in ALL {
        reader.run(0, &format!("cd '{desk}/{name}'")).await;
        let early = reader.run(2, &start[0].command).await.err;
        assert!(early.contains("no signature of this draft by") && early.contains(name), "{early}");
        reader.run(0, &format!("echo DIGEST | {sign}")).await;
    }
    // Organisations that sign in their own copies of the folder only exchange their signatures.
    reader.run(0, "mv founding/genesis.cbor merged.cbor").await;
    for step in start {
        if !step.command.starts_with("tamga-node run") {
            reader.follow_step(&step).await;
        }
    }
    reader.run(0, "cmp merged.cbor node/genesis.cbor").await;
    // The operator's page has the same steps, in the node's own folder.
    const OPERATIONS: &str = "docs/guides/operations.md";
    let node = format!("'{desk}/observers/node'");
    reader.run(0, &format!("cp -r '{desk}/founding' {node} && mkdir new && cd new")).await;
    for step in reader.steps(OPERATIONS, "Set up a node") {
        if step.command.starts_with("tamga-node join") {
            reader.run(0, &format!("cd {node}")).await;
        }
        if step.command.starts_with("tamga-node init") || step.command.starts_with("tamga-node join") {
            reader.follow_step(&step).await;
        }
    }
}

/// Checks a table of protocols as the top of the page describes. A stand-in editor fills in the mapping.
#[tokio::test]
async fn a_table_gets_a_mapping_and_is_checked() {
    let mut reader = Reader::new();
    reader.copy_from_repository("client/data");
    reader.set("EDITOR", "cp client/data/mappings/sample-utf8.toml");
    reader.run(0, "cp client/data/samples/protocols-utf8.csv table.csv").await;
    let steps = reader.steps("docs/guides/check-protocols.md", "Checking tables of protocols");
    for mut step in steps.into_iter().take_while(|step| !step.command.starts_with("cd ")) {
        // The sample contains errors.
        step.code = i32::from(step.command.contains("protocols check"));
        reader.follow_step(&step).await;
    }
}

#[tokio::test]
async fn annotated_examples_are_accepted() {
    let mut reader = Reader::new();
    reader.copy_from_repository("docs/guides/examples");
    reader.copy_from_repository("client/data/samples");
    reader.run(0, "tamga election check docs/guides/examples/election.toml").await;
    // The sample contains errors. An invalid mapping would give exit code 2.
    let check = "tamga protocols check --form ru-20fz-12 --mapping docs/guides/examples/mapping.toml";
    reader.run(1, &format!("{check} client/data/samples/protocols-utf8.csv")).await;
}
