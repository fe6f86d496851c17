//! The commission declares the loser elected, through a node of its own that does not turn the record away.

use super::{Computer, KEY, SAMPLE, correct_sample};
use crate::prelude::*;
use crc32c::crc32c;
use tamga_author::author::Draft;
use tamga_device::read_key;

/// Returns a segment of a node's outbox that holds one record.
fn encode_outbox_segment(submission: &[u8]) -> Vec<u8> {
    let salt = [7; 8];
    let header = [*b"TAMGAOB2", salt].concat();
    let length = u32::try_from(submission.len()).unwrap().to_be_bytes();
    let rest = [&SystemClock.now_ms().to_be_bytes()[..], &24_u32.to_be_bytes(), submission].concat();
    let checksum = crc32c(&[&salt[..], &length, &rest].concat()).to_be_bytes();
    [&header[..], &crc32c(&header).to_be_bytes(), &[0; 4], &length, &checksum, &rest].concat()
}

impl Computer {
    /// Drafts a declaration for candidate 1, who has won, and signs it for candidate 2.
    async fn sign_false_declaration(&self) -> Submission {
        self.write_pdf("act.pdf");
        let act = "--number 7 --date 2027-01-26 --issuer central --document act.pdf --out act.cbor --yes";
        self.run(0, &format!("record draft act elect 1 demo --constituency 1 {act}")).await;
        let mut draft = std::fs::read(self.reader.desk().join("act.cbor")).unwrap();
        let [honest, altered] = [1, 2].map(|position| codec::encode(&ActEffect::Elect { positions: vec![position] }));
        let start = draft.windows(honest.len()).position(|bytes| bytes == honest).unwrap();
        draft[start..start + honest.len()].copy_from_slice(&altered);
        let draft = Draft::from_parts(&draft, Vec::new()).unwrap();
        let share = draft.share_with(read_key(self.reader.desk().join(KEY)).unwrap().signer()).unwrap();
        draft.merge(&[share]).unwrap()
    }
}

#[tokio::test]
async fn false_declaration_stops_neither_an_inbox_nor_an_import() {
    let mut computer = Computer::new();
    computer.write("stations.csv", SAMPLE);
    computer.run(0, "protocols define stations.csv --rule majority --out demo").await;
    computer.serve("protocols rehearse demo stations.csv --restart-after 1").await;

    let segment = encode_outbox_segment(&computer.sign_false_declaration().await.to_bytes());
    let files = walk(&computer.reader.desk().join("demo/rehearsal/cec"));
    let outbox = files.iter().filter_map(|file| file.parent()).find(|folder| folder.ends_with("outbox")).unwrap();
    std::fs::write(outbox.join(format!("{:016}.outbox", 99)), segment).unwrap();
    computer.kill_node(&json!({ "organisation": "cec" }));
    until("the audit to find the declaration", async || {
        let (code, audit) = computer.command("audit demo").run().await.code_and_json();
        if code == 1 && audit.to_string().contains("outcome-false") { Ok(()) } else { Err(audit) }
    })
    .await;

    let size = computer.read_size().await;
    computer.run(0, "inbox create inbox --election demo --url https://inbox.example").await;
    computer.run(0, "inbox connect inbox demo --key demo/rehearsal/observers/organisation/record.key").await;
    assert_eq!(computer.read_size().await, size + 1, "the inbox's key is registered");
    computer.run(0, "inbox file inbox").await;
    let report = computer.publish(0, &correct_sample(), "--count hand --reason arithmetic").await;
    assert_eq!(report["corrected"].as_array().unwrap().len(), 1, "{report}");
    computer.run(1, "audit demo").await;
}
