//! `tamga mirror` creates or updates an audited static copy of a ledger and its site.

use super::args::MirrorArgs;
use crate::support::audit::report_to_value;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, advise, usage_error};
use crate::support::session::{Session, advance, headline};
use crate::support::source::open_source_without_waiting;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_labels::succession::describe_link;
use tamga_ledger::succession::Link;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::disk::{Disk, PublicDisk};
use tamga_store::RetentionStage;
use tamga_verify::mirror::{Mirror, MirrorError, Update, UpdateStep};
use tamga_verify::verify::Refutation;
use tamga_words::{Language, say};
use tamga_workflows::mirror_site::MirrorSite;
use tamga_workflows::verify::download::describe_bodies;

#[derive(Serialize)]
struct MirrorOutput<'a> {
    checkpoint: CheckpointView,
    folder: &'a Path,
    /// The number of entries before this update, or `None` if the mirror is new.
    before: Option<u64>,
    changed: bool,
    files_fetched: u64,
    bytes_fetched: u64,
    confidential: bool,
    pages: u64,
    retention: Option<RetentionStage>,
    /// The reason the audit cache was not used, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_unused: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    links: Vec<Link>,
}

#[derive(Serialize)]
struct MirrorFailureOutput {
    error: String,
    /// The audit report, if the audit failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    audit: Option<serde_json::Value>,
}

pub(crate) fn run(arguments: &MirrorArgs, session: &Session) -> CliResult {
    let disk: Arc<dyn Disk> = Arc::new(PublicDisk);
    let work = arguments.work.clone().unwrap_or_else(|| {
        let mut name = arguments.folder.clone().into_os_string();
        name.push(".work");
        name.into()
    });
    if work.starts_with(&arguments.folder) {
        return Err(usage_error!("cli.work_inside_mirror", "--work is inside the mirror, so it would be published"));
    }
    crate::support::outputs::check_site_folder(&*disk, &arguments.folder)?;
    let mirror = Mirror::new(Arc::clone(&disk), &arguments.folder, &work, arguments.pinned.genesis);
    record_decision(&mirror, &*disk, &work, arguments)
        .map_err(|error| report_mirror_error(&MirrorError::Disk { path: work.clone(), error }, session))?;
    let source = open_source_without_waiting(&arguments.source, session)?;
    let mut site =
        MirrorSite::new(disk, &work, arguments.address.as_deref()).with_other_round(arguments.other_round.clone());
    loop {
        let outcome = update_once(&mirror, &*source, &mut site, arguments, session);
        let stage = mirror.retention_stage().ok();
        if let Some(notice) = stage.and_then(|stage| describe_retention(&stage, &work, session.language())) {
            session.print_notice(&notice);
        }
        let Some(seconds) = arguments.every else { return outcome };
        // A dishonest or unreachable source may recover later. The published mirror stays unchanged meanwhile.
        std::thread::sleep(Duration::from_secs(seconds));
    }
}

/// Records the operator's decision about the confidential bodies, if the arguments have one.
fn record_decision(mirror: &Mirror, disk: &dyn Disk, work: &Path, arguments: &MirrorArgs) -> std::io::Result<()> {
    if arguments.keep.is_none() && !arguments.release && !arguments.confirm {
        return Ok(());
    }
    disk.create_dir_all(work)?;
    let retention = mirror.retention();
    if arguments.confirm { retention.confirm() } else { retention.set_order(arguments.keep.as_deref()) }
}

/// Describes the stages that an operator should know about.
fn describe_retention(stage: &RetentionStage, work: &Path, language: Language) -> Option<String> {
    let folder = work.join("withheld");
    let folder = folder.display();
    Some(match stage {
        RetentionStage::Kept { .. } | RetentionStage::Erased => return None,
        RetentionStage::Ordered { order } => {
            say!(language, "The confidential bodies are kept by a court's order: {order}", order)
        }
        RetentionStage::Withheld { erase_ms } | RetentionStage::Held { erase_ms } => {
            let time = BishkekTime::new(*erase_ms);
            let date = time.date();
            say!(language, "The confidential bodies are no longer published, and will be erased on {date}.", date)
        }
        RetentionStage::Unconfirmed => say!(
            language,
            "The retention period has ended, and the confidential bodies were moved to {folder}. Add --confirm to have \
             them erased, or --keep to record a court's order.",
            folder
        ),
        RetentionStage::Due { .. } => say!(
            language,
            "The confidential bodies are due for erasure, but the source has not confirmed that. Check this computer's \
             date. If it is right, delete {folder}.",
            folder
        ),
    })
}

