//! English phrases that pages share or select between. All other phrases are written where a page uses them, and the
//! translations are in `ledger/words/po`. Use plain words that tell readers what they need, not what the software does.

use tamga_ledger::balance::BalanceCheck;
use tamga_ledger::kinds::{CaseState, CustodyEvent, EquipmentKind, Issuer, Kind, Phase, Stage};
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

/// Defines the messages of the verification script, by the names that it uses.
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
    TOTALS: "Hidden ballots and their holders";
    IRREGULARITIES: "What is wrong";
    ACTS: "Decisions";
    VERIFY: "Verify";
    HOW: "How to check this yourself";
    API: "For programs (API)";
    NOT_FOUND: "There is no such page";
    NOT_FOUND_TEXT: "The address is wrong, or this record has not been published yet.";
    NOTHING_YET: "Nothing has been published yet";
    NOTHING_YET_TEXT: "The organisations have not signed anything yet. Open the page again soon.";
    NOT_READ: "This server is still reading its ledger";
    NOT_READ_TEXT: "It was started a short time ago, and does not know yet whether it has this. Open the page again in a minute, or open another server.";
    NODE_TROUBLE: "This server cannot read its ledger now";
    NODE_TROUBLE_TEXT: "Every other server holds the same ledger: open another one.";
    MORE: "More pages";
    UPDATED: "Figures of";
    CHANGES: "What has changed";
    TABLES: "Tables and charts";
    FEED: "News feed (Atom)";
    NOT_KEPT: "This moment is not kept here";
    NOT_KEPT_TEXT: "Pages are kept as of each full hour, and before and after each decision. Another server or a mirror may have this moment.";
    AS_JSON: "The same data for programs (JSON)";

    // The checkpoint.
    ENTRIES: "number" => "Entries";
    LAST_ENTRY: "Last entry";
    SIGNED_BY: "Signed by organisations";
    ROOT: "SHA-256 root";

    // Turnout.
    TURNOUT: "Turnout";
    TURNOUT_CHART: "Turnout by official hour";
    HOUR: "Hour";
    SO_FAR: "now";
    IN_ALL: "in all";
    IDENTIFIED: "Identified";
    ON_ROLL: "Voters on the roll";
    REMOTELY: "remotely";
    SHARE_OF_ROLL: "Share of the voters on the roll";
    SHARE_OF_VALID: "Share of the valid votes";
    SHARE_OF_VOTERS: "Share of all ballots (decides the majority)";
    TURNOUT_NOTE: "Counted are voters who were identified. Constituencies are those of the station: remote voters count where they came.";

    // Coverage and results.
    MACHINE: "site" => "Machine";
    HAND: "By hand";
    RECOUNT: "Recount";
    TRANSCRIBED: "Typed in from paper";
    COUNTED_MACHINE: "counted by machine";
    COUNTED_HAND: "counted by hand";
    COUNTED_AGAIN: "counted again by hand";
    COUNTED_PAPER: "site" => "typed in from paper";
    DIFFERENCE: "Difference";
    CONSTITUENCY: "Constituency";
    // Generic words in the titles of constituencies, in lower case.
    TITLE_WORDS: "site" => "constituency electoral district no";
    CANDIDATE: "Candidate";
    VOTES: "Votes";
    AGAINST_ALL: "Against all";
    INVALID: "Invalid";
    ELECTED: "gets a seat";
    ANNULLED: "the vote is annulled";
    MAJORITY: "More than half of the votes of all who took part";
    NO_MAJORITY: "Nobody has more than half of the votes of all who took part";
    MARGIN: "Margin (votes)";
    YES: "yes";
    NO: "no";

    // Stations.
    STATION: "Polling station";
    PLACE: "Place";
    PART: "part";
    FIND: "Find";
    STATUS: "Status";
    HOURS: "Hours";
    // Equipment in custody.
    EQUIPMENT: "Equipment";
    SERIAL: "Serial number";
    ITEM: "Kind of equipment";
    SEALED: "Sealed";
    READY: "Ready";
    NOT_READY: "Not ready:";
    NOT_NAMED: "Here by the inventory, and not named by the station:";
    NAMED_ELSEWHERE: "Named by the station, and by the inventory elsewhere or not in use:";
    BALANCE: "Balance";
    IN_LEDGER: "By the ledger";
    BY_REPORT: "By the last report";
    WITHOUT_BALLOT: "Without a ballot";
    IDENTIFIED_LOCAL: "Identified, own constituency";
    IDENTIFIED_REMOTE: "Identified, other constituency";
    IDENTIFIED_HOME: "Identified, from this station's roll";
    IDENTIFIED_VISITORS: "Identified, from other stations";
    PRINTED_HOME: "Ballots printed, this station's voters";
    PRINTED_VISITORS: "Ballots printed, visitors";
    REFUSED_IDENTIFICATIONS: "Identifications refused";
    CONFLICTS: "Offline collisions";
    SLIPS: "Slips kept";
    SIGNATURES: "Signatures in the list";
    PRINTED_OWN: "Ballots printed, own constituency";
    PRINTED_OTHER: "Ballots printed, other constituencies";
    SPOILED: "Spoiled and replaced";
    PAPERS: "Ballots (in batches)";
    PROTOCOL: "Protocol";
    LINE: "Line";
    PAPER_CODE: "Code on the paper";
    REASON: "Reason";
    SIGNED_BY_MEMBERS: "site" => "Signed by";
    DISSENTING: "Dissenting";
    ABSENT: "Absent";
    ASSENTS: "Saw the same figures";
    COPIES_SAME: "Copy agrees";
    COPIES_DIFFER: "Copy differs";
    COPIES_REFUSED: "Copy refused";
    NOT_POSTED: "Not posted";
    BLOCKED_HERE: "This protocol is not counted: a hard control relation does not hold.";
    RECORDS: "Records";
    NEXT: "Next";
    FIRST: "From the beginning";
    NONE: "None.";

    // Records.
    RECORD: "site" => "Record";
    TIME: "site" => "Time";
    KIND: "Kind";
    VERDICT: "site" => "Decision of the ledger";
    ACCEPTED: "site" => "accepted";
    FLAGGED: "site" => "accepted with flags";
    REFUSED: "site" => "refused";
    SIGNERS: "Keys that signed";
    RECORD_ID: "Record id";
    BEFORE: "Before";
    AFTER: "After";
    VERIFY_RECORD: "Verify this record in the browser";
    KIND_OTHER: "Another record";

    // Acts and cases.
    ACTS_LEGAL: "Legal acts";
    ACTS_SEALS: "Seals and decisions of the organisations";
    ACTS_CASES: "Complaints and incidents";
    ACTS_TABLES: "Summary tables";
    DECIDES: "What it decides";
    ABOUT: "site" => "About";
    ABOUT_ELECTION: "site" => "the election";
    IN_FORCE: "in force";
    NOT_IN_FORCE: "not in force";
    DEADLINE: "Deadline";
    NEWEST_STEP: "Newest step";
    HOLDS_NOT: "Does not agree";
    STATED: "In the table";
    DUE: "Sum of its sources";

    HEARD: "Last heard";

    // Verification.
    VERIFY_NOSCRIPT: "If no form appears here, the scripts of this page do not run: they are switched off, did not load, or the browser is too old. Open the page again, in a newer browser or on another device. The program tamga verifies the same without a browser.";
    VERIFY_NODE: "Address of a server";
    VERIFY_SAVE: "Save this verification page (works without a network)";
    OWN: "My identification";
}

