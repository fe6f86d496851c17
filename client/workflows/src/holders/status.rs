//! `tamga holders status`: who the holders are and how far the totals have got. It needs no key.

use super::NAME;
use crate::support::audit::require_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, usage_error};
use crate::support::options::SourceOptions;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use tamga_ledger::remote::CellStatus;
use tamga_ledger::state::State;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

#[derive(Serialize)]
struct HoldersStatus {
    checkpoint: CheckpointView,
    threshold: u8,
    holders: Vec<HolderView>,
    /// The status of the total for each constituency that has hidden ballots.
    totals: Vec<TotalView>,
    #[serde(skip)]
    is_single_office: bool,
}

#[derive(Serialize)]
struct HolderView {
    number: u8,
    organisation: String,
    key: String,
    tested: bool,
}

#[derive(Serialize)]
struct TotalView {
    constituency: u32,
    hidden_ballots: u64,
    proven_ballots: u64,
    opened_ballots: u64,
    /// The vote counts in the most recently opened total, in ballot order.
    counts: Option<Vec<u64>>,
    releases: usize,
}

pub(super) fn run(place: &SourceOptions, session: &Session) -> CliResult {
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit(NAME, &opened, session.language(), session)?;
    let recorded =
        state.holders().ok_or_else(|| usage_error!("cli.no_holders", "the ledger has not named any holders yet"))?;
    let untested = state.untested_holders();
    let holders = recorded.holders.iter().zip(1..).map(|(holder, number)| HolderView {
        number,
        organisation: holder.organisation.clone(),
        key: holder.signing_key.id().to_string(),
        tested: !untested.contains(&number),
    });
    let totals = state.definition().constituencies().iter().map(|known| total_view(&state, known.number));
    let totals = totals.filter(|total| total.hidden_ballots > 0 || total.releases > 0).collect();
    let is_single_office = tamga_verify::report::is_single_office(state.definition());
    let status = HoldersStatus {
        checkpoint,
        threshold: recorded.threshold,
        holders: holders.collect(),
        totals,
        is_single_office,
    };
    session.report_check(NAME, untested.is_empty(), &status, || status.text(session.language()))
}

fn total_view(state: &State, constituency: u32) -> TotalView {
    let cells = || state.units().keys().filter_map(|unit| state.hidden_cell_in_force(*unit, constituency));
    let opened = state.opened_total(constituency);
    TotalView {
        constituency,
        hidden_ballots: cells().map(|cell| u64::from(cell.ballots)).sum(),
        proven_ballots: cells()
            .filter(|cell| cell.status == CellStatus::Proven)
            .map(|cell| u64::from(cell.ballots))
            .sum(),
        opened_ballots: opened.map_or(0, |(set, _)| set.ballots()),
        counts: opened.map(|(_, total)| total.counts.clone()),
        releases: state.total_releases(constituency).len(),
    }
}

impl HoldersStatus {
    fn text(&self, language: Language) -> String {
        let mut lines = vec![self.checkpoint.describe(language)];
        lines.push(say!(language, "Any {threshold} of these holders can open the totals:", threshold = self.threshold));
        for HolderView { number, organisation, key, tested } in &self.holders {
            let test = if *tested { language.say("key test passed") } else { language.say("KEY TEST MISSING") };
            lines.push(format!("  {number}. {organisation:<16} {key}  {test}"));
        }
        for TotalView { constituency, hidden_ballots, proven_ballots, opened_ballots, .. } in &self.totals {
            if self.is_single_office {
                lines.push(say!(
                    language,
                    "Hidden ballots {hidden_ballots}, proven {proven_ballots}, opened {opened_ballots}",
                    hidden_ballots,
                    proven_ballots,
                    opened_ballots
                ));
                continue;
            }
            lines.push(say!(
                language,
                "Constituency {constituency}: hidden ballots {hidden_ballots}, proven {proven_ballots}, opened {opened_ballots}",
                constituency,
                hidden_ballots,
                proven_ballots,
                opened_ballots
            ));
        }
        lines.join("\n")
    }
}
