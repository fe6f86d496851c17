//! An election, from its founding to opened totals, with the commands of the manual.
//!
//! The commission's holder is absent on election night, and one station sends another holder an invalid share. A
//! quorum of the other organisations closes a unit, and seals all later stages, without the commission.

use crate::prelude::*;
use tamga_author::author::{DraftSet, RecordBuilder};
use tamga_author::counting::{ShareRecipients, UnitSeed, hide_cells};
use tamga_ledger::hidden::{CellOpening, forge};
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_platform::calendar::BISHKEK_OFFSET_MS;
use tamga_verify::source::DirectorySource;
use tamga_verify::verify::{VerifiedSource, audit};

const HOLDERS: &str = "docs/guides/holders.md";
const DAY: &str = "docs/guides/election-day.md";
const ORGANISATIONS: [&str; 3] = ["cec", "university", "observers"];
const MINUTE_MS: u64 = 60_000;
pub(crate) const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
/// How long the polls stay open, in addition to the rest of the current minute.
const VOTING_MS: u64 = 2 * MINUTE_MS;

async fn sleep_until(time_ms: u64) {
    tokio::time::sleep(Duration::from_millis(time_ms.saturating_sub(SystemClock.now_ms()))).await;
}

/// Adds a fourth organisation to the rehearsal, because a quorum of three organisations always includes the commission.
/// Its node never runs.
async fn add_court(reader: &mut Reader) {
    reader
        .run(
            0,
            "tamga-node init court --node 4 --organisation court --address 127.0.0.1:7004 --plaintext \
         --organisation-keys court/organisation && cp court/court.card.json founding/",
        )
        .await;
    for name in ORGANISATIONS {
        let path = reader.desk().join(name).join("node.toml");
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, text + "\n[[peers]]\nid = 4\naddress = \"127.0.0.1:7004\"\n").unwrap();
    }
}

/// Lets a quorum act for the commission one second after the polls close, and adds a mobile box and a fifth station. A
/// total needs three stations whose counts are unknown, and the story discloses those of stations 1 and 2.
fn adjust_definition(reader: &Reader) {
    let path = reader.desk().join("founding/election/election.toml");
    let text = std::fs::read_to_string(&path).unwrap();
    let text = text.replace("closing_grace = \"2 hours\"", "closing_grace = \"1 second\"");
    let text = text.replace("cell_papers_min = 10", "cell_papers_min = 2");
    let text = text.replace("territory = 4\n", "territory = 4\nmobile_units = 1\n");
    let text = text + "\n[[stations]]\nnumber = 5\nkind = \"abroad\"\nterritory = 3\ntitle = \"Сеул\"\n";
    std::fs::write(&path, text.replace("result = \"20 days\"", "result = \"none\"")).unwrap();
}

/// Founds the rehearsal as docs/guides/founding.md says, but with four organisations, and pins it.
async fn found(reader: &mut Reader, closes_ms: u64) -> ElectionId {
    let minutes = (closes_ms + BISHKEK_OFFSET_MS) % DAY_MS / MINUTE_MS;
    let election = format!("example-small-v6 --closes {:02}:{:02}", minutes / 60, minutes % 60);
    reader.use_free_ports("127.0.0.1:", &["7001", "7002", "7003", "8001", "8002", "8003", "9001", "9002", "9003"]);
    reader.use_free_ports("127.0.0.1:", &["7004"]);
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    reader.set("XDG_CACHE_HOME", reader.desk().join("cache").to_str().unwrap());
    let mut id = String::new();
    for mut step in reader.steps("docs/guides/founding.md", "A rehearsal on one machine") {
        step.command = step.command.replace("example-small-v6", &election);
        if step.command.starts_with("tamga ceremony sign") {
            step.command.push_str(" court/organisation/record.key");
        }
        let printed = reader.follow_step(&step).await.out;
        if step.command.starts_with("tamga-node init") {
            add_court(reader).await;
            ORGANISATIONS.iter().for_each(|name| reader.substitute_in_file(&format!("{name}/node.toml")));
        } else if step.command.starts_with("tamga election copy") {
            adjust_definition(reader);
        } else if step.command.starts_with("tamga ceremony draft") {
            let line = printed.lines().map(str::trim).find(|line| line.len() == 79 && line.split(' ').count() == 16);
            id = line.unwrap_or_else(|| panic!("{printed}")).replace(' ', "");
            reader.substitute("DIGEST", &id);
        } else if step.command.starts_with("tamga election submit") {
            break;
        }
    }
    reader
        .run(0, "tamga trust add kg-2025 DIGEST http://127.0.0.1:8001 http://127.0.0.1:8002 http://127.0.0.1:8003")
        .await;
    for (name, folder) in ["commission", "university", "observers"].into_iter().zip(ORGANISATIONS) {
        reader.substitute(&format!("{name}/record.key"), &format!("{folder}/organisation/record.key"));
    }
    reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    id.parse().unwrap()
}

