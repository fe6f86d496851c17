//! `tamga paper-audit board`: connects the audit board's pages to a node.

use super::NAME;
use super::args::BoardArgs;
use crate::support::audit_cache::find_sound_ledger;
use crate::support::error::{CliResult, Failure, describe_failure, invalid_file, library_error, usage_error};
use crate::support::ledger::{record_builder, require_writable};
use crate::support::preview::number_draft;
use crate::support::sender::NodeClient;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::sync::Arc;
use tamga_commission::audit_board::keys::KeyFolder;
use tamga_commission::audit_board::{BoardLedger, board_pages};
use tamga_keys::Key;
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::PileCount;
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
        (count, lacks_code): (&PileCount, bool),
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
        count: (&PileCount, bool),
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String> {
        let rejection = self.record(unit, count, keys).map_err(|failure| describe_failure(&failure, language))?;
        rejection.map_or(Ok(()), |verdict| Err(verdict.describe(language)))
    }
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
    let path = &arguments.folder;
    let state = ledger.audit()?;
    let folder = KeyFolder::new(Arc::clone(session.disk()), path.clone(), ledger.election, Arc::new(OsEntropy));
    let pages = board_pages(Box::new(ledger), state, folder).map_err(|error| invalid_file(path, error))?;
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
