//! English phrases that pages share or select between. All other phrases are written where a page uses them, and the
//! translations are in `ledger/words/po`. Use plain words that tell readers what they need, not what the software does.

use tamga_ledger::balance::BalanceCheck;
use tamga_ledger::kinds::{CaseState, CustodyEvent, EquipmentKind, Issuer, Phase, ProtocolBasis, RecordKind, Stage};
use tamga_ledger::state::CustodyStatus;

use super::lang::Phrase;

/// Defines phrase constants. If an English text has several meanings, the string before the arrow gives its context.
macro_rules! words {
    ($($name:ident: $($text:literal)=>+;)*) => {
        $(pub(super) const $name: Phrase = Phrase::new(&[$($text),+]);)*
    };
}

/// Defines functions that return the display name of each variant of an enum.
macro_rules! named {
    ($($function:ident($type:ident) { $($variant:ident: $($text:literal)=>+;)* })*) => {
        $(pub(super) const fn $function(one: $type) -> Phrase {
            match one {
                $($type::$variant => const { Phrase::new(&[$($text),+]) },)*
            }
        })*
    };
}

/// Defines functions that return a shared label as a phrase.
macro_rules! shared {
    ($($function:ident($type:ident) = $label:ident;)*) => {
        $(pub(super) fn $function(one: $type) -> Phrase {
            Phrase::from_fn(|language| tamga_labels::$label(one, language))
        })*
    };
}

/// Defines the translated messages for the browser's verification script. The script looks up each message by name.
macro_rules! script {
    ($($name:ident: $($text:literal)=>+;)*) => {
        pub(super) const SCRIPT: &[(&str, Phrase)] = &[$((stringify!($name), Phrase::new(&[$($text),+]))),*];
    };
}

