//! A reader checks a downloaded receipt and an original scan, and a clerk files a signed act.

use crate::prelude::*;
use std::fs;
use tamga_ledger::summary::paper_code;

/// Returns a black and white TIFF scan of one row.
fn tiff(pixels: u8) -> Vec<u8> {
    let tags = [(256_u16, 8_u32), (257, 1), (259, 1), (262, 0), (273, 8), (278, 1), (279, 1)];
    let entries = tags.map(|(tag, value)| [&tag.to_le_bytes()[..], b"\x04\0\x01\0\0\0", &value.to_le_bytes()].concat());
    [&b"II*\0\x0a\0\0\0"[..], &[pixels, 0, 7, 0], &entries.concat(), &[0; 4]].concat()
}

/// Returns a signed PDF file that has an attachment. The replacement keeps the file's offsets.
fn signed_pdf_with_attachment() -> String {
    tamga_pictures::samples::pdf("act").replace("/MediaBox[0 0 595 842]", "/ByteRange[0 1 2]/AF 1")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn code_on_a_paper_protocol_leads_to_a_receipt_that_verifies_offline() {
    let rehearsal = Rehearsal::open(Plan::whole_day(3)).await;
    let leaf = day::pass(&rehearsal).await.hand_protocols[0];
    rehearsal.agreed(rehearsal.ids()).await;
    let node = rehearsal.public(1);
    let entry = found(node, &format!("/api/v1/entries/{leaf}")).await.json();
    let id: RecordId = entry["record_id"].as_str().unwrap().parse().unwrap();
    let by_code = until("the node to list the protocol", async || {
        let answer = get(node, &format!("/api/v1/receipts/{}?format=bundle", paper_code(&id).to_lowercase())).await;
        answer.ok().filter(|answer| answer.status == 200).ok_or("no receipt")
    })
    .await;
    assert_eq!(get(node, "/api/v1/receipts/00000-00000").await.unwrap().status, 404);
    let page = found(node, &format!("/en/records/{leaf}")).await.text().to_owned();
    let link = page.split('"').find(|text| text.starts_with("/api/v1/receipts/")).unwrap();
    let from_page = found(node, link).await;

    let desk = Desk::new(&rehearsal);
    let file = desk.path("receipt");
    let verify = ["verify", &file, "--genesis", &desk.genesis];
    for receipt in [by_code, from_page] {
        fs::write(&file, &receipt.body).unwrap();
        assert_eq!(desk.tamga(&verify).await.ended_with(0).json()["record"], entry["record_id"]);
    }
    fs::write(&file, &found(node, &format!("/api/v1/receipts/{leaf}")).await.body).unwrap();
    assert!(desk.tamga(&verify).await.ended_with(2).out.contains("--ledger"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn signature_is_only_broken_with_consent_and_converted_originals_are_never_refuted() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(4)).await;
    let desk = Desk::new(&rehearsal);
    let [original, draft] = ["original", "draft.cbor"].map(|name| desk.path(name));
    let key = desk.path("organisations/org-1/record.key");
    let ledger = [&desk.url, "--genesis", &desk.genesis];
    let draft_act = async |station: &str, more: &[&str]| {
        let act = ["--by", "org-1", "--number", station, "--date", "2025-12-05", "--issuer", "central"];
        let files = ["--station", station, "--document", &original, "--out", &draft];
        desk.tamga(&[&["record", "draft", "act", "annul"], &ledger[..], &act, &files, more].concat()).await
    };
    let submit = [&["record", "submit", &draft], &ledger[..], &["--yes", "--key", &key]].concat();
    let verify = ["verify", &original, "--ledger", &desk.url, "--genesis", &desk.genesis];

    fs::write(&original, signed_pdf_with_attachment()).unwrap();
    assert!(draft_act("1", &[]).await.ended_with(2).out.contains("electronic signature"));
    assert!(!fs::exists(&draft).unwrap());
    draft_act("1", &["--yes"]).await.ended_with(0);
    desk.tamga(&submit).await.ended_with(0);
    desk.tamga(&verify).await.ended_with(0);

    fs::write(&original, tiff(0b1010_0000)).unwrap();
    draft_act("2", &[]).await.ended_with(0);
    desk.tamga(&submit).await.ended_with(0);
    desk.tamga(&verify).await.ended_with(0);
    // Another encoder could have made the published page from this file.
    fs::write(&original, tiff(0b0101_0000)).unwrap();
    assert_eq!(desk.tamga(&verify).await.ended_with(2).json()["outcome"], "unchecked");
    fs::write(&original, tamga_pictures::samples::pdf("another act")).unwrap();
    assert_eq!(desk.tamga(&verify).await.ended_with(2).json()["outcome"], "not-recorded");
}
