//! Ledgers of protocols: the commission publishes its results, and identifies voters elsewhere.
//!
//! ```
//! use tamga_test_election::protocols::ProtocolsPlan;
//!
//! let mut world = ProtocolsPlan::new().found();
//! assert!(world.publish(1, &[50, 30, 10, 0, 2]).is_accepted());
//! ```

use crate::untidy::{Untidiness, add_labels, label_station};
use crate::{EMBARGO_MS, World, founding, record_key, sign_genesis, title, unit};
use tamga_ledger::codec;
use tamga_ledger::definition::{
    Base, Definition, ExtraParts, LegalChoices, Presentation, ProtocolsOnly, StationLabel, part_digest,
};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::Sex;
use tamga_ledger::kinds::*;
use tamga_ledger::record::Scope;
use tamga_ledger::state::{ExportFact, ExportNote};
use tamga_ledger::verdict::Verdict;

/// Describes a ledger of protocols with four organisations. Line 1 of its form is the electorate, line 2 the voters who
/// took part, and lines 9 and 10 the invalid and valid ballots.
#[derive(Debug, Clone)]
pub struct ProtocolsPlan {
    /// The stations, hours and control relations.
    pub founding: crate::ElectionSettings,
    pub constituencies: Vec<Constituency>,
    /// Whether a winner needs more than half of the valid votes.
    pub majority: bool,
    pub extra: ExtraParts,
    /// The features that the plan adds to the other fields.
    pub untidy: Untidiness,
}

fn name_plainly(position: u32) -> String {
    format!("Candidate {position}")
}

impl ProtocolsPlan {
    /// Describes one seat, three candidates, and four stations of 100 voters each.
    pub fn new() -> Self {
        Self::with_stations(&[3], &[(1, 100); 4])
    }

    /// Describes single seats with these numbers of candidates. Each station is a constituency and an electorate.
    pub fn with_stations(candidates: &[u32], stations: &[(u32, u32)]) -> Self {
        let mut plan = Self { untidy: Untidiness::ALL, ..Self::plain(candidates, stations) };
        for label in &mut plan.extra.station_labels {
            *label = label_station(label.station, label.electorate);
        }
        plan
    }

    /// Like [`with_stations`](Self::with_stations), but stays exactly as its fields say. This is for fixed bytes. The
    /// stations' codes are `D1/01`, `D1/02`, `D2/01` and so on.
    pub fn plain(candidates: &[u32], stations: &[(u32, u32)]) -> Self {
        let candidate = |position| {
            let name = name_plainly(position);
            Candidate { position, name_ky: name.clone(), name_ru: name, sex: Sex::Male.code() }
        };
        let constituency = |(number, count): (u32, &u32)| Constituency {
            number,
            title: title(&format!("Constituency {number}")),
            seats: 1,
            candidates: (1..=*count).map(candidate).collect(),
        };
        let label = |(number, (_, electorate)): (u32, &(u32, u32))| {
            StationLabel::new(number, format!("D{}", number.div_ceil(2)), format!("0{}", 2 - number % 2), *electorate)
        };
        let mut plan = Self {
            founding: founding(4),
            constituencies: (1..).zip(candidates).map(constituency).collect(),
            majority: false,
            extra: ExtraParts::default(),
            untidy: Untidiness::NONE,
        };
        plan.founding.stations = (1..).zip(stations).map(|(number, (home, _))| (number, 0, *home)).collect();
        plan.founding.relations = vec![crate::relation(&["10"], 0, &["@valid"], 1)];
        plan.extra.station_labels = (1..).zip(stations).map(label).collect();
        plan.extra.presentation = Some(Presentation::new(240));
        plan.choices().majority_base = Base::ValidBallots;
        plan.settings().electorate_lines = vec!["1".to_owned()];
        plan.settings().took_part_lines = vec!["2".to_owned()];
        plan
    }

    pub fn settings(&mut self) -> &mut ProtocolsOnly {
        self.extra.protocols_only.get_or_insert_default()
    }

    pub fn choices(&mut self) -> &mut LegalChoices {
        self.extra.choices.get_or_insert_default()
    }

    fn untidiness(&self) -> Untidiness {
        self.untidy.restrict(self.founding.rules, &self.extra)
    }

    /// Returns the plain plan that spells out this one's labels and spares.
    pub fn spell_out(&self) -> Self {
        let untidiness = self.untidiness();
        let mut plan = Self { untidy: Untidiness::NONE, ..self.clone() };
        if untidiness.has_labels {
            add_labels(&mut plan.extra, &plan.founding.stations, &mut plan.constituencies, name_plainly);
        }
        let &(last, _, constituency) = self.founding.stations.last().unwrap();
        for spare in 1..=untidiness.spares {
            let station = last + spare;
            let code = format!("{}{spare}", Definition::SPARE_PREFIX);
            plan.founding.stations.push((station, 0, constituency));
            plan.extra.station_labels.push(StationLabel::new(station, String::new(), code, 0));
            if let Some(territory) = plan.extra.territories.last_mut() {
                territory.stations.push(station);
            }
        }
        plan
    }

