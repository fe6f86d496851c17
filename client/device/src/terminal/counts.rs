//! A terminal's records about ballots. They never show counts during the embargo, or for too few voters.

use super::{Terminal, TerminalError, check_acceptable, public_keys, request_preview, sign};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::ControlFlow;
use tamga_author::author::{check_protocol, embargo_end_ms};
use tamga_author::counting::{CountsByConstituency, PART_BYTES_MAX, Part, ShareRecipients, UnitSeed, hide_cells};
use tamga_author::drafting::{BatchInput, DraftError, NextBatch, order_lines};
use tamga_author::registry::scan_accepted;
use tamga_keys::{Key, read_text};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Content, Kind, LegalAct, Protocol, ProtocolBasis};
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::RecordedAct;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::verify::{VerifiedSource, prove_entry};

/// The figures of a unit's paper protocol.
#[derive(Clone, Default)]
pub struct HandCount {
    /// The code of the protocol's form.
    pub form: String,
    /// The code and the figure of each of the form's lines.
    pub lines: Vec<(String, u64)>,
    /// Each constituency's counts in ballot order, followed by "against all" and the invalid ballots.
    pub counts: CountsByConstituency,
    /// The numbers of the seals on the packed ballots.
    pub seals: Vec<String>,
}

impl Terminal {
    /// Files the newest of a scanner's `batches`, each of which has its own ballots' counts. The ledger gets only the
    /// number of ballots, and commitments to the counts. `tamga record draft opening` reveals them after the embargo,
    /// from `scanner.part` in the terminal's folder.
    ///
    /// # Errors
    /// Signs nothing if an earlier batch has changed, or if the ledger already has this one.
    pub fn file_batch(
        &mut self,
        batches: &[CountsByConstituency],
        is_last: bool,
        signers: &[Key],
    ) -> Result<Judgement, TerminalError> {
        let opened = self.prepare()?;
        let path = self.folder.join("scanner.part");
        let earlier = match OsDisk.read(&path, PART_BYTES_MAX as u64) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            bytes => Some(Part::from_json(&bytes?)?),
        };
        let counts: BTreeMap<u32, CountsByConstituency> = (1..).zip(batches.iter().cloned()).collect();
        let number = counts.keys().last().copied().unwrap_or(0);
        let seed = self.read_seed()?;
        let input = BatchInput { unit: self.unit, number, last: is_last, counts: &counts, seed, earlier };
        let next = NextBatch::new(&opened.trust, &self.definition, input)?;
        let draft = self.builder.draft(Scope::Unit(self.unit), &public_keys(signers), &next.body)?;
        let preview = request_preview(&opened, &draft, 1, signers)?;
        next.check_resumed(Some(&preview))?;
        next.check_not_recorded(&preview)?;
        check_acceptable(&preview)?;
        OsDisk.replace(&path, next.part.to_json().as_bytes())?;
        self.submit(&sign(draft, preview.sequence, signers)?)
    }

    /// Files the unit's hand protocol, signed by a majority of its `members`. Visitors' counts, and those of too few
    /// voters, are hidden, and their proofs are queued behind the protocol.
    ///
    /// # Errors
    /// Sends nothing during the embargo, or if the figures break one of the form's hard relations.
    pub fn file_protocol(&mut self, count: &HandCount, members: &[Key]) -> Result<Judgement, TerminalError> {
        let opened = self.prepare()?;
        self.check_embargo(&opened)?;
        let forms = self.definition.forms().values().filter(|form| form.code == count.form);
        let form =
            forms.max_by_key(|form| form.version).ok_or_else(|| TerminalError::UnknownForm(count.form.clone()))?;
        let own = self.definition.shown_constituency(self.unit.station);
        let mut protocol = Protocol {
            form: form.code.clone(),
            form_version: form.version,
            basis: ProtocolBasis::Hand.code(),
            lines: order_lines(form, &count.lines)?,
            counts: count.counts.get(&own).cloned().unwrap_or_default(),
            cells: Vec::new(),
            seals: count.seals.clone(),
            present: Vec::new(),
            dissenting: Vec::new(),
            explanation: 0,
            scan: Maybe(None),
            closing_salt: Maybe(None),
        };
        // This comes before anything is hidden, because nobody else can check hidden figures.
        check_protocol(form, &protocol)?;
        let ballots = protocol.counts.iter().fold(0_u64, |sum, votes| sum.saturating_add(*votes));
        let shown = (ballots >= u64::from(opened.trust.election().cell_papers_min.max(1))).then_some(own);
        if shown.is_none() {
            protocol.counts.clear();
            let disclosing = protocol.lines.iter_mut().zip(&form.lines).filter(|(_, line)| line.discloses.is_true());
            disclosing.for_each(|(line, _)| line.value = 0);
        }
        let (cells, openings) =
            hide_cells(&self.read_seed()?, &self.election, self.unit, &self.definition, &count.counts, shown)?;
        protocol.cells = cells;

        let signers = public_keys(members);
        let mut drafts = vec![self.builder.draft(Scope::Unit(self.unit), &signers, &protocol)?];
        if !openings.is_empty() {
            drafts.extend(self.builder.draft_cell_proofs(&signers, self.unit, &read_holders(&opened)?, &openings)?);
        }
        let preview = request_preview(&opened, &drafts[0], drafts.len() as u32, members)?;
        check_acceptable(&preview)?;
        let number = |(draft, offset)| sign(draft, preview.sequence.saturating_add(offset), members);
        let records = drafts.into_iter().zip(0..).map(number).collect::<Result<Vec<_>, _>>()?;
        for record in &records {
            self.device.keep(record)?;
        }
        self.submit(&records[0])
    }

    /// Fails during the unit's embargo, by this machine's clock. A node sees early counts even if it rejects them.
    pub(super) fn check_embargo(&self, opened: &VerifiedSource<'_>) -> Result<(), TerminalError> {
        let mut acts = Vec::new();
        let collect = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
            if let (Ok(entry), Ok(act)) = (Entry::from_bytes(&entry), Content::decode_as::<LegalAct>(record)) {
                let id = entry.record_id();
                acts.push(RecordedAct { leaf: leaf.get(), recorded_ms: entry.time_ms, id, scope: record.scope, act });
            }
            Ok(ControlFlow::Continue(()))
        };
        scan_accepted(opened, &[Kind::LegalAct], 0, collect, |_, _| {})?;
        let now_ms = SystemClock.now_ms();
        let ends_ms = embargo_end_ms(opened.trust.election(), &self.definition, &acts, Scope::Unit(self.unit), now_ms);
        if now_ms < ends_ms { Err(DraftError::Embargo { ends_ms }.into()) } else { Ok(()) }
    }

    /// Reads the unit's seed, and creates it on first use.
    fn read_seed(&self) -> Result<UnitSeed, TerminalError> {
        let path = self.folder.join("unit.seed");
        if !path.try_exists()? {
            OsDisk.replace(&path, Digest(random_bytes(&OsEntropy)).to_string().as_bytes())?;
        }
        let seed = read_text(&OsDisk, &path)?.trim().parse::<Digest>();
        Ok(UnitSeed::new(seed.map_err(|_| io::Error::other(format!("{} is damaged", path.display())))?.0))
    }
}

/// Reads the holders' keys from the last Holders record before the Roll seal. The record is proven, because a node
/// could otherwise substitute its own keys and decrypt the hidden counts.
fn read_holders(opened: &VerifiedSource<'_>) -> Result<ShareRecipients, TerminalError> {
    let mut holders = None;
    let visit = |leaf, entry, record: &Record| {
        if record.is_kind(Kind::Seal) {
            return Ok(ControlFlow::Break(()));
        }
        prove_entry(opened, leaf, entry)?;
        holders = ShareRecipients::from_record(&record.to_bytes());
        Ok(ControlFlow::Continue(()))
    };
    scan_accepted(opened, &[Kind::Holders, Kind::Seal], 0, visit, |_, _| {})?;
    holders.ok_or(TerminalError::NoHolders)
}