words! {
    // The frame.
    SECTIONS: "Sections";
    RESULTS: "Results";
    MY_STATION: "My station";
    CONSTITUENCIES: "Constituencies";
    STATIONS: "Polling stations";
    TERRITORIES: "Territories";
    TOTALS: "How hidden ballots are counted";
    IRREGULARITIES: "Irregularities";
    ACTS: "Decisions";
    VERIFY: "Verify";
    HOW: "How to check this yourself";
    API: "For developers (API)";
    NOT_FOUND: "Page not found";
    NOT_FOUND_TEXT: "The address is wrong, or this record has not been published yet.";
    NOTHING_YET: "Nothing has been published yet";
    NOTHING_YET_TEXT: "The organisations have not signed anything yet. Please check again soon.";
    NOT_READ: "This server is still reading its ledger";
    NOT_READ_TEXT: "The server has only just started and cannot tell yet whether the ledger has what you asked for. Reload the \
         page in a minute, or try another server.";
    NODE_TROUBLE: "This server cannot read its ledger now";
    NODE_TROUBLE_TEXT: "All servers hold the same ledger, so try another one.";
    MORE: "More pages";
    UPDATED: "Updated";
    CHANGES: "What has changed";
    TABLES: "Tables and charts";
    ONLY_TABLES: "Tables";
    FEED: "News feed (Atom)";
    NOT_KEPT: "No snapshot for this time";
    NOT_KEPT_TEXT: "Snapshots of the pages are saved every hour on the hour, and before and after each decision. Another server \
         or a mirror may have this one.";
    AS_JSON: "The same data as JSON";

    // The checkpoint.
    ENTRIES: "number" => "Entries";
    LAST_ENTRY: "Last entry";
    SIGNED_BY: "Signed by organisations";
    ROOT: "SHA-256 root";

    // Turnout.
    TURNOUT: "Turnout";
    TURNOUT_CHART: "Turnout at the official reporting times";
    HOUR: "Hour";
    SO_FAR: "now";
    IN_ALL: "total";
    IDENTIFIED: "Identified";
    ON_ROLL: "Voters on the roll";
    ELECTORATE: "Registered voters";
    SHORT_CODE: "Code";
    TOOK_PART: "Voters who took part";
    SHARE_OF_ELECTORATE: "Share of the registered voters";
    REMOTELY: "remotely";
    SHARE_OF_ROLL: "Share of the voters on the roll";
    SHARE_OF_VALID: "Share of the valid votes";
    SHARE_OF_VOTERS: "Share of all ballots (decides the majority)";
    TURNOUT_NOTE: "Turnout counts identified voters. Remote voters count towards the constituency of the station where they \
         voted.";

    // Coverage and results.
    MACHINE: "site" => "Machine";
    HAND: "By hand";
    RECOUNT: "Recount";
    TRANSCRIBED: "Typed in from paper";
    COUNTED_MACHINE: "counted by machine";
    COUNTED_HAND: "counted by hand";
    COUNTED_AGAIN: "recounted by hand";
    COUNTED_PAPER: "site" => "typed in from paper";
    DIFFERENCE: "Difference";
    CONSTITUENCY: "Constituency";
    // Generic words in the titles of constituencies, in lower case.
    TITLE_WORDS: "site" => "constituency electoral district no";
    CANDIDATE: "Candidate";
    VOTES: "Votes";
    AGAINST_ALL: "Against all";
    INVALID: "Invalid";
    ELECTED: "wins a seat";
    ANNULLED: "the vote is annulled";
    MAJORITY: "Won more than half of the votes of those who took part";
    NO_MAJORITY: "Nobody won more than half of the votes of those who took part";
    MARGIN: "Margin (votes)";
    YES: "yes";
    NO: "no";

    // Stations.
    STATION: "Polling station";
    PLACE: "Place";
    PART: "unit";
    FIND: "Find";
    STATUS: "Status";
    HOURS: "Opening hours";
    // Equipment in custody.
    EQUIPMENT: "Equipment";
    SERIAL: "Serial number";
    ITEM: "Kind of equipment";
    SEALED: "Sealed";
    READY: "Ready";
    NOT_READY: "Not ready:";
    NOT_NAMED: "Listed here in the inventory, but not reported by the station:";
    NAMED_ELSEWHERE: "Reported by the station, but listed in the inventory as elsewhere or not in use:";
    BALANCE: "Balance";
    IN_LEDGER: "According to the ledger";
    BY_REPORT: "According to the last report";
    WITHOUT_BALLOT: "Without a ballot";
    IDENTIFIED_LOCAL: "Identified, own constituency";
    IDENTIFIED_REMOTE: "Identified, other constituency";
    IDENTIFIED_HOME: "Identified, from this station's roll";
    IDENTIFIED_VISITORS: "Identified, from other stations";
    PRINTED_HOME: "Ballots printed, this station's voters";
    PRINTED_VISITORS: "Ballots printed, voters from other stations";
    REFUSED_IDENTIFICATIONS: "Identifications rejected";
    CONFLICTS: "Duplicate offline identifications";
    SLIPS: "Slips kept";
    SIGNATURES: "Signatures on the list";
    PRINTED_OWN: "Ballots printed, own constituency";
    PRINTED_OTHER: "Ballots printed, other constituencies";
    SPOILED: "Spoiled and replaced";
    PAPERS: "Ballots (in batches)";
    PROTOCOL: "Protocol";
    LINE: "Line";
    PAPER_CODE: "Code on the paper protocol";
    REASON: "Reason";
    SIGNED_BY_MEMBERS: "site" => "Signed by";
    DISSENTING: "Dissenting";
    ABSENT: "Absent";
    ASSENTS: "Confirmed the figures";
    COPIES_SAME: "Copy matches";
    COPIES_DIFFER: "Copy differs";
    COPIES_UNCOMPARED: "Copy not compared";
    COPIES_REFUSED: "Copy refused";
    NOT_POSTED: "Not posted";
    BLOCKED_HERE: "This protocol is not counted: a hard control relation does not hold.";
    RECORDS: "Records";
    NEXT: "Next";
    FIRST: "Back to the start";
    NONE: "None.";

    // Records.
    ENTRY: "Entry";
    TIME: "site" => "Time";
    KIND: "Kind";
    VERDICT: "site" => "Verdict";
    ACCEPTED: "site" => "accepted";
    FLAGGED: "site" => "accepted with flags";
    REFUSED: "site" => "rejected";
    SIGNERS: "Signing keys";
    RECORD_ID: "Record id";
    BEFORE: "Before";
    AFTER: "After";
    VERIFY_RECORD: "Verify this record in the browser";
    KIND_OTHER: "Another record";

    // Acts and cases.
    ACTS_LEGAL: "Legal acts";
    ACTS_SEALS: "Stage seals and decisions of the organisations";
    ACTS_CASES: "Complaints and incidents";
    ACTS_TABLES: "Summary tables";
    DECIDES: "Effect of the act";
    ABOUT: "site" => "Subject";
    ABOUT_ELECTION: "site" => "the election";
    IN_FORCE: "in force";
    NOT_IN_FORCE: "not in force";
    DEADLINE: "Deadline";
    NEWEST_STEP: "Latest step";
    HOLDS_NOT: "Mismatch";
    STATED: "In the table";
    DUE: "Sum of its sources";

    HEARD: "Last contact";

    // Verification.
    VERIFY_NOSCRIPT: "If no form appears here, this page's scripts are not running: they are disabled, they failed to load, or \
         the browser is too old. Reload the page, or try a newer browser or another device. The tamga program runs \
         the same checks without a browser.";
    VERIFY_NODE: "Server address";
    VERIFY_SAVE: "Save this verification page (works offline)";
    OWN: "My identification";
}

