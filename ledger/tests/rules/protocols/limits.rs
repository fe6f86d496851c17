//! Limits on hand protocols and their cells, and the rank of a recount.

use crate::prelude::*;

fn hand() -> Protocol {
    protocol_4(1, &[6, 4, 0, 0, 0], &[(2, [0; 5])])
}

fn recount() -> Protocol {
    Protocol { basis: ProtocolBasis::Recount.code(), ..protocol_4(1, &[4, 6, 0, 0, 0], &[(2, [0; 5])]) }
}

fn order_recount(world: &mut World, issuer: Issuer) {
    let order = legal_act("1", issuer, ActEffect::Recount);
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &order), clean());
}

#[test]
fn a_recount_loses_its_rank_when_its_order_is_cancelled() {
    let mut world = closed_world(4);
    assert_eq!(world.file_protocol(1, &hand()), clean());
    order_recount(&mut world, Issuer::Court);
    let cancel = legal_act("2", Issuer::Supreme, ActEffect::Cancel { act: last_id(&world) });
    assert!(world.state.awaits_recount(unit(1), &world.state.legal()));
    assert!(world.file_protocol(1, &recount()).is_accepted());
    assert!(!world.state.awaits_recount(unit(1), &world.state.legal()));
    assert_eq!(world.file_protocol(1, &hand()), refused(Refusal::SupersedesInvalid));

    assert_eq!(world.by_organisations(&[1], Scope::Election, &cancel), clean());
    assert!(world.file_protocol(1, &hand()).is_accepted());
    check_story(&world);
}

#[test]
fn each_recount_order_allows_one_more_protocol() {
    let mut world = closed_world(4);
    (0..HAND_PROTOCOLS_MAX).for_each(|_| assert!(world.file_protocol(1, &hand()).is_accepted()));
    assert_eq!(world.file_protocol(1, &hand()), refused(Refusal::TooManyProtocols));
    order_recount(&mut world, Issuer::Central);
    assert!(world.file_protocol(1, &recount()).is_accepted());
    assert_eq!(world.file_protocol(1, &recount()), refused(Refusal::TooManyProtocols));

    // Members who have used up the limit with a recount cannot keep out the transcription of its paper protocol.
    assert!(world.file_protocol_by(unit(1), &[1, 2].map(record_key), &transcribed(hand())).is_accepted());
    check_story(&world);
}

#[test]
fn a_cell_beyond_the_range_of_its_proof_is_rejected() {
    let mut world = closed_world(4);
    let body = protocol_4(1, &[6, 4, 0, 0, 0], &[(2, [65_536, 0, 0, 0, 0])]);
    assert_eq!(world.file_protocol(1, &body), refused(Refusal::ContentInvalid));
}

#[test]
fn the_commission_opens_no_total() {
    let mut world = closed_world(4);
    assert_eq!(world.file_protocol(1, &hand()), clean());
    let machine = opening(2, [0; 5], &[(1, 1)], Basis::Machine);
    let hand = opening(2, [0; 5], &[(1, 1)], Basis::Hand);
    for total in [machine, hand] {
        assert_eq!(world.by_organisations(&[1], Scope::Constituency(2), &total), refused(Refusal::ScopeInvalid));
    }
    check_story(&world);
}
