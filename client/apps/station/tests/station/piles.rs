//! Remote ballots are typed pile by pile.

use super::printed::closed_station;
use super::{FIGURES, PROTOCOL};
use tamga_author::counting::AuditCode;
use tamga_test_client::unit;

#[tokio::test]
async fn pile_is_typed_beside_the_names_and_is_never_taken_for_zero_when_blank() {
    let (_town, desk, browser, _folder) = closed_station().await;
    let page = browser.get(PROTOCOL).await;
    assert!(page.matches(r#"name="f2-"#).count() == 5 && page.contains(r#"<label for="f2-2">7. "#), "{page}");
    let own = FIGURES.replace("&f2-2=1", "");
    let type_pile = async |pile: &str| browser.post(PROTOCOL, &format!("step=type&by=chair{own}&{pile}")).await;
    let rejected = [("f2-0=&f2-1=", "pile-2-error"), ("f2-0=1&f2-2=x", r#"value="x" aria-invalid"#)];
    for (pile, error) in rejected {
        assert!(type_pile(pile).await.contains(error) && desk.day().count.is_none(), "{pile}");
    }
    for (pile, votes) in
        [("f2-0=&f2-2=1&f2-4=2", [0, 0, 1, 0, 2]), ("f2-0=0", [0; 5]), ("f2-0=12&f2-3=3&f2-4=2", [12, 0, 0, 3, 2])]
    {
        type_pile(pile).await;
        let typed = desk.day().count.unwrap().typed.remove(0).figures.into_iter();
        assert_eq!(typed.filter(|(field, _)| field.constituency == 2).map(|(_, one)| one).collect::<Vec<_>>(), votes);
        desk.type_again().unwrap();
    }
}

#[tokio::test]
async fn secret_sheet_has_the_votes_and_code_behind_the_signed_commitments() {
    const SHEET: &str = "/en/finish/audit-code";
    let (town, desk, browser, _folder) = closed_station().await;
    browser.protocol(FIGURES).await;
    let sheet = browser.get(SHEET).await;
    assert!(sheet.contains(r#"data-pile="2"><td class="n">2</td><td class="n">1</td><td><span>7. "#), "{sheet}");
    assert!(sheet.contains(": <strong>1</strong></span> </td>"), "{sheet}");
    let text = sheet.split(r#"class="secret">"#).nth(1).unwrap().split('<').next().unwrap();
    let code = AuditCode::from_text(text, &town.election, unit(1)).unwrap();
    let cells = desk.day().count.unwrap().protocol().unwrap().cells;
    assert_eq!(code.commit(2, &[0, 0, 1, 0, 0]).unwrap(), cells[0].commitment);

    let printout = browser.get("/en/protocol/print").await;
    assert!(printout.contains(SHEET) && !printout.contains(text) && !printout.contains("data-pile"));
}
