//! Admissions that reach the ledger after the Voting seal.

use crate::kit::late::{closing_report, plan};
use crate::prelude::*;

impl Day {
    /// Builds the ledger of late admissions.
    pub fn late_admissions() -> Self {
        let plan = Plan4 { untidy: Untidiness::NONE, ..plan(6) };
        let mut day = Self::founded(plan.election());
        day.routine("the voting, sealed without station 1", |world| *world = World::sealed_without_courier(&plan));
        day.identify_late("a voter who voted at station 3", (1, 1, 2), 0, &flagged(&[81, 82]));
        day.identify_late("a new voter", (1, 1, 3), 0, &flagged(&[81]));
        day.identify_late("the same voter again", (1, 1, 3), 0, &flagged(&[81, 82]));
        day.identify_late("another new voter", (1, 1, 4), 0, &flagged(&[81]));
        day.identify_late("an online identification", (1, 1, 5), 1, &refused(150));
        day.identify_late("another station's voter", (1, 3, 0), 0, &refused(155));
        day.identify_late("a station that its members closed", (3, 3, 0), 0, &refused(105));
        let resumption = StationPhase { phase: Phase::Resume.code(), ..closing_report(0) };
        day.members("the members resume voting", 1, &resumption, &refused(140));
        day.members("a closing report by two of five seats", 1, &closing_report(6), &flagged(&[81]));
        day.confirm_late("a confirmation without the majority", &[1, 2], 1, &refused(107));
        let majority = [1, 2, 3].map(|member| member_key(1, member));
        let place = Scope::Unit(unit(1));
        day.record(
            "the majority states three of them",
            place,
            &majority.each_ref(),
            &closing_report(5),
            &flagged(&[81]),
        );
        day.confirm_late("a confirmation of four", &[1, 2], 4, &refused(107));
        day.confirm_late("a confirmation by the commission alone", &[1], 3, &refused(280));
        day.confirm_late("a confirmation of two", &[1, 2], 2, &clean());
        day.record_act("its cancellation", Scope::Election, ActEffect::Cancel { act: day.last_id() });
        day.record("the majority states all four", place, &majority.each_ref(), &closing_report(6), &flagged(&[81]));
        day.confirm_late("a confirmation of all four", &[1, 2], 4, &clean());
        day.routine("a protocol whose ballots the confirmed voters account for", |world| {
            let protocol = protocol_4(1, &[], &[(1, [4, 0, 0, 0, 0]), (2, [0; 5])]);
            let verdict = world.file_protocol_by(unit(1), &majority, &protocol);
            assert!(verdict.is_accepted() && verdict.flags().iter().all(|flag| flag.code != 58), "{verdict}");
        });
        day.routine("as many identifications as the roll has voters", |world| {
            (4..VOTERS_A_STATION).for_each(|number| assert!(world.identify_offline(1, 1, number).is_accepted()));
        });
        day.identify_late("one more", (1, 1, 0), 0, &refused(221));
        let opening = StationPhase { phase: Phase::Open.code(), ..closing_report(0) };
        day.members("a second opening report", 1, &opening, &refused(140));
        day.members("the opening report of a station that was offline all day", 2, &opening, &flagged(&[81]));
        day.identify_late("its voter", (2, 2, 0), 0, &flagged(&[81]));
        day.members("its closing report", 2, &closing_report(1), &flagged(&[81]));
        let act = legal_act("2", Issuer::Central, ActEffect::ConfirmAdmissions { admissions: 1 });
        day.organisations("the confirmation of that voter", &[1, 2], Scope::Unit(unit(2)), &act, &clean());
        day.seal_4("the Results seal", &[1, 2], Stage::Results, &clean());
        day.seal_4("the Archive seal", &[1, 2], Stage::Archive, &clean());
        day.identify_late("an identification after it", (1, 1, 0), 0, &refused(105));
        day.finish(&[])
    }

    fn identify_late(&mut self, what: &str, (station, home, number): (u32, u32, u32), online: u8, due: &Due) {
        let submission = self.world.identification_with(station, home, voter(home, number), online, Vec::new());
        self.expect(what, submission, due);
    }

    fn confirm_late(&mut self, what: &str, organisations: &[u32], admissions: u32, due: &Due) {
        let act = legal_act("1", Issuer::Central, ActEffect::ConfirmAdmissions { admissions });
        self.organisations(what, organisations, Scope::Unit(unit(1)), &act, due);
    }
}
