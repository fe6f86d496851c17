//! Mutates the files, messages and codes of enrolment, paper audits and quick counts. Their valid forms are signed or
//! have a checksum, so each test builds its own input instead of using the seeds in `tests/fuzz/seeds`.

use crate::fuzz::assert_survives_mutations;
use crate::prelude::*;
use ed25519_dalek::SigningKey;
use tamga_analysis::Sample;
use tamga_commission::service::MemberTable;
use tamga_enrolment::{
    EnrolmentCode, EnrolmentRequest, FormCode, RequestedMember, Role, Seat, SignedMessage, StationCall,
};
use tamga_labels::records::{Describer, TextOptions};
use tamga_station::StationCard;
use tamga_words::Language;

const ELECTION: ElectionId = ElectionId([3; 32]);
const UNIT: UnitId = UnitId { station: 14, unit: 1 };

fn key(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[number; 32])
}

fn enrolment_code() -> EnrolmentCode {
    EnrolmentCode::new([1; 8], UNIT.station, &Digest([2; 32]), &ELECTION)
}

fn enrolment_request() -> EnrolmentRequest {
    let seat = Seat { name: "Асанова Айгүл".to_owned(), role: Role::Chair };
    let members = vec![RequestedMember::new(seat, &key(2), &ELECTION, UNIT)];
    let card = StationCard::make(UNIT, &key(1), Digest([0; 32]));
    EnrolmentRequest::new(&ELECTION, &enrolment_code(), &key(1), card, members, 1)
}

fn any_record() -> Record {
    let builder = RecordBuilder::new(ELECTION, Arc::new(OsEntropy));
    builder.unit_closure(&key(1), UNIT, ClosureReason::Members).unwrap().signed.parse().unwrap()
}

#[test]
fn damaged_enrolment_messages_cause_no_panic() {
    let request = enrolment_request();
    // A computer can sign anything, so the request's own checks must cope without the signature's help.
    assert_survives_mutations(&serde_json::to_vec(&request).unwrap(), |bytes| {
        serde_json::from_slice::<EnrolmentRequest>(bytes).is_ok_and(|request| {
            let form_code = request.form_code(&ELECTION);
            assert_eq!(FormCode::parse(&form_code.to_string()), Some(form_code));
            request.is_valid(&ELECTION)
        })
    });
    let call = StationCall::Enrol(SignedMessage::new(&request, &ELECTION, &key(1)));
    assert_survives_mutations(&serde_json::to_vec(&call).unwrap(), |bytes| {
        let Ok(StationCall::Enrol(message)) = serde_json::from_slice(bytes) else { return false };
        message.verify(&ELECTION).inspect(|(_, read)| assert_eq!(*read, request)).is_ok()
    });
}

#[test]
fn mistyped_codes_cause_no_panic() {
    assert_survives_mutations(enrolment_code().to_string().as_bytes(), |bytes| {
        EnrolmentCode::parse(&String::from_utf8_lossy(bytes), UNIT.station).is_some()
    });
    assert_survives_mutations(enrolment_request().form_code(&ELECTION).to_string().as_bytes(), |bytes| {
        FormCode::parse(&String::from_utf8_lossy(bytes)).is_some()
    });
    let code = AuditCode::new(&UnitSeed::new([5; 32]), &ELECTION, UNIT);
    assert_survives_mutations(code.to_text().as_bytes(), |bytes| {
        AuditCode::from_text(&String::from_utf8_lossy(bytes), &ELECTION, UNIT).is_some()
    });
}

#[test]
fn damaged_member_tables_samples_and_draft_sets_cause_no_panic() {
    let table = "УИК;ФИО;Должность;Телефон\n14;Асанова Айгүл;председатель;0555 123456\n;Беков Нурлан;член;\n";
    assert_survives_mutations(table.as_bytes(), |bytes| MemberTable::read(bytes).is_ok());

    let sample = Sample::draw((1..=9).map(|station| station.to_string()).collect(), 3, &OsEntropy).unwrap();
    assert_survives_mutations(sample.as_bytes(), |bytes| Sample::from_bytes(bytes.to_vec(), None).is_ok());

    let set = DraftSet::new(vec![Draft::from_bytes(&any_record().to_bytes()).unwrap(); 2]).unwrap();
    assert_survives_mutations(&set.to_bytes(), |bytes| matches!(DraftSet::from_bytes(bytes), Some(Ok(_))));
}

/// Signers read drafts that no node has validated.
#[test]
fn describing_a_damaged_body_causes_no_panic() {
    let mut described = 0;
    for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fuzz/seeds/body")).unwrap() {
        let seed = std::fs::read(file.unwrap().path()).unwrap();
        let template = Record { kind: seed[0].into(), ..any_record() };
        let describe = |body: &[u8]| {
            let record = Record { body: body.to_vec(), ..template.clone() };
            Describer::without_definition(TextOptions::new(Language::En))
                .describe(&record)
                .is_ok_and(|one| !one.is_partial)
        };
        if describe(&seed[1..]) {
            assert_survives_mutations(&seed[1..], describe);
            described += 1;
        }
    }
    assert!(described >= 15, "only {described} kinds were described");
}
