//! The part of `tamga unit` that lists the unit's entries, with their times.

use serde::Serialize;
use tamga_labels::records::role_word;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{CountersignFinding, Kind};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::verdict::Verdict;
use tamga_verify::court::{kind_name, verdict_in_words};
use tamga_verify::report::{CountersignLine, PhaseLine, UnitReport, Version, correction_reason_word, local_time};
use tamga_verify::verify::IndexedEntry;
use tamga_words::{Language, say};

/// An entry about a unit or its whole station.
#[derive(Serialize)]
pub(super) struct UnitEntry {
    leaf: u64,
    time_ms: u64,
    kind: Option<Kind>,
    accepted: bool,
    #[serde(skip)]
    verdict: Verdict,
}

impl UnitEntry {
    /// Returns `None` if the entry is about another place.
    pub(super) fn new(unit: UnitId, indexed: &IndexedEntry) -> Option<Self> {
        let (leaf, time_ms, kind, scope, verdict) = match indexed {
            &IndexedEntry::Routine { leaf, time_ms, kind, scope } => {
                (leaf, time_ms, Some(kind), scope, Verdict::Accepted(Vec::new()))
            }
            IndexedEntry::Whole(leaf, bytes) => {
                let entry = Entry::from_bytes(bytes).ok()?;
                let record = record_of(&entry)?;
                (*leaf, entry.time_ms, Kind::from_number(record.kind), record.scope, entry.verdict)
            }
        };
        let is_own = [Scope::Unit(unit), Scope::Station(unit.station)].contains(&scope);
        is_own.then(|| Self { leaf, time_ms, kind, accepted: verdict.is_accepted(), verdict })
    }

    fn is_plain(&self) -> bool {
        self.accepted && self.verdict.flags().is_empty()
    }
}

/// Words a unit's entries.
pub(super) struct UnitHistory<'a> {
    pub(super) report: &'a UnitReport,
    pub(super) definition: &'a Definition,
    pub(super) unit: UnitId,
    pub(super) language: Language,
    pub(super) is_verbose: bool,
}

impl UnitHistory<'_> {
    /// Lists the entries. A station has thousands of ordinary identifications, so each run of them shares a line unless
    /// the reader wants details.
    pub(super) fn format(&self, entries: &[UnitEntry]) -> String {
        let language = self.language;
        let zone = Zone::new(self.definition);
        let is_routine = |entry: &UnitEntry| entry.kind == Some(Kind::Identification) && entry.is_plain();
        let mut lines = vec![format!("{}. {}", language.say("Entries"), zone.describe(language))];
        for run in entries.chunk_by(|one, next| !self.is_verbose && is_routine(one) && is_routine(next)) {
            let (first, what) = match run {
                [] => continue,
                [entry] => (entry, self.describe(entry)),
                [first, .., last] => {
                    let text = say!(
                        language,
                        "identifications: {count}, up to entry {leaf} ({time})",
                        count = run.len(),
                        leaf = last.leaf,
                        time = local_time(zone, last.time_ms)
                    );
                    (first, vec![text])
                }
            };
            let what = what.join("\n             ");
            lines.push(format!("{:>9}  {}  {what}", first.leaf, local_time(zone, first.time_ms)));
        }
        lines.join("\n")
    }

    /// Names an entry. Further lines give its details, and its verdict if that is not a plain acceptance.
    fn describe(&self, entry: &UnitEntry) -> Vec<String> {
        let UnitReport { phases, protocols, countersigned, .. } = self.report;
        let mut lines = if let Some(phase) = phases.iter().find(|one| one.leaf == entry.leaf) {
            self.describe_phase(phase)
        } else if let Some(version) = protocols.iter().find(|one| one.leaf == entry.leaf) {
            self.describe_protocol(version)
        } else if let Some(countersign) = countersigned.iter().find(|one| one.leaf == entry.leaf) {
            vec![self.describe_countersign(countersign)]
        } else {
            vec![kind_name(entry.kind, self.language).to_owned()]
        };
        lines.extend((!entry.is_plain()).then(|| verdict_in_words(&entry.verdict, self.language)));
        lines
    }

    fn describe_phase(&self, phase: &PhaseLine) -> Vec<String> {
        let language = self.language;
        let lists = [(language.say_as("unit", "seals"), &phase.seals), (language.say("equipment"), &phase.equipment)];
        let lists = lists.into_iter().filter(|(_, names)| !names.is_empty());
        let mut lines = vec![tamga_labels::phase(phase.phase, language).to_owned()];
        lines.extend(lists.map(|(what, names)| format!("{what}: {}", names.join(", "))));
        let members = phase.roles.iter().filter(|_| self.is_verbose);
        lines.extend(members.map(|member| format!("{}: {}", role_word(member.role, language), member.key)));
        lines
    }

    fn describe_protocol(&self, version: &Version) -> Vec<String> {
        let language = self.language;
        let basis = version.basis.map(|basis| tamga_labels::protocol(basis, language)).unwrap_or_default();
        let standing = if version.in_force { language.say("in force") } else { language.say("replaced") };
        let Version { code, signed, dissenting, .. } = version;
        let mut lines = vec![
            format!("{basis}, {} {code}: {standing}", language.say("code")),
            format!("{} {signed}, {} {dissenting}", language.say("signed by"), language.say("dissenting")),
        ];
        if let Some(replaces) = version.replaces {
            let reason = correction_reason_word(version.explanation, language);
            lines.push(format!("{} {replaces}; {}: {reason}", language.say("replaces entry"), language.say("reason")));
        }
        let format =
            |figure: Option<u64>| figure.map_or_else(|| language.say("not shown").to_owned(), |one| one.to_string());
        for change in &version.changes {
            let label =
                change.figure.label(self.definition, self.definition.shown_constituency(self.unit.station), language);
            lines.push(format!("{label}: {} → {}", format(change.before), format(change.after)));
        }
        lines
    }

    fn describe_countersign(&self, countersign: &CountersignLine) -> String {
        let language = self.language;
        let about = match countersign.protocol {
            Some(protocol) => format!("{} {protocol}", language.say("entry")),
            None => language.say("no protocol in force").to_owned(),
        };
        let differing = match countersign.differing {
            0 if countersign.finding == CountersignFinding::Copy && !countersign.compared => {
                format!("  {}", language.say("Copy not compared"))
            }
            0 => String::new(),
            figures => format!("  {}: {figures}", language.say("figures that DIFFER")),
        };
        let by = tamga_labels::role(countersign.by, language);
        format!("{by} {} ({about}){differing}", tamga_labels::finding(countersign.finding, language))
    }
}
