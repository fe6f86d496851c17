//! Ordered recounts and a mobile box. Station 1 has 20 voters in its room and one at home, and station 2 has 30.

use crate::kit::mobile_box::{BOX, box_members, opening_report};
use crate::kit::planned::transcribed;
use crate::prelude::*;
use tamga_ledger::kinds::ProtocolBasis;

const FIRST: [u64; 5] = [20, 0, 10, 0, 0];
const RECOUNTED: [u64; 5] = [10, 0, 20, 0, 0];

impl Day {
    /// Builds the ledger of recounts and a mobile box.
    pub fn recounts() -> Self {
        let plan = Plan4 { untidy: Untidiness::NONE, ..mobile_box::plan(6) };
        let mut day = Self::founded(plan.election());
        day.routine("both rooms open, and the box is declared unused", |world| {
            *world = World::open_4(&plan, &[1, 2]);
            assert!(world.by_members_of(BOX, &UnitSetup { setup: Setup::Unused.code() }).is_accepted());
            world.enrol_box();
        });
        open_box(&mut day);
        hide_box(&mut day);
        recount(&mut day);
        day.finish(&[])
    }

    /// Files a protocol for station 2 that replaces `earlier`, and returns its id.
    fn refile<B: Body>(&mut self, what: &str, earlier: RecordId, body: &B, due: &Due) -> RecordId {
        let name = |record: &mut Record| record.supersedes = Maybe(Some(earlier));
        self.altered(what, Scope::Unit(unit(2)), &members(2).each_ref(), body, name, due);
        self.last_id()
    }

    fn order_recount(&mut self, what: &str) -> RecordId {
        self.record_act(what, Scope::Station(2), ActEffect::Recount);
        self.last_id()
    }
}

fn open_box(day: &mut Day) {
    let place = Scope::Unit(BOX);
    day.record("new members open the unused box", place, &box_members().each_ref(), &opening_report(), &refused(141));
    let hidden = protocol_4(1, &[], &[(1, [9, 0, 0, 0, 0])]);
    day.record("they file a protocol for it", place, &box_members().each_ref(), &hidden, &refused(141));
    day.record("the station's majority opens it", place, &members(1).each_ref(), &opening_report(), &clean());
    day.routine("the voting, after which the room's scanner also reads the box's ballot", |world| {
        world.admit(1, 1, 0..20);
        world.admit(2, 2, 0..30);
        world.serve_one_voter_at_home();
        world.close_4(2, [30, 0]);
        world.close_with_box_scanned();
        assert!(world.seal_voting_4().is_accepted());
    });
}

fn hide_box(day: &mut Day) {
    let copy = |day: &mut Day, what: &str, counts: [u64; 5], due: Due| {
        let body = day.world.state.build_copy(1, Vec::new(), counts.to_vec(), None);
        day.organisations(what, &[3], Scope::Unit(unit(1)), &body, &due);
    };
    copy(day, "a copy before the room's protocol", mobile_box::ROOM, refused(171));
    day.members("the room's protocol", 1, &protocol_4(1, &mobile_box::ROOM, &[]), &flagged(&[17, 57]));
    copy(day, "a copy for the whole station, before the box's protocol", mobile_box::WHOLE_STATION, refused(171));
    let hidden = protocol_4(1, &[], &[(1, [0, 1, 0, 0, 0])]);
    day.record("the box's protocol", Scope::Unit(BOX), &members(1).each_ref(), &hidden, &clean());
    let opening = counted::opening(1, mobile_box::WHOLE_STATION, &[(1, 1)], Basis::Machine);
    day.members("the scanner's counts", 1, &opening, &refused(171));
    copy(day, "a copy of the room's protocol", mobile_box::ROOM, clean());
    copy(day, "a copy with nine more ballots", [21, 0, 8, 0, 0], refused(171));
    let differs = tamga_ledger::verdict::FlagCode::CopyDiffers.number();
    copy(day, "a copy with ten more ballots", [22, 0, 8, 0, 0], flagged(&[differs]));
}

fn recount(day: &mut Day) {
    let place = Scope::Unit(unit(2));
    let hand = Protocol { explanation: 1, ..protocol_4(2, &FIRST, &[]) };
    let again = Protocol { basis: ProtocolBasis::Recount.code(), explanation: 3, ..protocol_4(2, &RECOUNTED, &[]) };
    let under = |order| OrderedRecount::new(again.clone(), order);
    let order = day.order_recount("a recount order");
    day.members("a late first protocol", 2, &hand, &clean());
    let first = day.last_id();
    day.refile("a correction from election night", first, &hand, &refused(109));
    day.refile("a recount that names no order", first, &again, &refused(109));
    day.refile("one that names another record", first, &under(first), &refused(109));
    day.refile("a first count that names the order", first, &OrderedRecount::new(hand.clone(), order), &refused(107));
    let protocol = day.refile("the recount", first, &under(order), &clean());
    let confirmation = legal_act("1", Issuer::Central, ActEffect::Confirm { protocol });
    day.organisations("its confirmation", &[1, 2], place, &confirmation, &clean());
    day.refile("the members replace the confirmed recount", protocol, &under(order), &refused(109));

    let second = day.order_recount("a second order");
    day.refile("a recount under the first order", protocol, &under(order), &refused(109));
    let latest = day.refile("a recount under the second", protocol, &under(second), &clean());
    let later = LegalAct { effective_ms: 1, ..legal_act("1", Issuer::Central, ActEffect::Cancel { act: second }) };
    day.organisations("a cancellation with a time of its own", &[1], Scope::Election, &later, &refused(107));
    day.record_act("the second order is cancelled", Scope::Election, ActEffect::Cancel { act: second });
    day.refile("the confirmed recount is in force again", protocol, &under(order), &refused(109));
    day.routine("organisations correct it", |world| {
        assert!(world.file_protocol_by(unit(2), &[1, 2].map(record_key), &transcribed(again.clone())).is_accepted());
    });
    day.record_act("the first order is suspended", Scope::Election, ActEffect::Suspend { act: order });
    let corrected = day.refile("members correct a recount that was set aside", latest, &hand, &flagged(&[20]));

    day.seal_4("the Results seal", &[1, 2], Stage::Results, &clean());
    let act = day.order_recount("an order after that seal");
    day.refile("its recount", corrected, &under(act), &clean());
    day.record_act("its cancellation restores the first figures", Scope::Election, ActEffect::Cancel { act });
}
