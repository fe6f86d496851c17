//! Measures an observers' inbox while all its volunteers send their copies at once, and kills it on the way.
//!
//! The inbox is the real `tamga` program behind TLS. Phones make the requests that the volunteer's page makes, each on
//! a new connection. They never repeat a copy that was called delivered, so one that a kill loses stays missing.

use crate::cluster::{program, read_rss_mib_max};
use crate::folder::Folder;
use crate::speed::cpu_time;
use crate::uploads::build_noise;
use axum::BoxError;
use axum::body::Body;
use axum::http::Request;
use clap::Parser;
use rustls::{ClientConfig, RootCertStore};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tamga_inbox::{Inbox, Invitee, Platform, Role};
use tamga_web::tls::{connect, exchange};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;

/// The built-in election with the most ballots. It has 2,619 stations.
const ELECTION: &str = "kg-2025-parliament-v6";
const HOST: &str = "localhost";
const ANSWER_BYTES_MAX: usize = 1 << 20;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const DELIVERED_WITHIN: Duration = Duration::from_secs(1_800);

/// Measures how fast `tamga inbox` takes copies from phones on loopback, and checks that killing it loses none.
#[derive(Debug, Clone, Parser)]
#[command(
    version,
    after_help = "Exit codes: 0 the inbox has every delivered copy once; 1 it does not; 2 the measurement could not be \
                  finished."
)]
pub struct Arguments {
    /// The number of copies, each with one photograph.
    #[arg(long, value_name = "N", default_value_t = 2_619, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub copies: u32,
    /// The number of phones, which all send at the same time.
    #[arg(long, value_name = "N", default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=2_000))]
    pub phones: u32,
    /// The size of a photograph, in KB.
    #[arg(long, value_name = "N", default_value_t = 400, value_parser = clap::value_parser!(u16).range(1..=2_000))]
    pub page_kb: u16,
    /// How often the inbox is killed and started again.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub kills: u8,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep the inbox in this folder, which must be new or empty. It should be on a disk, not in memory.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// The figures of one run.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    /// The time until the last copy was delivered, including restarts, in seconds.
    pub delivered_s: f64,
    /// The inbox's CPU time, in seconds.
    pub cpu_s: f64,
    /// The inbox's peak resident memory, in MiB.
    pub rss_mib: u64,
    /// The number of requests that had to be repeated.
    pub retries: u64,
    /// The number of delivered copies whose figures or photograph the inbox does not have afterwards.
    pub lost: usize,
    /// The number of copies that the inbox has more than once.
    pub repeated: usize,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "delivered after   {:.1} s, with {} retries", self.delivered_s, self.retries)?;
        writeln!(f, "inbox             {:.1} s of CPU time, at most {} MiB", self.cpu_s, self.rss_mib)?;
        writeln!(f, "copies            {} lost, {} repeated", self.lost, self.repeated)
    }
}

/// The state that the phones share.
struct Network {
    inbox: Inbox,
    stations: Vec<u32>,
    noise: Arc<[u8]>,
    tls: TlsConnector,
    address: watch::Sender<String>,
    delivered: watch::Sender<u32>,
    retries: AtomicU64,
}

/// Runs the measurement.
///
/// # Errors
/// Fails if the inbox does not start, or refuses a copy. No process is left behind.
pub async fn run(arguments: &Arguments) -> Result<Report, BoxError> {
    let _limit = tamga_platform::open_files::raise_open_files();
    let tamga = program(env!("CARGO_PKG_NAME"), "tamga-client", "tamga")?;
    let folder = Folder::new(arguments.dir.as_deref(), "phones")?;
    let tls = create_certificate(&folder.path)?;
    let (mut server, address) = start_inbox(&tamga, &folder.path).await?;
    let open_inbox = || Inbox::open(Platform::system(), &folder.path.join("inbox"));
    let inbox = open_inbox()?;
    let volunteers: Vec<_> = (0..arguments.phones).map(|_| Invitee::new(Role::Volunteer)).collect();
    let invitations = inbox.invite(&volunteers, None)?;
    let network = Arc::new(Network {
        stations: inbox.election().definition().stations().keys().copied().collect(),
        inbox,
        noise: build_noise(arguments.page_kb),
        tls,
        address: watch::Sender::new(address),
        delivered: watch::Sender::new(0),
        retries: AtomicU64::new(0),
    });

    let began = Instant::now();
    let mut phones = JoinSet::new();
    for (first, invitation) in (0..).zip(invitations) {
        let copies = (first..arguments.copies).step_by(arguments.phones as usize);
        phones.spawn(Arc::clone(&network).send_copies(invitation.token, copies));
    }
    let mut report = Report::default();
    let runs = u32::from(arguments.kills) + 1;
    for run in 1..=runs {
        let mut delivered = network.delivered.subscribe();
        let goal = delivered.wait_for(|delivered| *delivered >= arguments.copies * run / runs);
        let mut goal = std::pin::pin!(timeout(DELIVERED_WITHIN, async { goal.await.map(drop) }));
        loop {
            tokio::select! {
                reached = &mut goal => break reached??,
                Some(phone) = phones.join_next() => phone??,
                status = server.wait() => return Err(format!("the inbox ended with {}", status?).into()),
            }
        }
        let process = server.id().ok_or("the inbox has ended")?;
        report.rss_mib = report.rss_mib.max(read_rss_mib_max(process).ok_or("the inbox has ended")?);
        report.cpu_s += cpu_time(&[process])?.as_secs_f64();
        report.delivered_s = began.elapsed().as_secs_f64();
        server.kill().await?;
        if run < runs {
            let address;
            (server, address) = start_inbox(&tamga, &folder.path).await?;
            network.address.send_replace(address);
        }
    }

    let inbox = open_inbox()?;
    let found: Vec<u32> = inbox.copies()?.iter().filter_map(|(copy, _)| network.identify(copy)).collect();
    let distinct = BTreeSet::from_iter(&found).len();
    report.lost = arguments.copies as usize - distinct;
    report.repeated = found.len() - distinct;
    report.retries = network.retries.load(Ordering::Relaxed);
    Ok(report)
}

