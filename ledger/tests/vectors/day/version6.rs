//! A full election and a parallel count under rules version 6.
//!
//! The full election has the ballots of `version5`, so candidates 1 and 2 win in both constituencies.

mod late;
mod protocols;
mod recounts;
mod sums;

use super::version5::{FIRST_BOARD, METHOD, QUORUM, STATION_1, delegation, found, vote};
use crate::kit::audited::audited;
use crate::prelude::*;
use tamga_ledger::definition::StationLabel;
use tamga_ledger::kinds::{Content, RotationReason};

const FIRST: Scope = Scope::Constituency(1);
const FILE: Digest = Digest([7; 32]);

impl Day {
    /// Builds the full election, whose audit finds two false statements and one that it cannot check.
    pub fn version_6() -> Self {
        let mut day = vote(6);
        refuse_claims(&mut day);
        let mut findings = declare(&mut day);
        audit_ballots(&mut day);
        day.routine("a protocol above its capacity stays in the totals", |world| {
            assert!(world.file_protocol(3, &protocol_4(3, &[60, 4, 0, 0, 0], &[(1, [0; 5])])).is_accepted());
        });
        refuse_other_ledgers_kinds(&mut day);
        let seal = Seal { tally: Maybe(Some(FILE)), ..day.world.seal_of(Stage::Results) };
        findings.push((107, day.organisations("a false Results seal", &[1, 2], Scope::Election, &seal, &clean())));
        day.seal_4("the Archive seal", &[1, 2], Stage::Archive, &clean());
        let cases: [(&str, &[u32], &str, Due); 3] = [
            ("a takedown with two signers", &[2, 3], "a voter's name", refused(100)),
            ("a control character in its reason", &[2], "a\nb", refused(107)),
            ("a takedown after the Archive seal", &[2], "a voter's name", clean()),
        ];
        for (what, signers, reason, due) in cases {
            day.organisations(what, signers, Scope::Election, &Takedown::new(FILE, reason), &due);
        }
        day.finish(&findings)
    }

    /// Builds the parallel count of a referendum, whose ceilings are the electorates in its labels.
    pub fn parallel_count_6() -> Self {
        let mut plan = Plan4 { untidy: Untidiness::NONE, ..parallel::plan() };
        plan.founding.rules = 6;
        plan.extra.station_limits.clear();
        let label = |station| StationLabel::new(station, String::new(), format!("0{station}"), 30);
        plan.extra.station_labels = (1..=4).map(label).collect();
        let parameters = vec![("proposal".into(), "1".into()), ("turnout".into(), "50%".into())];
        plan.extra.counting_rules = vec![CountingRule::new(0, "referendum".into(), parameters)];
        let mut day = Self::founded(plan.election());
        day.routine("the definition", |world| *world = World::defined_4(&plan));
        day.world.time_ms = EMBARGO_MS;
        day.routine("copies of three stations", |world| {
            (1..=3).for_each(|station| assert!(world.file_copy(2, station, &[24, 3, 1, 0, 0], None).is_accepted()));
        });
        let place = Scope::Unit(unit(1));
        let figures = OfficialFigures::new(EMBARGO_MS, "commission.example", vec![3, 24, 1, 0, 0]);
        day.organisations("official figures as a Countersign", &[2], place, &figures, &refused(100));
        day.organisations("official figures", &[2], place, &OfficialCounts::from(figures), &clean());
        let close = OfficialCounts::from(OfficialFigures::new(EMBARGO_MS, "", vec![23, 3, 1, 0, 0]));
        day.organisations("figures that differ by one ballot", &[3], place, &close, &clean());
        let few = OfficialCounts::from(OfficialFigures::new(EMBARGO_MS, "", vec![5, 3, 1, 0, 0]));
        day.organisations("figures of too few ballots", &[3], place, &few, &refused(171));
        let zeros = OfficialCounts::from(OfficialFigures::new(EMBARGO_MS, "", vec![0; 5]));
        day.organisations("figures without any votes", &[4], place, &zeros, &clean());
        let partner = admit_partner(&day, 9);
        day.organisations("one of several founders admits a partner", &[1], Scope::Election, &partner, &refused(100));
        day.organisations("a takedown", &[2], Scope::Election, &Takedown::new(FILE, "a face"), &clean());
        day.finish(&[])
    }