// Display names for the values in records.
named! {
    kind(Kind) {
        Election: "Genesis record";
        DefinitionPart: "Definition of the election";
        Key: "Keys registered";
        KeyRevocation: "Keys revoked";
        RollChunk: "Voter roll";
        RollAmendment: "Roll amendment";
        StationPhase: "Phase of a station";
        Identification: "Identification";
        IdentificationVoid: "No ballot given";
        BallotBatch: "Ballot batch";
        TotalOpening: "Sum of votes published";
        Protocol: "Protocol";
        Countersign: "Word on a protocol's copy";
        SummaryTable: "Summary table";
        Custody: "Custody of equipment";
        LegalAct: "Legal act";
        Case: "Complaint or incident";
        Governance: "Decision of the organisations";
        Seal: "Seal";
        RefusalSummary: "Summary of refusals";
        UnitClosure: "Station closed by the commission";
        Statement: "Statement";
        Holders: "Holders appointed";
        CellProof: "Proof of hidden counts";
        ShareComplaint: "Complaint about a share";
        Release: "Release of remote totals";
        ProtocolNotice: "Notice of a protocol";
        UnitSetup: "Scanner or mobile box status";
        AdmissionTable: "Admitted voters by constituency";
    }
    phase(Phase) {
        Open: "opened";
        Suspend: "site" => "suspended";
        Resume: "resumed";
        OfflineStart: "connection lost";
        OfflineEnd: "connection back";
        Balance: "site" => "running balance";
        Close: "site" => "closed";
        BoxOut: "mobile box taken out";
        BoxIn: "mobile box back";
        Replace: "equipment replaced";
    }
    stage(Stage) {
        Roll: "roll";
        Voting: "site" => "voting";
        Results: "results";
        Archive: "archive";
    }
    issuer(Issuer) {
        Candidate: "Candidate";
        Precinct: "Precinct commission";
        Constituency: "Constituency commission";
        Central: "Central commission";
        Court: "Court of first instance";
        Appeal: "Court of appeal";
        Supreme: "Supreme court";
    }
    case_state(CaseState) {
        Filed: "filed";
        Examined: "under examination";
        Granted: "granted";
        Dismissed: "dismissed";
        Withdrawn: "withdrawn";
        Appealed: "appealed against, open again";
    }
    item(EquipmentKind) {
        Device: "identification device";
        Printer: "printer";
        Scanner: "reading box (АСУ)";
        Modem: "modem";
        Box: "stationary box";
        MobileBox: "mobile box";
        KeyCarrier: "carrier of keys";
        Other: "other equipment";
    }
    stand(CustodyStatus) {
        Held: "held";
        Stored: "site" => "stored";
        Moving: "on its way";
        Deployed: "in use";
        Lost: "lost";
        Retired: "site" => "retired";
    }
    event(CustodyEvent) {
        Enter: "entered the inventory";
        Seal: "sealed";
        Unseal: "unsealed";
        Store: "put into store";
        Move: "on its way";
        HandOver: "handed over";
        Check: "readiness checked";
        Deploy: "in use";
        TakeBack: "taken back";
        Lose: "lost";
        Find: "found";
        Retire: "site" => "retired";
    }
    term(BalanceCheck) {
        Ballots: "Ballots given out (printed less spoiled) have to equal the voters with a ballot";
        Slips: "Slips kept have to fit the voters identified";
        Papers: "Ballots read by the machine may not exceed the voters with a ballot";
        IdentifiedLocal: "Voters identified have to fit the ledger";
        IdentifiedRemote: "Voters identified have to fit the ledger";
        Scanned: "Ballots read by the machine have to fit the batches";
        Fell: "Counters may not fall";
    }
}

