//! The description of an act for its signer, when ballot numbers differ from positions.

use super::{Computer, KEY};
use crate::prelude::*;

#[tokio::test]
async fn signer_is_told_the_name_of_the_candidate_whom_an_act_removes() {
    let mut computer = Computer::new();
    computer.write("candidates.csv", "Number,Name,Sex\n2,Misalova,f\n3,Ulguev,m\n5,Primerov,m\n");
    let table = "Station,Voters,Took part,Invalid,Misalova,Ulguev,Primerov\n1,1183,645,4,408,182,51\n";
    computer.start_rehearsal(table, "--rule majority --candidates candidates.csv").await;
    computer.write_pdf("act.pdf");
    let act = "--constituency 1 --number 7 --date 2027-01-26 --issuer central --document act.pdf --out act.cbor --yes";
    computer.run(0, &format!("record draft act strike 3 demo {act}")).await;
    let read = async |line: &str| {
        Program::new(tamga()).at_home(computer.reader.desk()).line(line).run().await.ended_with(0).text()
    };

    let signed = read(&format!("record sign act.cbor --ledger demo --key {KEY}")).await;
    assert!(signed.contains("do not count (Ulguev)") && signed.contains("position 2 = № 3, Ulguev"), "{signed}");
    let offline = read("record show act.cbor").await;
    assert!(offline.contains("(position 2)") && offline.contains("may differ from the number printed"), "{offline}");
}
