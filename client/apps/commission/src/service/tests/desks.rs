//! A polling room's desks enrol with one sheet, and a new computer replaces only its own desk's.

use super::*;
use tamga_ledger::definition::StationLimits;

/// Sends a request for a further desk, and returns its form code.
async fn enrol_desk(country: &Country, computer: &Computer, desk: u32) -> Result<String, EnrolmentError> {
    let card = StationCard::for_desk(computer.unit, desk, &computer.device, Digest([0; 32]));
    let request = EnrolmentRequest::new(&computer.election, &computer.code, &computer.device, card, Vec::new(), 1);
    country.connect(computer).enrol(computer.sign(&request)).await?;
    Ok(request.form_code(&computer.election).to_string())
}

#[tokio::test]
async fn each_desk_uses_the_code_once_and_is_replaced_independently() {
    let mut plan = Plan4::newest();
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 2, 0)];
    let mut country = Country::from_plan(plan).await;
    let first = country.computer(unit(1), 1).await;
    let second = country.computer(unit(1), 2).await;
    let third = country.computer(unit(1), 3).await;
    country.enrol(&first).await.unwrap();
    country.register(&first).await;
    country.connect(&second).hello(unit(1), &second.code).await.unwrap();
    assert_rejected(enrol_desk(&country, &third, 3).await, &Rejection::UnknownDesk);
    let approval = country.review(&enrol_desk(&country, &second, 2).await.unwrap()).await;
    assert!(approval.replacements.is_empty() && approval.registrations[0].grants.len() == 1, "{approval:?}");
    assert!(country.world.by_organisations(&[1, 2], Scope::Election, &approval.registrations[0]).is_accepted());
    country.publish();
    assert_rejected(enrol_desk(&country, &third, 2).await, &Rejection::CodeUsed);

    country.central().reissue(1).await.unwrap();
    let replaced = |approval: Approval| -> Vec<_> {
        approval.replacements.iter().flat_map(|(_, body)| &body.keys).map(|key| key.old).collect()
    };
    let [first_id, second_id] = [&first, &second].map(|one| tamga_ledger::sign::public_key(&one.device).id());
    let form = enrol_desk(&country, &country.computer(unit(1), 4).await, 2).await.unwrap();
    assert_eq!(replaced(country.review(&form).await), [second_id]);
    let spare = country.computer(unit(1), 5).await;
    country.enrol(&spare).await.unwrap();
    let old = replaced(country.review(&spare.form_code()).await);
    assert!(old.contains(&first_id) && !old.contains(&second_id));
}