// The phrases about values that only the site has. The labels of values are in `tamga_labels`.
named! {
    stage(Stage) {
        Roll: "roll";
        Voting: "site" => "voting";
        Results: "results";
        Archive: "archive";
    }
    term(BalanceCheck) {
        Ballots: "Ballots issued (printed minus spoiled) must equal the number of voters who received a ballot";
        Slips: "Slips kept must match the number of voters identified";
        Papers: "Ballots scanned must not exceed the number of voters who received a ballot";
        IdentifiedLocal: "The number of voters identified must match the ledger";
        IdentifiedRemote: "The number of voters identified must match the ledger";
        Scanned: "Ballots scanned must match the batches";
        Fell: "Counters must not decrease";
    }
}

shared! {
    kind(RecordKind) = kind;
    phase(Phase) = phase;
    protocol(ProtocolBasis) = protocol;
    issuer(Issuer) = issuer;
    case_state(CaseState) = case_state;
    item(EquipmentKind) = equipment;
    stand(CustodyStatus) = custody_status;
    event(CustodyEvent) = custody_event;
}

script! {
    transcribed: "protocol typed in from paper";
    recount: "recount protocol";
    byHand: "hand protocol";
    byMachine: "machine protocol";
    stated: "The genesis digest comes from the file itself; compare it with the one published on paper: {0}";
    proves: "Proven: {0}, {1}, recorded on {2} (Bishkek). It is in the published ledger, and nobody has changed it since.";
    provesRefused: "Proven: {0}, {1}, recorded on {2} (Bishkek). It is in the published ledger, but was rejected and has no \
         effect.";
    assumed: "This holds only if the genesis digest below matches the one published on paper.";
    recordNamed: "record of kind {0}";
    working: "Checking…";
    verified: "Verified: no inconsistencies were found.";
    doubtful: "The records are genuine, but their figures need a second look.";
    secondLook: "This site has found a problem with the figures of {0}. The station's page explains it.";
    courtVerified: "Verified: these records are in the ledger. That does not show that their figures are right.";
    refuted: "FAILED: do not trust this data.";
    unchecked: "Not checked.";
    failed: "The check could not be finished: {0}";
    insecure: "This page came over an unencrypted connection, so someone on the network could have changed the check. \
         For an important check, use https.";
    scriptMissing: "This browser needs one more script, which could not be loaded. Try again: {0}";
    oldBrowser: "This browser cannot check signatures (Ed25519): use a newer one, or another device.";
    pinned: "The ledger belongs to the election whose id you entered: {0}";
    unpinned: "The genesis digest came from the server; compare it with the one published on paper: {0}";
    rehearsal: "This is a rehearsal, not a real election.";
    unofficial: "Unofficial count by observers. These are not the official results.";
    quorum: "This state of the ledger is signed by {0} of {1} organisations ({2}); it has {3} entries.";
    noQuorum: "Signatures are missing or invalid: {0}";
    included: "Entry {0} is among the ledger's {1} entries, checked with two independent kinds of checksum.";
    inclusion: "The record is not part of the published ledger ({0}).";
    tiles: "The server's files do not match what was signed ({0}).";
    firstTime: "This browser has not checked this election before. It has saved this state of the ledger.";
    extends: "The current ledger ({1}) extends the one seen earlier ({0}): nothing was changed.";
    older: "The server shows an older state: {0}; {1} was seen before.";
    twoHistories: "TWO DIFFERENT LEDGERS were shown ({0}). Save this evidence and tell observers.";
    record: "Entry {0}, record id {1}, time {2}, verdict: {3}.";
    accepted: "site" => "accepted";
    flagged: "site" => "accepted with flags";
    refusedRecord: "site" => "rejected";
    notChecked: "Not checked: the author's signature and the rules (tamga audit checks them), and what was on the paper.";
    offline: "No server was contacted, so the file was not compared with the current ledger.";
    notCovered: "There is no entry {0}. Entries in the ledger: {1}.";
    genesisNeeded: "The genesis record is needed: open its file, or enter a server address.";
    nodeNeeded: "Enter a server address.";
    receiptNeeded: "Open a receipt or a court bundle, or paste its text.";
    leafNeeded: "Enter an entry number.";
    badId: "A genesis digest has 64 characters: 0–9 and a–f.";
    otherElection: "This is the genesis record of another election: {0}";
    origin: "These signatures belong to another ledger: {0}";
    genesis: "The genesis record cannot be read.";
    policy: "The trust policy cannot be read.";
    note: "The signed text cannot be read.";
    receipt: "This is not a receipt or a court bundle, or it is damaged.";
    bytes: "The data has been damaged or altered.";
    twoNodes: "Enter the addresses of at least two servers.";
    nodeShows: "{0}: its ledger has {1} entries.";
    nodeBad: "{0}: {1}";
    nodeSilent: "{0} is not responding: {1}";
    agrees: "{0} ({1} entries) shows the same ledger as {2}.";
    behind: "{0} shows the same ledger as {2}, but is behind. Missing entries: {1}.";
    nodesDiffer: "{0} and {1} show DIFFERENT LEDGERS.";
    history: "The chain of the organisations' decisions is invalid ({0}).";
    sealed: "The list of all identifications was closed when voting ended (entry {0}).";
    admittedOnce: "There is an identification for this code. It is recorded once.";
    admittedAt: "Not checked: the server says that it is entry {0}.";
    notAdmitted: "Proven: nobody was identified with this code before the voting was sealed.";
    admitted: "The proof for the list is invalid.";
    notSealed: "Voting has not been sealed yet.";
    badTag: "The code has 64 characters: 0–9 and a–f.";
    tagStays: "The code did not leave this browser. If you open the record itself, the server will see which record you \
         asked for.";
    noLog: "The server's own signature is missing or invalid.";
    latest: "This is the server's current ledger.";
    badSignature: "A signature is invalid: {0}";
    court: "This is not a court bundle in a supported version, or it is damaged.";
    courtLinks: "The signed states in the bundle are not consistent with each other ({0}).";
    courtBody: "The bundle includes the confidential body of entry {0} without a court order.";
    courtPlace: "Record {0} does not belong in the bundle: it is not about the bundle’s subject, and nothing in the bundle \
         needs it.";
    courtSubject: "The bundle wrongly marks whether entry {0} is about its subject.";
    courtIncomplete: "The bundle has no records about its subject, or lacks some of the records that it lists.";
    courtStation: "The bundle is about station {0}.";
    courtConstituency: "The bundle is about constituency {0}.";
    courtElection: "The bundle is about the whole election.";
    courtRecords: "The bundle is about selected records ({0}).";
    courtIncluded: "All of the bundle's entries ({0}) are among the ledger's {1} entries, checked with two independent kinds \
         of checksum. Entries about its subject: {2}.";
    courtChain: "Signed states of the ledger in the bundle: {0}. Each extends the previous one.";
    courtEntry: "Entry {0}: {1}, {2}, time {3}, verdict: {4}, record id {5}.";
    courtAnnuls: "Act {0} of {1} annuls the vote: {2} (entry {3}). This file cannot show whether that act is still in force.";
    courtMore: "More records were checked in the same way but are not listed here: {0}.";
    courtSaid: "This text in the file is not signed: {0}";
    courtBodies: "The file includes confidential bodies of records ({0}), which were not checked here.";
    courtNotChecked: "Not checked: the authors' signatures (tamga verify checks them), the rules (tamga audit), and whether the ledger has more records on this subject.";
    atElection: "the whole election";
    atConstituency: "constituency {0}";
    atStation: "station {0}";
    atUnit: "station {0}, unit {1}";
    atHidden: "place not shown";
    tooLarge: "The file is larger than {0} MiB.";
}
