//! The services report their health, and a central Prometheus learns of it with the configuration that the package
//! installs (docs/guides/runbook.md).

use crate::prelude::*;
use std::fs;
use tamga_tests::http::wait_for_text;
use tamga_tests::program::WITHIN;

const ENROLMENT: &str = "enrolment serve --folder enrolment";
const CONSOLE: &str = "commission --folder console --no-browser";

/// Starts a service on the rehearsal's ledger, and returns it with the address of its admin port.
async fn serve(rehearsal: &Rehearsal, folder: &Path, command: &str) -> (Process, SocketAddr) {
    let genesis = rehearsal.world.trust.election_id();
    let node = rehearsal.public(1);
    let arguments = format!("{command} http://{node} --genesis {genesis} --node 1={node} --admin 127.0.0.1:0 --json");
    let service =
        Program::new(tamga()).line(&arguments).in_folder(folder).env("TAMGA_LANG", "en").within(WITHIN).serve().await;
    let admin = service.announced("admin").parse().unwrap();
    (service, admin)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn services_start_with_damaged_files_and_report_on_their_admin_ports() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path();
    // No registry runs here, so the enrolment service is not ready.
    let services =
        [(ENROLMENT, "enrolment/stations/2.json", "no-registry"), (CONSOLE, "console/queue/0.item", "ready")];
    for (command, file, readiness) in services {
        fs::create_dir_all(folder.join(file).parent().unwrap()).unwrap();
        fs::write(folder.join(file), "{").unwrap();
        let (service, admin) = serve(&rehearsal, folder, command).await;
        let log = service.err();
        assert!(log.contains(&format!("Warning: {file} is damaged")), "{log}");
        assert_eq!(get(admin, "/healthz").await.unwrap().status, 200);
        wait_for_text(admin, "/readyz", readiness).await;
        wait_for_text(admin, "/metrics", "\ntamga_service_damaged_files 1\n").await;
    }

    let admin = rehearsal.node(1).admin_address();
    let rejected = "tamga_identifications_rejected_total{code=\"already-admitted\"}";
    wait_for_text(admin, "/metrics", &format!("\n{rejected} 0\n")).await;
    wait_for_text(admin, "/metrics", "\ntamga_starved_total 0\n").await;
    let voter = rehearsal.world.voters_of(1).next().unwrap();
    rehearsal.admit(1, voter).await;
    assert!(!rehearsal.judged(&rehearsal.world.identification(1, voter)).await.verdict.is_accepted());
    wait_for_text(admin, "/metrics", &format!("\n{rejected} 1\n")).await;
}

/// Creates a machine's folder, with the packaged files and a certificate from the runbook's command. `addresses` has
/// the test's address for each one in those files.
async fn install_prometheus(folder: &Path, addresses: &[(&str, SocketAddr)]) {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    fs::create_dir(folder).unwrap();
    for name in ["machine.yml", "web.yml", "central.yml", "tamga.rules.yml"] {
        let packaged = fs::read_to_string(repository.join("packaging/prometheus").join(name)).unwrap();
        let localise = |part: &str| {
            let is_address = part.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
            let own = || addresses.iter().find(|(packaged, _)| *packaged == part).unwrap().1.to_string();
            if is_address { own() } else { part.to_owned() }
        };
        fs::write(folder.join(name), packaged.split('"').map(localise).collect::<Vec<_>>().join("\"")).unwrap();
    }
    let page = fs::read_to_string(repository.join("docs/guides/runbook.md")).unwrap().replace("\\\n", "");
    let arguments = page.lines().find_map(|line| line.strip_prefix("openssl ")).unwrap();
    let arguments = arguments.replace("DNS:node-1.example", "IP:127.0.0.1");
    Program::new("openssl").args(arguments.split_whitespace()).in_folder(folder).check().await;
}

/// Waits until a Prometheus query has a result.
async fn wait_for_series(prometheus: SocketAddr, query: &str) {
    let encoded = query.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat();
    wait_for_text(prometheus, &format!("/api/v1/query?query={encoded}"), "\"metric\"").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Prometheus and openssl"]
async fn a_central_prometheus_sees_every_service_over_mutual_tls_and_notices_a_silent_machine() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path();
    let (_enrolment, enrolment) = serve(&rehearsal, folder, ENROLMENT).await;
    let (_console, console) = serve(&rehearsal, folder, CONSOLE).await;
    let node = rehearsal.node(1).admin_address();
    let ports = ReservedPort::several(3).unwrap();
    let [machine, central, unused] = [0, 1, 2].map(|index| ports[index].address());
    let addresses = [
        ("127.0.0.1:9000", node),
        ("127.0.0.1:9443", unused),
        ("127.0.0.1:9444", enrolment),
        ("127.0.0.1:9445", console),
        ("127.0.0.1:9446", unused),
        ("127.0.0.1:9449", unused),
        ("127.0.0.1:9093", unused),
        ("node-1.example:9090", machine),
        ("registry-1.example:9090", unused),
    ];
    for name in ["machine", "central"] {
        install_prometheus(&folder.join(name), &addresses).await;
    }
    fs::copy(folder.join("central/own.crt"), folder.join("machine/central.crt")).unwrap();
    fs::copy(folder.join("machine/own.crt"), folder.join("central/machines.crt")).unwrap();
    let start = |name: &str, address: SocketAddr, options: &str| {
        let arguments =
            format!("--config.file={name}.yml --storage.tsdb.path=data --web.listen-address={address} {options}");
        Program::new("prometheus").line(&arguments).in_folder(folder.join(name)).spawn()
    };
    let mut machine_process = start("machine", machine, "--web.config.file=web.yml");
    let _central_process = start("central", central, "");

    wait_for_series(central, &format!("tamga_ready{{job='tamga-node',instance='{node}'}} == 1")).await;
    wait_for_series(central, &format!("tamga_service_ready{{job='tamga-console',instance='{console}'}} == 1")).await;
    let firing =
        |name: &str, instance| format!("ALERTS{{alertname='{name}',instance='{instance}',alertstate='firing'}}");
    wait_for_series(central, &firing("TamgaServiceNotReady", enrolment)).await;
    wait_for_series(central, &firing("TamgaRegistryNotReady", unused)).await;

    // A client without the central certificate gets no answer.
    let stranger = Program::new("openssl").line(&format!("s_client -connect {machine} -tls1_2")).run().await;
    assert!(stranger.code != 0 && stranger.err.contains("alert"), "{stranger:?}");

    machine_process.kill();
    wait_for_series(central, &firing("TamgaMachineSilent", machine)).await;
}