script! {
    transcribed: "protocol typed in from paper";
    recount: "protocol of a recount";
    byHand: "protocol of the count by hand";
    byMachine: "protocol of the count by machine";
    stated: "The election id stands in the file itself; compare it with the one on paper: {0}";
    proves: "Proven: {0}, {1}, recorded on {2} (Bishkek). It is in the published ledger, and nobody has changed it since.";
    provesRefused: "Proven: {0}, {1}, recorded on {2} (Bishkek). It is in the published ledger as refused: it has no effect.";
    assumed: "This holds only if the election id below is the one on paper.";
    recordNamed: "record of kind {0}";
    working: "Checking…";
    verified: "Verified: no contradiction was found.";
    refuted: "REFUTED: do not believe this data.";
    unchecked: "Not checked.";
    failed: "The check could not be finished: {0}";
    insecure: "The browser does not allow the computation: open the page over https, or from a saved file.";
    oldBrowser: "This browser cannot check signatures (Ed25519): use a newer one, or another device.";
    pinned: "The genesis record is the one with the id you gave: {0}";
    unpinned: "The election id was stated by the server; compare it with the one on paper: {0}";
    rehearsal: "This is a rehearsal, not a real election.";
    quorum: "This state of the ledger is signed by {0} of {1} organisations ({2}); it has {3} entries.";
    noQuorum: "Signatures are missing or wrong: {0}";
    included: "Record {0} is among the {1} entries: computed with SHA-256 and with BLAKE3.";
    inclusion: "The record is not part of the published ledger ({0}).";
    tiles: "The server's files do not fit what was signed ({0}).";
    firstTime: "This browser sees this election for the first time; it remembers this state of the ledger.";
    extends: "The ledger seen before ({0}) is the beginning of the present one ({1}): nothing was changed.";
    older: "The server shows an older state: {0}; {1} was seen before.";
    twoHistories: "TWO DIFFERENT LEDGERS were shown ({0}). Keep this and tell the observers.";
    record: "Record {0}, id {1}, time {2}, decision of the ledger: {3}.";
    accepted: "site" => "accepted";
    flagged: "site" => "accepted with flags";
    refusedRecord: "site" => "refused";
    notChecked: "Not checked: the author's signature and the rules (tamga audit checks them), and what was on the paper.";
    offline: "No server was asked: the file was not compared with the present ledger.";
    notCovered: "There is no record {0} among {1}.";
    genesisNeeded: "The genesis record is needed: open its file, or give the address of a server.";
    nodeNeeded: "Give the address of a server.";
    receiptNeeded: "Open a receipt or a court's bundle, or paste its text.";
    leafNeeded: "Give the number of a record.";
    badId: "An election id has 64 characters: 0–9 and a–f.";
    otherElection: "This is the genesis record of another election: {0}";
    origin: "These signatures belong to another ledger: {0}";
    genesis: "The genesis record cannot be read.";
    policy: "The trust policy cannot be read.";
    note: "The signed text cannot be read.";
    receipt: "This is neither a receipt nor a court's bundle, or it is damaged.";
    bytes: "The bytes are wrong: the data was damaged or changed.";
    twoNodes: "Give the addresses of at least two servers.";
    nodeShows: "{0}: its ledger has {1} entries.";
    nodeBad: "{0}: {1}";
    nodeSilent: "{0} does not answer: {1}";
    agrees: "{0} ({1} entries) shows the same ledger as {2}.";
    behind: "{0} is {1} entries behind: what it shows is the beginning of the ledger that {2} shows.";
    nodesDiffer: "{0} and {1} show DIFFERENT LEDGERS.";
    history: "The chain of the organisations' decisions is wrong ({0}).";
    sealed: "The Voting seal (record {0}) closes the list of all identifications.";
    admittedOnce: "There is an identification for this code. It is recorded once.";
    admittedAt: "Not checked: the server says that it is record {0}.";
    notAdmitted: "Proven: nobody was identified with this code.";
    admitted: "The proof over the list is wrong.";
    notSealed: "The Voting seal is not there yet.";
    badTag: "The code has 64 characters: 0–9 and a–f.";
    tagStays: "The code stayed in this browser. If you open the record itself, the server sees which one is wanted.";
    noLog: "The signature of the server itself is missing or wrong.";
    latest: "This is the server's present ledger.";
    badSignature: "A signature is wrong: {0}";
    court: "This is no court's bundle of a version known here, or it is damaged.";
    courtLinks: "The signed states in the bundle do not continue each other ({0}).";
    courtBody: "The confidential part of record {0} is in the bundle without a court's order.";
    courtPlace: "Record {0} is not about the bundle’s subject and nothing in the bundle needs it: it has no place here.";
    courtSubject: "Record {0} is marked wrongly: it is not about what the bundle says, or the other way round.";
    courtIncomplete: "The bundle has nothing about its subject, or not all the records that it names.";
    courtStation: "The bundle is about station {0}.";
    courtConstituency: "The bundle is about constituency {0}.";
    courtRecords: "The bundle is about records, {0} of them.";
    courtIncluded: "All {0} entries of the bundle are among the ledger's {1} entries: computed with SHA-256 and with BLAKE3. {2} of them are about its subject.";
    courtChain: "The bundle has {0} signed states of the ledger, each continues the one before.";
    courtEntry: "Record {0}: {1}, {2}, time {3}, decision of the ledger: {4}, id {5}.";
    courtMore: "{0} more records are not listed here; they were checked like these.";
    courtSaid: "These words in the file are signed by nobody: {0}";
    courtBodies: "The file has the confidential parts of {0} records: they were not checked here.";
    courtNotChecked: "Not checked: the authors' signatures (tamga verify checks them), the rules (tamga audit), and whether the ledger has more records on this subject.";
    atElection: "the whole election";
    atConstituency: "constituency {0}";
    atStation: "station {0}";
    atUnit: "station {0}, part {1}";
    atHidden: "place not shown";
    tooLarge: "The file is larger than {0} MiB.";
}