/// Registers all keys and submits the roll. Station 3 gets its keys from its territorial commission.
async fn enrol(reader: &mut Reader) {
    reader.follow(DAY, "Keys need a second organisation").await;
    reader.run(0, "tamga key new --clear --class registry --out registry").await;
    let alone = reader.run(2, "tamga record draft keys kg-2025 registry.request --out keys.cbor").await;
    assert!(alone.err.contains("a second organisation must sign"), "{alone:?}");
    for command in [
        "tamga record draft keys kg-2025 registry.request --by cec --by observers --out keys.cbor \
         --submit-with commission/record.key observers/record.key",
        "tamga key new --clear --class member --station 3 --out chair3 secretary3",
        "tamga record draft keys kg-2025 chair3.request secretary3.request --by district --by university \
         --out keys.cbor --submit-with district/record.key university/record.key",
        "tamga key new --clear --class member --station 4 --out chair4 secretary4",
        "tamga key new --clear --class member --station 5 --out chair5 secretary5",
        "tamga record draft keys kg-2025 {chair,secretary}{4,5}.request --by cec --by university --out keys.cbor \
         --submit-with commission/record.key university/record.key",
        "tamga record draft setup no-scanner kg-2025 --station 3 --unit 1 --by district --out setup.cbor \
         --submit-with district/record.key",
        "printf 'pin,station\\n10101199000001,1\\n10303199000003,2\\n20404199000004,3\\n' > voters.csv",
        "tamga roll import voters.csv --definition founding/election --new-keys --registry-key registry.hex \
         --commission-key commission.hex --out roll.tamga",
        "tamga roll submit roll.tamga kg-2025 --key registry/record.key --records roll.records",
    ] {
        reader.run(0, command).await;
    }
    reader.follow(DAY, "Units without a scanner").await;
}

/// Names and tests the holders, which the Roll seal waits for.
async fn appoint_holders(reader: &mut Reader) {
    const SEAL: &str = "tamga record draft seal roll kg-2025 --yes --out roll.cbor --submit-with commission/record.key";
    assert!(reader.run(2, SEAL).await.err.contains("the Roll seal needs holders"));
    reader.follow(HOLDERS, "Each holder creates keys").await;
    reader.follow(HOLDERS, "The organisations name the holders").await;
    assert!(reader.run(2, SEAL).await.err.contains("must first run tamga holders test"));
    reader.follow(HOLDERS, "The key test").await;
    reader.run(0, SEAL).await;
}

/// Runs `tamga record draft WHAT` for a unit, signed and submitted by the members of its station.
async fn by_members(reader: &mut Reader, (station, unit): (u32, u32), what: &str) -> ProgramOutput {
    let [chair, secretary] =
        ["chair", "secretary"].map(|role| if station == 1 { role.to_owned() } else { format!("{role}{station}") });
    let signers = format!("--by {chair} --by {secretary} --submit-with {chair}/record.key {secretary}/record.key");
    reader
        .run(
            0,
            &format!("tamga record draft {what} kg-2025 --station {station} --unit {unit} --out unit.cbor {signers}"),
        )
        .await
}

/// Runs `tamga record draft WHAT`, signed and submitted by the three organisations other than the commission.
async fn by_quorum(reader: &mut Reader, code: i32, what: &str) -> ProgramOutput {
    let signers = "--by university --by observers --by court \
                   --submit-with university/record.key observers/record.key court/organisation/record.key";
    reader.run(code, &format!("tamga record draft {what} kg-2025 --out quorum.cbor {signers}")).await
}

/// Has the quorum record something in place of the commission, and checks that the ledger flags it.
async fn replace_commission(reader: &mut Reader, what: &str) {
    let recorded = by_quorum(reader, 0, what).await;
    assert!(recorded.out.contains("without-commission"), "{recorded:?}");
}