fn update_once(
    mirror: &Mirror,
    source: &dyn tamga_verify::source::Source,
    site: &mut MirrorSite,
    arguments: &MirrorArgs,
    session: &Session,
) -> CliResult {
    let bars = [
        session.progress("fetching files"),
        session.progress("auditing entries"),
        session.progress("publishing files"),
    ];
    let progress = |step, done, all| {
        let place = match step {
            UpdateStep::Fetching => 0,
            UpdateStep::Auditing => 1,
            UpdateStep::Publishing => 2,
        };
        if let Some(bar) = bars.get(place) {
            advance(bar, done, all);
        }
    };
    let updated = mirror.update_with(source, site, progress);
    bars.iter().for_each(crate::support::session::ProgressBar::finish_and_clear);
    match updated {
        Ok(update) => {
            let content = build_output(update, mirror.retention_stage().ok(), &arguments.folder);
            session.print_verified("mirror", &content, || format_update(&content, session.language()));
            Ok(())
        }
        Err(error) => Err(report_mirror_error(&error, session)),
    }
}

fn build_output(update: Update, retention: Option<RetentionStage>, folder: &Path) -> MirrorOutput<'_> {
    MirrorOutput {
        checkpoint: CheckpointView::new(&update.checkpoint, &update.trust),
        folder,
        before: update.before.map(tamga_ledger::tree::TreeSize::get),
        changed: update.changed,
        files_fetched: update.fetched.0,
        bytes_fetched: update.fetched.1,
        confidential: update.confidential,
        pages: update.pages,
        retention,
        memory_unused: update.memory_unused,
        links: update.links,
    }
}

fn format_update(content: &MirrorOutput<'_>, language: Language) -> String {
    let verified = headline(true, language);
    let line = content.checkpoint.describe(language);
    if !content.changed {
        return format!("{verified}  {}\n  {line}", language.say("nothing new"));
    }
    let folder = content.folder.display();
    let files = content.files_fetched;
    let bytes = content.bytes_fetched;
    let pages = content.pages;
    let result = match content.before {
        None => say!(language, "mirror created: {folder}", folder),
        Some(size) => say!(language, "mirror updated from {size} entries: {folder}", size, folder),
    };
    let fetched =
        say!(language, "fetched {files} files ({bytes} bytes); {pages} pages and tables", files, bytes, pages);
    let mut text = format!("{verified}  {result}\n  {line}\n  {fetched}");
    if content.confidential || matches!(content.retention, None | Some(RetentionStage::Kept { .. })) {
        text += &format!("\n  {}", describe_bodies(content.confidential, language));
    }
    if let Some(why) = &content.memory_unused {
        text += &format!("\n  {}", language.translate_error(why));
    }
    text.extend(content.links.iter().map(|link| format!("\n  {}", describe_link(link, &[], language))));
    text
}

fn report_mirror_error(error: &MirrorError, session: &Session) -> Failure {
    let audit = match error {
        MirrorError::Refuted(report) | MirrorError::Incomplete(report) => Some(report_to_value(report)),
        _ => None,
    };
    let language = session.language();
    let refutation = Refutation::from_mirror_error(error);
    let advice = match (refutation, error) {
        (Some(refutation), _) => format!("\n  {}", refutation.describe(language)),
        (None, MirrorError::Verify(error)) => advise(error, session),
        (None, MirrorError::Incomplete(_)) => format!("\n  {}", session.suggest_other_source().unwrap_or_default()),
        (None, _) => String::new(),
    };
    let words = if refutation.is_some() { headline(false, language) } else { language.say("could not update") };
    let text = || format!("{words}: {}{advice}", language.translate_error(&error));
    session.report_failed_check("mirror", refutation, &MirrorFailureOutput { error: error.to_string(), audit }, text)
}
