//! Describes the kinds of record that rules version 4 adds.

use super::table;
use crate::evidence::Language;
use tamga_ledger::codec::CodecError;
use tamga_ledger::kinds::{
    Body as _, CellProof, Holders, Kind, ProtocolNotice, Setup, SummaryTable, TerritorialTable, UnitSetup,
};
use tamga_ledger::record::Record;
use tamga_words::say;

/// Describes a record of a kind that rules version 4 adds, and returns `None` for any other.
pub(super) fn describe(record: &Record, language: Language) -> Result<Option<String>, CodecError> {
    let body = record.body.as_slice();
    Ok(Some(match Kind::from_number(record.kind) {
        Some(Kind::Holders) => describe_holders(&Holders::from_bytes(body)?, language),
        Some(Kind::CellProof) => describe_proof(&CellProof::from_bytes(body)?, language),
        Some(Kind::UnitSetup) => describe_setup(UnitSetup::from_bytes(body)?, language).to_owned(),
        Some(Kind::ProtocolNotice) => {
            let protocol = ProtocolNotice::from_bytes(body)?.protocol;
            say!(language, "notice that protocol {protocol} is signed and waits for the end of the embargo", protocol)
        }
        Some(Kind::SummaryTable) if record.kind_version != SummaryTable::VERSION => {
            let TerritorialTable { territory, constituency, table: sums } = TerritorialTable::from_bytes(body)?;
            let place = say!(language, "territory {territory}, constituency {constituency}", territory, constituency);
            format!("{place}: {}", table(&sums, language))
        }
        _ => return Ok(None),
    }))
}

fn describe_holders(body: &Holders, language: Language) -> String {
    let mut text = say!(
        language,
        "appoints {count} holders; any {threshold} of them together can open totals, or read any hidden count",
        count = body.holders.len(),
        threshold = body.threshold
    );
    for (number, holder) in (1..).zip(&body.holders) {
        text += &format!("\n  {number}. {}: {}", holder.organisation, holder.signing_key.id());
    }
    text
}

fn describe_proof(body: &CellProof, language: Language) -> String {
    let mut text = language.say("proof of the hidden counts, with encrypted shares for the holders").to_owned();
    for cell in &body.proof.cells {
        text += &format!("\n  {} {}: {}", language.say("hidden, constituency"), cell.constituency, cell.ballots);
    }
    text
}

fn describe_setup(body: UnitSetup, language: Language) -> &'static str {
    match Setup::from_number(body.setup) {
        Some(Setup::Scanner) => language.say("has a ballot scanner"),
        Some(Setup::NoScanner) => language.say("has no ballot scanner and counts by hand only"),
        Some(Setup::ScannerFailed) => language.say("its ballot scanner has failed"),
        Some(Setup::Unused) => language.say("was not used and has no ballots"),
        None => "?",
    }
}