    /// Builds a parallel count whose only founder admits a partner that has no node.
    pub fn partners() -> Self {
        let mut plan = Plan4 { untidy: Untidiness::NONE, ..parallel::plan() };
        plan.founding.rules = 6;
        plan.founding.organisations = 1;
        let mut day = Self::founded(plan.election());
        day.routine("the definition", |world| *world = World::defined_4(&plan));
        day.world.time_ms = EMBARGO_MS;
        let valid = admit_partner(&day, 2);
        let mut powerful = valid.clone();
        powerful.grants[0].kinds = vec![Kind::KeyRevocation as u16];
        for (what, body, due) in [
            ("a partner's name with a space", Delegation::new("org 2".into(), valid.grants.clone()), refused(107)),
            ("a partner that could revoke keys", powerful, refused(107)),
            ("a partner", valid, clean()),
            ("its key under another name", admit_partner(&day, 3), refused(120)),
        ] {
            day.organisations(what, &[1], Scope::Election, &body, &due);
        }
        let place = Scope::Unit(unit(1));
        let copy = day.world.state.build_copy(1, Vec::new(), vec![24, 3, 1, 0, 0], Some(FILE));
        day.record("the partner's copy", place, &[&key(920)], &copy, &clean());
        day.organisations("the founder's copy", &[1], place, &copy, &clean());
        assert_eq!(day.world.state.copies(1).len(), 2);
        day.record("the partner's takedown", Scope::Election, &[&key(920)], &Takedown::new(FILE, "a face"), &clean());
        let revocation = KeyRevocation { keys: vec![id(&key(920))], reason: RotationReason::Routine.code() };
        day.organisations("the founder revokes the key", &[1], Scope::Election, &revocation, &clean());
        day.record("a copy after that", place, &[&key(920)], &copy, &refused(123));
        day.finish(&[])
    }

    /// Audits the ledger, and returns the number and the entry of each finding.
    pub(super) fn list_findings(&self) -> Vec<(u16, u64)> {
        let report = audited(&self.founded, &self.world, true);
        report.findings.iter().map(|finding| (finding.number, finding.leaf.unwrap())).collect()
    }

    fn finish(mut self, findings: &[(u16, u64)]) -> Self {
        let listed = self.list_findings();
        self.surprises.extend((listed != findings).then(|| format!("findings {listed:?}, and not {findings:?}")));
        assert!(self.surprises.is_empty(), "{:#?}", self.surprises);
        self
    }

    fn record_act(&mut self, what: &str, scope: Scope, effect: ActEffect) -> u64 {
        self.organisations(what, &[1], scope, &legal_act("1", Issuer::Central, effect), &clean())
    }

    /// Has the commission declare the true winners, after `change` has altered the body.
    fn declare_changed(&mut self, what: &str, change: impl FnOnce(&mut ClaimedBody<LegalAct>), due: &Due) -> u64 {
        let alter = |record: &mut Record| {
            let body = Content::decode_as(record).unwrap();
            let mut stated = ClaimedBody { body, claim: OutcomeClaim::from_record(record).unwrap() };
            change(&mut stated);
            record.body = stated.to_bytes();
        };
        self.altered(what, FIRST, &[&record_key(1)], &legal_act("1", Issuer::Central, elect(&[1, 2])), alter, due)
    }
}

fn admit_partner(day: &Day, organisation: u32) -> Delegation {
    let mut body = day.world.daily_delegation(organisation, &key(920));
    body.grants[0].kinds = day.world.state.inbox_kinds();
    body
}