    pub fn parts(&self) -> Vec<DefinitionPart> {
        let Self { founding, constituencies, extra, .. } = self.spell_out();
        let mut parts = founding.parts();
        for part in &mut parts {
            match part.part_kind.known() {
                Some(PartKind::Constituencies) => part.content = codec::encode(&constituencies),
                Some(PartKind::SeatRule) => {
                    part.content = codec::encode(&SeatRule { same_sex_max: 0, ballot_design: Digest([0; 32]) })
                }
                _ => {}
            }
        }
        let content = codec::encode(&MajorityRule::OF_ALL_WHO_TOOK_PART);
        let majority = DefinitionPart { part_kind: PartKind::MajorityRule.code(), number: parts.len() as u32, content };
        parts.extend(self.majority.then_some(majority));
        parts.extend(extra.to_parts(parts.len() as u32));
        parts
    }

    pub fn election(&self) -> Election {
        let parts = self.parts().iter().map(|part| part_digest(&part.to_bytes())).collect();
        let mut election = Election { title: title("protocols"), parts, ..self.founding.election() };
        if self.extra.parallel.is_some() && self.extra.protocols_only.is_none() {
            election.origin_prefix = "rehearsal.unofficial.example/test".to_owned();
        }
        election
    }

    /// Records the genesis record, the definition and the withdrawal, and moves the clock to the end of the embargo. On
    /// a ledger of protocols, the commission records that its list of stations is complete, and closes the spares.
    pub fn found(&self) -> World {
        let mut world = self.try_found().expect("the definition is valid");
        if world.state.definition().is_protocols_only() {
            world.close_spares();
            world.note_export(&[ExportFact::ListComplete]);
        }
        world
    }

    /// Like [`found`](Self::found), but leaves the list and the spares open, so that the clock can still go back before
    /// the embargo's end. Returns the kind of the first part that is refused.
    pub fn try_found(&self) -> Result<World, u8> {
        let mut world = World::empty();
        assert!(world.submit(&sign_genesis(&self.election())).is_accepted());
        for part in self.parts() {
            if !world.by_organisations(&[1], Scope::Election, &part).is_accepted() {
                return Err(part.part_kind.number());
            }
        }
        world.record_withdrawal(self.untidiness());
        world.time_ms = EMBARGO_MS;
        Ok(world)
    }
}

impl World {
    /// Has the commission close every spare station with a protocol of zeros.
    pub fn close_spares(&mut self) {
        let definition = self.state.definition();
        let list_zeros = |one: &Station| vec![0; definition.constituency(one.constituency).unwrap().positions()];
        let spares = definition.stations().values().filter(|one| definition.is_spare(one.number));
        let protocols: Vec<(u32, Vec<u64>)> = spares.map(|one| (one.number, list_zeros(one))).collect();
        for (station, zeros) in protocols {
            assert_eq!(self.publish(station, &zeros), Verdict::Accepted(vec![]));
        }
    }

    /// Has a second organisation endorse the protocol that closed a spare.
    pub fn endorse_spare(&mut self, station: u32) {
        let protocol = self.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id;
        let subject = Maybe(Some(Digest(protocol.0)));
        let endorsement = Statement { topic: ENDORSEMENT_TOPIC, subject, text: String::new() };
        assert!(self.by_organisations(&[2], Scope::Election, &endorsement).is_accepted());
    }

    /// Has the commission state these facts about an export.
    pub fn note_export(&mut self, facts: &[ExportFact]) {
        for note in ExportNote::from_facts(ExportNote::HAND_TOPIC, Digest([7; 32]), facts) {
            assert!(self.by_organisations(&[1], Scope::Election, &note.to_statement()).is_accepted());
        }
    }

    /// Returns the commission's protocol of a station at which `voters` took part.
    pub fn published_protocol(&self, station: u32, basis: Basis, voters: u64, counts: &[u64]) -> Protocol {
        let definition = self.state.definition();
        let form = definition.form("test", 1).unwrap();
        let (invalid, valid) = counts.split_last().unwrap();
        let values = [definition.electorate(station), voters, *invalid, valid.iter().sum()];
        let lines = form.lines.iter().zip(values).map(|(line, value)| LineValue { code: line.code.clone(), value });
        self.state.build_protocol(station, basis, form, lines.collect(), counts.to_vec(), &self.state.legal())
    }

    /// Has the commission file or correct a station's hand count, with as many voters as ballots.
    pub fn publish(&mut self, station: u32, counts: &[u64]) -> Verdict {
        let body = self.published_protocol(station, Basis::Hand, counts.iter().sum(), counts);
        self.publish_protocol(station, &body)
    }

    /// Has the commission file a protocol, which replaces the one in force.
    pub fn publish_protocol(&mut self, station: u32, body: &Protocol) -> Verdict {
        self.file_protocol_by(unit(station), &[record_key(1)], body)
    }

    /// Has the commission file or correct a constituency's remote total.
    pub fn publish_remote_total(&mut self, constituency: u32, basis: Basis, counts: &[u64]) -> Verdict {
        let body = self.state.build_remote_total(basis, counts.to_vec());
        let in_force = self.state.remote_total(basis, constituency).map(|total| total.id);
        self.supersede(Scope::Constituency(constituency), &[record_key(1)], &body, in_force)
    }
}
