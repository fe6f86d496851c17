//! `tamga paper-audit board`: connects the audit board's pages to a node.

use super::NAME;
use super::args::BoardArgs;
use crate::support::audit_cache::find_sound_ledger;
use crate::support::error::{CliResult, Failure, describe_failure, invalid_file, library_error, usage_error};
use crate::support::keys::{ElectionMode, read_record_key};
use crate::support::ledger::{record_builder, require_writable};
use crate::support::preview::number_draft;
use crate::support::sender::NodeClient;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_commission::audit_board::keys::KeyFolder;
use tamga_commission::audit_board::{BoardLedger, BoardMember, board_pages, board_pages_with_folder};
use tamga_keys::Key;
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::{AuditCount, Body, Code, PileCount};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_office::live_pages::{bind_pages, describe_private_address};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::process::open_browser;
use tamga_verify::source::Source;
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;
use tamga_workflows::support::options::{AuditCacheOptions, NodeOptions};

/// The audit board's access to the ledger. It audits the ledger in full when reading, and submits records to the nodes.
struct NodeLedger {
    source: Box<dyn Source>,
    election: ElectionId,
    nodes: NodeOptions,
    cache: AuditCacheOptions,
    disk: Arc<dyn Disk>,
    session: Session,
}

impl NodeLedger {
    fn open(&self) -> Result<VerifiedSource<'_>, Failure> {
        Ok(VerifiedSource::open(&*self.source, &self.election)?.with_scratch(scratch_space(&self.disk)))
    }

    fn audit(&self) -> Result<State, Failure> {
        let ledger = find_sound_ledger(&self.open()?, &self.cache, &self.session)?.ok_or_else(|| {
            usage_error!("cli.board_ledger_invalid", "the ledger does not pass its audit: run tamga audit to see why")
        })?;
        Ok(ledger.into_state())
    }

    /// Signs and submits a count, and waits for its publication. Returns the verdict if the count is rejected.
    fn record(
        &self,
        unit: UnitId,
        (count, lacks_code): (&impl Body, bool),
        keys: &[(PublicKey, Key)],
    ) -> Result<Option<ReportedVerdict>, Failure> {
        let opened = self.open()?;
        let board: Vec<PublicKey> = keys.iter().map(|(public, _)| *public).collect();
        let draft = record_builder(&opened).draft(Scope::Unit(unit), &board, count).map_err(library_error)?;
        let draft = if lacks_code { draft.without_audit_code().map_err(library_error)? } else { draft };
        let (draft, outlook) = number_draft(&opened, draft, (None, keys.first().map(|(_, key)| key)), &self.session)?;
        if outlook.is_refused() {
            return Ok(outlook.expected().cloned());
        }
        let shares = keys.iter().map(|(_, key)| draft.share_with(key.signer()));
        let shares = shares.collect::<Result<Vec<_>, _>>().map_err(library_error)?;
        let submission = draft.merge(&shares).map_err(library_error)?;
        let client = NodeClient::new(opened.trust, &self.nodes, &*self.source)?;
        let answer = client.submit_for_verdict(&submission)?;
        if !answer.accepted {
            return Ok(Some(answer.verdict));
        }
        client.wait_for_publication(&submission.signed.id(), answer.leaf, &self.session);
        Ok(None)
    }
}

impl BoardLedger for NodeLedger {
    fn read(&self, language: Language) -> Result<State, String> {
        self.audit().map_err(|failure| describe_failure(&failure, language))
    }

    fn submit(
        &self,
        unit: UnitId,
        count: &AuditCount,
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String> {
        describe_outcome(self.record(unit, (count, false), keys), language)
    }

    fn submit_piles(
        &self,
        unit: UnitId,
        count: (&PileCount, bool),
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String> {
        describe_outcome(self.record(unit, count, keys), language)
    }
}

fn describe_outcome(recorded: Result<Option<ReportedVerdict>, Failure>, language: Language) -> Result<(), String> {
    let rejection = recorded.map_err(|failure| describe_failure(&failure, language))?;
    rejection.map_or(Ok(()), |verdict| Err(verdict.describe(language)))
}

pub(super) fn serve(arguments: &BoardArgs, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct BoardOutput {
        /// The URL to open in a browser on this machine. It must be kept secret.
        address: String,
    }
    let ledger = NodeLedger {
        source: open_source(&arguments.place.source, session)?,
        election: arguments.place.pinned.genesis,
        nodes: NodeOptions { nodes: arguments.nodes.nodes.clone() },
        cache: AuditCacheOptions { memory: arguments.memory.clone(), ..AuditCacheOptions::default() },
        disk: Arc::clone(session.disk()),
        session: session.clone(),
    };
    require_writable(&ledger.open()?)?;
    let state = ledger.audit()?;
    check_kind_of_keys(arguments, &state)?;
    let pages = match &arguments.folder {
        Some(path) => {
            let folder = KeyFolder::new(Arc::clone(session.disk()), path.clone(), ledger.election, Arc::new(OsEntropy));
            board_pages_with_folder(Box::new(ledger), state, folder).map_err(|error| invalid_file(path, error))?
        }
        None => {
            let members = read_members(&arguments.keys, &state, session.disk())?;
            board_pages(Box::new(ledger), state, members)
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(async {
        let server = bind_pages(arguments.port, pages, session).await?;
        let content = BoardOutput { address: server.handle().address() };
        session.print(NAME, "serving", &content, || describe_private_address(&content.address, session));
        // The address has been printed, so the board can open it by hand if this fails.
        let _ = open_browser(&content.address);
        server.serve().await.map_err(library_error)
    })
}

/// Fails if the kind of keys that the user chose cannot sign any count in this ledger.
fn check_kind_of_keys(arguments: &BoardArgs, state: &State) -> CliResult {
    let takes_record_keys = state.paper_audits().iter().any(|audit| audit.method.is_none());
    if arguments.folder.is_none() && !takes_record_keys {
        return Err(usage_error!(
            "cli.board_needs_own_keys",
            "in this election, a board's members sign with keys of their own: give a folder for them with --folder"
        ));
    }
    Ok(())
}

/// Reads the board's key files, which must be the current record keys of at least two organisations.
fn read_members(paths: &[PathBuf], state: &State, disk: &Arc<dyn Disk>) -> Result<Vec<BoardMember>, Failure> {
    let mode = ElectionMode::from_flag(state.election().is_some_and(|election| election.real != Code::FALSE));
    let mut members: Vec<BoardMember> = Vec::new();
    for path in paths {
        let key = read_record_key(&**disk, path, mode)?;
        let owner = state.nodes().organisations().find(|(_, known)| known.record_key == key.public_key());
        let (name, _) = owner.ok_or_else(|| {
            usage_error!(
                "cli.board_key_unknown",
                "{path} is not the record key of one of the election's organisations",
                path = path.display()
            )
        })?;
        if members.iter().all(|member| member.organisation != name) {
            members.push(BoardMember { organisation: name.to_owned(), key });
        }
    }
    if members.len() < 2 {
        return Err(usage_error!(
            "cli.board_too_small",
            "an audit board needs the keys of at least two different organisations: add one with --key"
        ));
    }
    Ok(members)
}
