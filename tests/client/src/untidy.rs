//! The additions of the newest rules to the four stations of older elections: labels, a withdrawal and stations 5 to 7.

use super::day::{counted, protocol, seed, unit_protocol};
use super::{World, form, key, unit};
use std::collections::BTreeMap;
use tamga_author::author::{DefinitionPlan, close_phase};
use tamga_author::counting::BatchBuilder;
use tamga_ledger::definition::{Definition, ExtraParts, StationLabel};
use tamga_ledger::kinds::{ActEffect, Basis, Counters, Issuer, Protocol, Station};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::{Flag, FlagCode, Verdict};
use tamga_test_election::bodies::balanced_counters;
use tamga_test_election::planned::{legal_act, transcribed};
use tamga_test_election::untidy::{add_labels, label_station};

/// The station whose scanner misses one ballot, so that its counts are withheld.
pub const WITHHOLDING: u32 = 5;
pub const WITHOUT_SCANNER: u32 = 6;
pub const MOBILE_BOX: UnitId = UnitId { station: WITHOUT_SCANNER, unit: 2 };
/// The spare station, which has an empty roll and no keys, and never opens.
pub const SPARE: u32 = 7;

/// The hand count of the mobile box, for constituency 2.
pub const BOX_COUNTS: [u64; 5] = [1, 0, 0, 1, 0];
/// The counts that the scanner of [`WITHHOLDING`] has read, for constituency 2.
pub const WITHHELD_COUNTS: [u64; 5] = [2, 0, 0, 0, 0];

/// The stations' titles. None has a digit, so a number on a page never comes from a title.
const TITLES: [&str; 7] = ["Школа", "Лицей", "Вокзал", "Клуб", "Театр", "Жайлоо", "Резерв"];

pub fn station_labels() -> Vec<StationLabel> {
    let spare = StationLabel::new(SPARE, String::new(), format!("{}1", Definition::SPARE_PREFIX), 0);
    (1..SPARE).map(|station| label_station(station, 0)).chain([spare]).collect()
}

/// Adds the stations and names to `plan`, and returns the parts that describe them.
pub(super) fn extend_definition(plan: &mut DefinitionPlan) -> ExtraParts {
    for number in [WITHHOLDING, WITHOUT_SCANNER, SPARE] {
        let units = if number == MOBILE_BOX.station { vec![1, MOBILE_BOX.unit] } else { vec![1] };
        plan.stations.push(Station { number, units, ..plan.stations[1].clone() });
    }
    for (station, title) in plan.stations.iter_mut().zip(TITLES) {
        title.clone_into(&mut station.title);
    }
    let mut extra = ExtraParts {
        station_labels: station_labels(),
        without_scanner: vec![unit(WITHOUT_SCANNER), MOBILE_BOX],
        ..ExtraParts::default()
    };
    let stations: Vec<_> =
        plan.stations.iter().map(|one| (one.number, one.station_kind.number(), one.constituency)).collect();
    add_labels(&mut extra, &stations, &mut plan.constituencies, super::placeholder_name);
    extra
}

impl World {
    /// Has the commission record that the third candidate of constituency 1 withdraws.
    pub(super) fn record_withdrawal(&mut self) {
        let act = legal_act("W-1", Issuer::Candidate, ActEffect::Withdraw { position: 3 });
        self.accept(self.scribe.write(Scope::Constituency(1), &[&key("cec/record")], &act).unwrap());
    }

    /// Admits three voters at station 5, two in the room of station 6, and two at its mobile box.
    pub(super) fn vote_at_added_units(&mut self) {
        for (unit, voters) in [(unit(WITHHOLDING), 1..=3), (unit(WITHOUT_SCANNER), 1..=2), (MOBILE_BOX, 3..=4)] {
            for voter in voters {
                let (facts, _) = self.attest_at(unit, &format!("{}{voter:013}", unit.station));
                let identification = self.identify_at(unit, facts);
                self.accept(identification);
            }
        }
    }

    /// Submits the only batch of station 5, and closes the units of stations 5 and 6. A tidy election has neither.
    pub fn close_added_units(&mut self) {
        if !self.setting.is_untidy {
            return;
        }
        let mut builder = BatchBuilder::new(seed(WITHHOLDING), self.state.definition()).unwrap();
        let batch = builder.batch(&BTreeMap::from([(2, WITHHELD_COUNTS.to_vec())]), true).unwrap();
        let scanner = key(&format!("scanner {WITHHOLDING}"));
        self.accept(self.scribe.ballot_batch(&scanner, unit(WITHHOLDING), &batch).unwrap());
        for unit in [unit(WITHHOLDING), unit(WITHOUT_SCANNER), MOBILE_BOX] {
            let recorded = self.state.unit(unit).unwrap();
            let counters =
                Counters { scanned: recorded.papers() as u32, ..balanced_counters(recorded.identified_local, 0) };
            let total = self.state.roll(unit.station).unwrap().total();
            self.accept(self.report_at(unit, &close_phase(total, counters, None)));
        }
    }

    /// Submits the hand protocols of stations 5 to 7. None of them has a hidden ballot.
    pub(super) fn publish_added_units(&mut self) {
        let (hand, _) = protocol(self, WITHHOLDING, Basis::Hand);
        let members = Self::members(WITHHOLDING);
        let signed = self.scribe.protocol(&members.each_ref(), unit(WITHHOLDING), &form(), &hand, None).unwrap();
        // The ledger flags that the batch has one ballot fewer, both in all and for constituency 2.
        let flags: Vec<_> = self.submit(signed).flags().iter().map(|flag| flag.code).collect();
        assert_eq!(flags, [17, 57]);
        assert!(self.state.withholds_scanner_counts(unit(WITHHOLDING), WITHHELD_COUNTS.iter().sum()));

        let members = Self::members(WITHOUT_SCANNER);
        let in_box = BTreeMap::from([(2, BOX_COUNTS.to_vec())]);
        for (unit, counts) in [(unit(WITHOUT_SCANNER), counted(WITHOUT_SCANNER)), (MOBILE_BOX, in_box)] {
            let (hand, _) = unit_protocol(self, unit, &counts, Basis::Hand);
            self.accept(self.scribe.protocol(&members.each_ref(), unit, &form(), &hand, None).unwrap());
        }
        self.close_spare();
    }

    /// Has two organisations file an empty protocol for the spare, which would otherwise keep the result open.
    fn close_spare(&mut self) {
        let (empty, _) = protocol(self, SPARE, Basis::Hand);
        let empty = transcribed(Protocol { seals: Vec::new(), present: Vec::new(), ..empty });
        let signers = [&key("cec/record"), &key("university/record")];
        let signed = self.scribe.protocol(&signers, unit(SPARE), &form(), &empty, None).unwrap();
        assert_eq!(self.submit(signed), Verdict::Accepted(vec![Flag::new(FlagCode::Transcribed)]));
        assert!(self.state.is_unused_spare(SPARE));
    }
}