fn elect(positions: &[u32]) -> ActEffect {
    ActEffect::Elect { positions: positions.to_vec() }
}

fn refuse_claims(day: &mut Day) {
    let act = legal_act("1", Issuer::Central, elect(&[1, 2]));
    let strip = |record: &mut Record| {
        record.kind_version = 1;
        record.body = act.to_bytes();
    };
    day.altered("a declaration without a claim", FIRST, &[&record_key(1)], &act, strip, &refused(107));
    day.declare_changed("an annulment with a claim", |stated| stated.body.effect = ActEffect::Annul, &refused(107));
    day.declare_changed("the frozen revision", |stated| stated.claim.revision = 1, &refused(107));
    day.declare_changed("an act with a digest", |stated| stated.claim.outcome = Maybe(Some(FILE)), &refused(107));
    let earlier = OutcomeClaim::from_record(&day.world.draft(FIRST, &[&record_key(1)], &act)).unwrap();
    day.record_act("a lot without a tie", FIRST, ActEffect::Lot { order: vec![2, 1] });
    day.declare_changed("a declaration drafted before that lot", |stated| stated.claim = earlier, &refused(104));
}

/// Records true and false declarations, and returns the findings that they cause.
fn declare(day: &mut Day) -> Vec<(u16, u64)> {
    day.record_act("a false declaration", FIRST, elect(&[2, 3]));
    day.record_act("it is cancelled", Scope::Election, ActEffect::Cancel { act: day.last_id() });
    let ruling = legal_act("2", Issuer::Supreme, elect(&[2, 3]));
    day.organisations("a quorum records a court's different ruling", &QUORUM, FIRST, &ruling, &clean());
    let alone = day.organisations("the commission records it alone", &[1], FIRST, &ruling, &clean());
    let unknown = day.declare_changed("an unknown revision", |stated| stated.claim.revision = 1_000, &clean());
    day.record_act("a true declaration", FIRST, elect(&[1, 2]));
    day.record_act("a winner withdraws afterwards", FIRST, ActEffect::Withdraw { position: 1 });
    day.record_act("the true successor", FIRST, ActEffect::Succeed { vacated: 1, successor: 3 });
    vec![(107, alone), (108, unknown)]
}

fn audit_ballots(day: &mut Day) {
    for (organisation, seed) in (2..).zip(FIRST_BOARD) {
        let body = delegation(day, organisation, &[seed], &[1, 4]);
        day.organisations("a board member's key", &[organisation], Scope::Election, &body, &clean());
    }
    for what in ["a plan", "a second plan for the same outcome, which auditors ignore"] {
        let roll_ms = day.world.time_ms + 3_600_000;
        let body = BettingPlan::new(AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms }, METHOD);
        day.organisations(what, &QUORUM, Scope::Election, &body, &clean());
        let plan = day.last_id();
        day.world.time_ms = roll_ms;
        let seed = AuditSeed { plan, dice: "31415926535897932384".to_owned() };
        day.organisations("its dice", &QUORUM, Scope::Election, &seed, &clean());
        day.board("a count that matches", FIRST_BOARD, 1, &found(plan, &[1], &STATION_1, &[]), &clean());
        day.board("a unit that reported no ballots", FIRST_BOARD, 4, &found(plan, &[1], &[], &[1]), &flagged(&[75]));
    }
}

fn refuse_other_ledgers_kinds(day: &mut Day) {
    let place = Scope::Unit(unit(3));
    day.organisations("a late scan", &[1], place, &ProtocolScan::new(day.last_id(), FILE), &refused(100));
    let total = day.world.state.build_remote_total(Basis::Hand, STATION_1.to_vec());
    day.organisations("an unproven remote total", &[1], FIRST, &total, &refused(100));
    let figures = OfficialCounts::from(OfficialFigures::new(EMBARGO_MS, "", STATION_1.to_vec()));
    day.organisations("official figures", &[2], place, &figures, &refused(100));
}