/// Writes a certificate and its key into the folder, and returns a client that trusts only it.
fn create_certificate(folder: &Path) -> Result<TlsConnector, BoxError> {
    let identity = rcgen::generate_simple_self_signed([HOST.to_owned()])?;
    std::fs::write(folder.join("certificate.pem"), identity.cert.pem())?;
    std::fs::write(folder.join("key.pem"), identity.signing_key.serialize_pem())?;
    let mut roots = RootCertStore::empty();
    roots.add(identity.cert.der().clone())?;
    let config = ClientConfig::builder_with_provider(tamga_pin::provider());
    let config = config.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth();
    Ok(Arc::new(config).into())
}

/// Starts the inbox on a free port, and returns its address.
async fn start_inbox(tamga: &Path, folder: &Path) -> Result<(Child, String), BoxError> {
    let mut command = Command::new(tamga);
    command.args(["inbox", "start", "inbox", "--json", "--listen", "127.0.0.1:0"]);
    command.args(["--certificate", "certificate.pem", "--key", "key.pem"]);
    if !folder.join("inbox").exists() {
        command.args(["--election", ELECTION]);
    }
    let mut child = command.current_dir(folder).stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
    let mut output = BufReader::new(child.stdout.take().ok_or("the inbox has no output")?);
    let mut text = String::new();
    while output.read_line(&mut text).await? > 0 {
        if let Some(address) = serde_json::from_str::<Value>(&text).unwrap_or_default()["address"].as_str() {
            return Ok((child, address.to_owned()));
        }
    }
    Err(format!("the inbox did not start: {text}").into())
}

impl Network {
    /// Returns a copy's station, figures and photograph. Every figure is the copy's number.
    fn build_copy(&self, number: u32) -> (u32, Vec<u32>, Vec<u8>) {
        let station = self.stations[number as usize % self.stations.len()];
        let count = self.inbox.election().sheet(station).map_or(0, |sheet| sheet.fields().len());
        // The noise goes before the end marker of a small image, so the file still opens.
        let image = tamga_pictures::samples::jpeg(&number.to_string());
        let (start, end) = image.split_at(image.len() - 2);
        (station, vec![number; count], [start, &self.noise[..], end].concat())
    }

    /// Returns the number of a stored copy, if it is exactly what was sent.
    fn identify(&self, copy: &tamga_inbox::ProtocolCopy) -> Option<u32> {
        let figures = copy.first_entry()?.to_vec();
        let number = *figures.first()?;
        let image = self.inbox.read_image(copy.images.first()?).ok()?;
        (self.build_copy(number) == (copy.station, figures, image)).then_some(number)
    }

    async fn send_copies(self: Arc<Self>, token: String, copies: impl Iterator<Item = u32>) -> Result<(), BoxError> {
        let forms = self.call("forms", &token, None).await?;
        let election = forms["election"].clone();
        drop(forms);
        for number in copies {
            self.call("link", &token, None).await?;
            let (station, figures, page) = self.build_copy(number);
            let id = number.to_string();
            let image = self.call("pages", &token, Some(page.into())).await?["image"].take();
            let copy = json!({
                "id": id, "election": election, "station": station, "unit": 1, "figures": figures, "images": [image],
            });
            let answer = self.call("copies", &token, Some(copy.to_string().into())).await?;
            if answer["delivered"] != id {
                return Err(format!("the inbox answered {answer}").into());
            }
            self.delivered.send_modify(|delivered| *delivered += 1);
        }
        Ok(())
    }

    /// Repeats a request until the inbox accepts or refuses it.
    async fn call(&self, route: &str, token: &str, body: Option<bytes::Bytes>) -> Result<Value, BoxError> {
        loop {
            let request = Request::builder().method(if body.is_some() { "POST" } else { "GET" });
            let request = request.uri(format!("/v/api/{route}")).header("host", HOST);
            let request = request.header("authorization", format!("Bearer {token}"));
            let request = request.body(Body::from(body.clone().unwrap_or_default()))?;
            let address = self.address.borrow().clone();
            let attempt =
                async { exchange(connect(&address, HOST, &self.tls).await?, request, ANSWER_BYTES_MAX).await };
            match attempt.await {
                Ok(answer) if answer.status().is_success() => return Ok(serde_json::from_slice(answer.body())?),
                Ok(answer) => return Err(format!("the inbox answered {answer:?}").into()),
                Err(_) => self.retries.fetch_add(1, Ordering::Relaxed),
            };
            sleep(RETRY_PAUSE).await;
        }
    }
}