/// Writes the drafts that dishonest software at station 1 would: a valid proof with an invalid share for holder 2.
async fn write_dishonest_proof(reader: &mut Reader, election: ElectionId) -> String {
    reader.run(0, "tamga download kg-2025 copy").await;
    let source = DirectorySource::new(Arc::new(OsDisk), &reader.desk().join("copy"));
    let state = audit(&VerifiedSource::open(&source, &election).unwrap(), |_, _| {}).unwrap().state;
    let unit = UnitId { station: 1, unit: 1 };
    let seed = std::fs::read_to_string(reader.desk().join("unit.seed")).unwrap();
    let seed = UnitSeed::new(hex::decode(seed.trim()).unwrap().try_into().unwrap());
    let counts = [(2, vec![1, 1, 0, 0])].into();
    let (_, openings) = hide_cells(&seed, &election, unit, state.definition(), &counts, Some(1)).unwrap();
    let cells = [CellOpening::new(2, &openings[0].counts, &openings[0].blinding)];
    let proven = forge::prove_with_bad_share(&state.holder_set().unwrap(), unit, &cells, &[1; 32], 2).unwrap();

    let members = &state.unit(unit).unwrap().protocol(Basis::Hand).unwrap().signers;
    let signers: Vec<PublicKey> = members.iter().map(|member| state.key(member).unwrap().key).collect();
    let record_builder = RecordBuilder::new(election, Arc::new(OsEntropy));
    record_builder.resume(members[0], 50);
    let draft =
        record_builder.draft_proven(&signers, unit, &ShareRecipients::from_state(&state).unwrap(), proven).unwrap();
    let id = draft.id().to_string();
    std::fs::write(reader.desk().join("dishonest.cbor"), DraftSet::new(vec![draft]).unwrap().to_bytes()).unwrap();
    id
}

/// Closes the stations, and records their protocols: station 1 from the page, 2 transcribed, the rest in one command.
async fn count(reader: &mut Reader, closes_ms: u64) {
    for station in [1, 3] {
        by_members(reader, (station, 1), "open --list-total 1").await;
    }
    by_members(reader, (1, 1), "close --list-total 1").await;
    by_members(reader, (3, 2), "setup unused").await;
    let mut steps = reader.steps(DAY, "A protocol and its proofs");
    let submit = steps.pop().unwrap();
    for step in &steps {
        reader.follow_step(step).await;
    }
    // A slow machine may have used up the voting hours by now.
    if SystemClock.now_ms() + 25_000 < closes_ms {
        let held = reader.follow_step(&Step { code: 2, ..submit.clone() }).await.out;
        assert!(held.contains("protocol: not sent yet") && held.contains("notice, entry"), "{held}");
        let early = by_quorum(reader, 2, "seal voting --yes").await;
        assert!(early.err.contains("seal without the commission"), "{early:?}");
    }
    let early = reader.run(2, "tamga holders release kg-2025 --folder bekova").await;
    assert!(early.out.contains("voting is not sealed yet"), "{early:?}");

    sleep_until(closes_ms + 2_000).await;
    replace_commission(reader, "close-unit --reason connection --station 3 --unit 1").await;
    replace_commission(reader, "seal voting --yes").await;
    for _ in 0..2 {
        assert!(reader.follow_step(&submit).await.out.contains("proof, entry"), "a second run changes nothing");
    }
    for station in [4, 5] {
        by_members(reader, (station, 1), "protocol --lines 0,0,1,0,1,0,0,1,0,0 --remote 2=0,1,0,0").await;
    }
    let unconfirmed = reader.run(2, "tamga holders release kg-2025 --folder bekova").await;
    assert!(unconfirmed.err.contains("protocol missing or blocked: 3/1"), "{unconfirmed:?}");
    by_members(reader, (3, 1), "protocol --lines 1,2,2,2,2,0,2,2,0,2 --counts 0,2,0,0,0 --remote 2=1,0,0,1").await;

    let table =
        "Station,L1,L2,L3,L4,L5,L6,L7,L8,L9,L10,Candidate 1,Candidate 2,Against all\n2,1,1,0,1,0,0,1,0,0,1,1,0,0\n";
    std::fs::write(reader.desk().join("protocols.csv"), table).unwrap();
    reader.run(0, "mkdir scans && echo scan > scans/2-1.pdf && echo act > act.pdf").await;
    reader.follow(DAY, "Transcribed protocols").await;
}

