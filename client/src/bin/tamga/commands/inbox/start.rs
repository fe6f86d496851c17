//! `tamga inbox start`: serves an inbox, which it creates if necessary.

use super::args::InboxStartArgs;
use super::create::{NewInbox, create};
use super::{NAME, open_inbox};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::files::read_file;
use crate::support::session::Session;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_inbox::{Inbox, InboxMonitor, PublicCertificate, Server, ServerError};
use tamga_platform::disk::Disk;
use tamga_platform::process::{ignore_hangup, stop_requested};
use tamga_web::admin::{AdminPort, bind_loopback};
use tamga_words::say;
use zeroize::Zeroizing;

const PEM_BYTES_MAX: u64 = 1 << 20;
/// The number of threads that wait for the disk. More would only cost memory.
const BLOCKING_THREADS_MAX: usize = 64;

#[derive(Serialize)]
struct ServingOutput {
    address: String,
    url: String,
    #[serde(flatten)]
    created: Option<NewInbox>,
}

pub(super) fn run(arguments: &InboxStartArgs, session: &Session) -> CliResult {
    let files = arguments.certificate.clone().zip(arguments.key.clone());
    let certificate = match &files {
        Some((chain, key)) => Some(read_certificate(session.disk(), chain, key)?),
        _ if arguments.listen.ip().is_loopback() => None,
        _ => return Err(library_error(ServerError::NeedsCertificate)),
    };
    let tls = certificate.as_ref().map(PublicCertificate::server_config).transpose().map_err(library_error)?;
    // Each phone needs a socket and a temporary file.
    #[cfg(unix)]
    let _ = tamga_platform::open_files::raise_open_files();
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let runtime = builder.max_blocking_threads(BLOCKING_THREADS_MAX).enable_all().build().map_err(library_error)?;
    let server = runtime.block_on(Server::bind(arguments.listen, tls));
    let server = server.map_err(|error| invalid_file(arguments.listen.to_string().as_ref(), error))?;
    let bind = |address| {
        runtime
            .block_on(bind_loopback(address))
            .map_err(|error| invalid_file(format!("--admin {address}").as_ref(), error))
    };
    let admin = arguments.admin.map(bind).transpose()?;
    let (inbox, created) = open_or_create(arguments, &server, session)?;
    let monitor = Arc::new(InboxMonitor::new(inbox.clone()));
    let _admin = admin.map(|listener| runtime.block_on(async { AdminPort::spawn(listener, monitor.clone()) }));
    if let Some((certificate, (chain, key))) = certificate.zip(files) {
        let terminal = session.clone();
        let warn = move |warnings: &[String]| warnings.iter().for_each(|warning| terminal.print_notice(warning));
        warn(&certificate.warnings(&inbox, session.language()));
        let disk = Arc::clone(session.disk());
        let read = move || read_certificate(&disk, &chain, &key).ok();
        let report = move |warnings: &[String], left_s| {
            monitor.set_certificate_expiry(left_s);
            warn(warnings);
        };
        runtime.spawn(certificate.keep_renewed(inbox.clone(), session.language(), read, report));
    }
    runtime.block_on(async {
        ignore_hangup();
        let stop = stop_requested().map_err(library_error)?;
        let filing = Some(tamga_inbox::ledger::keep_filing(&inbox));
        let serving = ServingOutput { address: server.address().to_string(), url: inbox.url(), created };
        session.print(NAME, "serving", &serving, || {
            let ServingOutput { address, url, created } = &serving;
            let language = session.language();
            let created = created.as_ref().map(|created| created.text(language)).unwrap_or_default();
            created + &say!(language, "The inbox is running at {url}, and listens on {address}.", url, address)
        });
        tamga_platform::process::notify_started();
        server.serve(inbox, filing, stop).await.map_err(library_error)
    })
}

fn read_certificate(disk: &Arc<dyn Disk>, chain: &Path, key: &Path) -> Result<PublicCertificate, Failure> {
    let key = Zeroizing::new(read_file(disk, key, PEM_BYTES_MAX)?);
    PublicCertificate::from_pem(&read_file(disk, chain, PEM_BYTES_MAX)?, &key).map_err(library_error)
}

fn open_or_create(
    arguments: &InboxStartArgs,
    server: &Server,
    session: &Session,
) -> Result<(Inbox, Option<NewInbox>), Failure> {
    let settings = &arguments.create;
    let choose_url = || match &settings.url {
        Some(url) => Ok(url.clone()),
        None if !server.address().ip().is_unspecified() => Ok(server.url()),
        None => Err(usage_error!("cli.inbox_needs_url", "say with --url where phones reach this inbox")),
    };
    if !Inbox::exists(&**session.disk(), &settings.inbox.folder) {
        return create(settings, &choose_url()?, session).map(|(inbox, created)| (inbox, Some(created)));
    }
    if settings.stations.is_some()
        || settings.day.is_some()
        || settings.election.is_some()
        || settings.sample.is_some()
        || settings.sample_file.is_some()
    {
        session.print_notice(
            session
                .language()
                .say("This inbox exists already, so its day, stations, candidates and sample stay as they are."),
        );
    }
    let inbox = open_inbox(&settings.inbox.folder, session.disk())?;
    // A public address is remembered, but a local one follows the port.
    if settings.url.is_some() || inbox.url().starts_with("http:") {
        inbox.set_url(&choose_url()?).map_err(library_error)?;
    }
    Ok((inbox, None))
}
