//! Takes the scanner's final counts and the protocol's figures, for the members to sign.

use super::problem::DeviceError;
use crate::count::ScannerError;
use crate::pages::PageState;
use crate::pages::figures::protocol_form;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::{Field, Figures, Sheet};
use tamga_ledger::kinds::CELL_BALLOTS_MAX;
use tamga_protocol_form::Severity;
use tamga_words::Language;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ScannerReport {
    counts: CountsByConstituency,
}

/// Stores a scanner's final counts for the members to sign. Counts sent before closing time are refused. The station's
/// pages would display them, and watching the totals change would reveal each voter's choice.
pub(super) async fn scanner(State(site): State<Arc<PageState>>, Json(report): Json<ScannerReport>) -> Response {
    let desk = site.desk();
    if desk.context().is_before_closing_time().await {
        return DeviceError::BeforeClosingTime.into_response();
    }
    // New counts would make the members check them again, and none are taken once they have signed.
    if desk.counting().has_scanner_counts(&report.counts) {
        return StatusCode::NO_CONTENT.into_response();
    }
    let error = match desk.counting().enter_scanner_counts(report.counts) {
        Ok(()) => return StatusCode::NO_CONTENT.into_response(),
        Err(ScannerError::NotExpected) if desk.context().scanner_count().is_signed() => DeviceError::CountsSigned,
        Err(ScannerError::NotExpected) => DeviceError::NoScanner,
        Err(ScannerError::Counts(error)) => DeviceError::InvalidFigures(error.to_string()),
        Err(ScannerError::Desk(error)) => DeviceError::DiskFailed(error.to_string()),
    };
    error.into_response()
}

/// Describes the protocol's lines, with the figures that the desk knows, and the ballots that it has handed out.
pub(super) async fn form(State(site): State<Arc<PageState>>) -> Response {
    let Some(sheet) = site.desk().sheet(None, &[]) else { return DeviceError::NoForm.into_response() };
    let known = site.desk().known_figures(&sheet);
    let lines = (0..).zip(&sheet.form.lines).map(|(place, line)| {
        let title = json!({ "ky": line.title.ky, "ru": line.title.ru, "en": line.title.en });
        json!({ "code": line.code, "title": title, "value": known.get(&Field { constituency: 0, place }) })
    });
    let ballots = sheet.own.iter().chain(&sheet.others);
    let ballots = ballots.map(|ballot| json!({ "constituency": ballot.number, "positions": ballot.positions() }));
    let lines: Vec<_> = lines.collect();
    Json(json!({ "code": sheet.form.code, "lines": lines, "ballots": ballots.collect::<Vec<_>>() })).into_response()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProtocolFigures {
    /// The figures of the form's lines, by their codes.
    lines: BTreeMap<String, u32>,
    counts: BTreeMap<u32, Vec<u32>>,
}

impl ProtocolFigures {
    /// Returns every figure of `sheet`, or says what does not fit it. Lines that are left out come from `known`.
    fn fill_in(&self, sheet: &Sheet<'_>, known: &Figures) -> Result<Figures, String> {
        let lines = &sheet.form.lines;
        if let Some(code) = self.lines.keys().find(|code| lines.iter().all(|line| line.code != **code)) {
            return Err(format!("the form has no line {code:?}"));
        }
        let mut figures = Figures::new();
        for (place, line) in (0..).zip(lines) {
            let field = Field { constituency: 0, place };
            let figure = self.lines.get(&line.code).or_else(|| known.get(&field));
            figures.insert(field, *figure.ok_or_else(|| format!("line {} is missing", line.code))?);
        }
        let ballots = || sheet.own.iter().chain(&sheet.others);
        if let Some(number) = self.counts.keys().find(|number| ballots().all(|ballot| ballot.number != **number)) {
            return Err(format!("the election has no constituency {number}"));
        }
        for ballot in ballots() {
            let constituency = ballot.number;
            let positions = ballot.positions();
            let fits =
                |counts: &&Vec<u32>| counts.len() == positions && counts.iter().all(|count| *count <= CELL_BALLOTS_MAX);
            let counts = self.counts.get(&constituency).filter(fits).ok_or_else(|| {
                format!("constituency {constituency} needs {positions} counts of at most {CELL_BALLOTS_MAX} each")
            })?;
            figures.extend((0..).zip(counts).map(|(place, count)| (Field { constituency, place }, *count)));
        }
        Ok(figures)
    }
}

/// Stores the hand count as one of the protocol's two entries. Figures that nobody could sign are refused.
pub(super) async fn protocol(State(site): State<Arc<PageState>>, Json(sent): Json<ProtocolFigures>) -> Response {
    let desk = site.desk();
    let unfit = |reason: String| DeviceError::InvalidFigures(reason).into_response();
    // The lines that the desk fills in are only final after the closing report.
    if !desk.day().is_closed() {
        return DeviceError::NotClosed.into_response();
    }
    let constituencies: Vec<u32> = sent.counts.keys().copied().collect();
    let Some(sheet) = desk.sheet(None, &constituencies) else { return DeviceError::NoForm.into_response() };
    let figures = match sent.fill_in(&sheet, &desk.known_figures(&sheet)) {
        Ok(figures) => figures,
        Err(reason) => return unfit(reason),
    };
    let findings = protocol_form(&site, &sheet, Language::En).check(&figures);
    if let Some(finding) = findings.into_iter().find(|finding| finding.severity == Severity::Contradiction) {
        return unfit(finding.text);
    }
    match desk.counting().enter_device_figures(&sheet, figures) {
        Ok(true) => StatusCode::NO_CONTENT.into_response(),
        Ok(false) => DeviceError::ProtocolEntered.into_response(),
        Err(error) => DeviceError::DiskFailed(error.to_string()).into_response(),
    }
}