/// Has the cheated holder complain while it tries to open the totals.
async fn complain(reader: &mut Reader, record: &str) {
    const RELEASE: &str = "tamga holders release kg-2025 --folder bekova --timeout 0";
    let unconfirmed = reader.run(2, RELEASE).await;
    assert!(unconfirmed.out.contains("no valid share from these units: 1/1"), "{unconfirmed:?}");
    let confirmed = reader.run(2, &format!("{RELEASE} --yes")).await;
    assert!(confirmed.err.contains(record) && !confirmed.out.contains("INVALID"), "{confirmed:?}");

    reader.substitute("RECORD", record);
    let by_hand = reader.steps(HOLDERS, "An invalid share").pop().unwrap();
    let repeated = reader.follow_step(&Step { code: 2, ..by_hand }).await;
    assert!(repeated.err.contains("complaint-exists"), "{repeated:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: waits minutes for the polls to close"]
async fn two_of_three_holders_open_the_totals_as_the_manual_says() {
    let mut reader = Reader::new();
    let reader = &mut reader;
    let closes_ms = choose_closing_ms(VOTING_MS).await;
    let election = found(reader, closes_ms).await;
    enrol(reader).await;
    appoint_holders(reader).await;
    count(reader, closes_ms).await;

    let dishonest = write_dishonest_proof(reader, election).await;
    reader.run(0, "tamga record submit dishonest.cbor kg-2025 --key chair/record.key --key secretary/record.key").await;
    let fault = reader.run(1, "tamga holders verify kg-2025 --folder bekova").await.out;
    assert!(fault.contains(&format!("Unit 1/1 sent an INVALID share in record {dishonest}")), "{fault}");
    complain(reader, &dishonest).await;
    assert!(reader.run(0, "tamga unit kg-2025 --station 1 --unit 1").await.out.contains("needs a new proof"));
    reader.follow(DAY, "A new proof").await;
    reader.follow(HOLDERS, "Each holder checks its shares").await;

    let alone = reader.run(2, "tamga holders release kg-2025 --folder samatov --timeout 0").await;
    assert!(alone.out.contains("waiting for the other holders"), "{alone:?}");
    let mut steps = reader.steps(HOLDERS, "The holders open the totals");
    steps[0].command = format!("{} & {} && wait $!", steps[0].command.replace("bekova", "samatov"), steps[0].command);
    for step in &steps {
        reader.follow_step(step).await;
    }
    let status = reader.run(0, "tamga holders status kg-2025 --json").await.json();
    assert_eq!(status["totals"][0]["counts"], serde_json::json!([3, 3, 0, 1]), "{status:#}");

    reader.follow(DAY, "Raising a capacity").await;
    let confirmed = reader.follow(DAY, "Confirming a protocol").await.remove(0).out;
    assert!(confirmed.contains("the signed voter list") && confirmed.contains("\n  | "), "{confirmed}");
    let tables = reader.follow(DAY, "Territorial tables").await.pop().unwrap().out;
    assert!(tables.contains("territory 4, constituency 1") && !tables.contains("DOES NOT MATCH"), "{tables}");
    let too_early = reader.run(2, "tamga holders destroy kg-2025 --folder bekova --yes").await;
    assert!(too_early.err.contains("Archive seal"), "{too_early:?}");
    replace_commission(reader, "seal results --yes").await;
    // The Archive seal needs an outcome in each contest, and no admissions corroborate this story's protocols.
    for number in [1, 2] {
        let act = format!("--number 15/{number} --date 2025-12-05 --issuer central --document act.pdf --yes");
        by_quorum(reader, 0, &format!("act annul --constituency {number} {act}")).await;
    }
    replace_commission(reader, "seal archive --yes").await;
    let by_commission = reader.steps(DAY, "The last two seals").pop().unwrap();
    let too_late = reader.follow_step(&Step { code: 2, ..by_commission }).await;
    assert!(too_late.err.contains("the Archive seal is already recorded"), "{too_late:?}");
    reader.follow(HOLDERS, "After the election").await;
    assert!(!reader.desk().join("bekova/share.key").exists());
    reader.run(0, "tamga audit kg-2025").await;
    reader.stop_nodes().await;
}

/// Returns the first whole minute after `voting_ms` from now. Waits for midnight first if the polls would cross it.
pub(crate) async fn choose_closing_ms(voting_ms: u64) -> u64 {
    let left_ms = DAY_MS - (SystemClock.now_ms() + BISHKEK_OFFSET_MS) % DAY_MS;
    if left_ms < voting_ms + 2 * MINUTE_MS {
        tokio::time::sleep(Duration::from_millis(left_ms)).await;
    }
    (SystemClock.now_ms() + voting_ms).next_multiple_of(MINUTE_MS)
}
