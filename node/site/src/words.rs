//! The messages of the browser's verification script. Pages write their own texts where they use them, and the
//! translations are in `ledger/support/words/po`.

use tamga_words::Language;

/// Defines [`translate_messages`]. If an English text has several meanings, the string before the arrow is its context.
macro_rules! script {
    (@say $lang:ident, $english:literal) => { $lang.say($english) };
    (@say $lang:ident, $context:literal, $english:literal) => { $lang.say_as($context, $english) };
    ($($name:ident: $($text:literal)=>+;)*) => {
        /// Returns each message, with the name by which the script looks it up.
        pub(super) fn translate_messages(lang: Language) -> Vec<(&'static str, &'static str)> {
            vec![$((stringify!($name), script!(@say lang, $($text),+))),*]
        }
    };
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
    unrecorded: "Not recorded.";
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
    admittedHere: "There is an identification for this code.";
    admissionFound: "Someone was admitted with this code. “Follow my ballot” shows where, and whether it happened more \
         than once.";
    wrongCode: "This code is mistyped, or belongs to another election. Compare it with the one from the registry.";
    notFoundUnchecked: "This code was not found, but that proves nothing: it has no check digits, so it may be \
         mistyped. Ask the registry for your code again.";
    chainAdmittedAgain: "The server says that this voter was admitted again: entry {0}, at {1}, on {2}. If you did not \
         vote twice, tell the territorial commission.";
    chainVoided: "The station has recorded that this voter got no ballot, so there is none to follow.";
    chainAnnulledInTotal: "The vote at this polling place was annulled. Its hidden ballots had already been added to a \
         total, so yours may still be in it.";
    chainContestAnnulled: "Not in the total: the vote for the candidates on this ballot was annulled.";
    chainSomeAnnulled: "The vote in some constituencies was annulled. This page does not know yours. If it is one of \
         them, your ballot is not in the total.";
    chainRecount: "A recount has been ordered at this polling place. Check again when it has been filed.";
    notInForce: "This protocol is genuine, but is no longer in force. The station's page has the one that counts.";
    voteAnnulled: "The protocol is genuine, but the vote is annulled: {0}.";
    recountOrdered: "The protocol is genuine, but a recount has been ordered: {0}.";
    laterActs: "Later entries may have replaced a protocol or annulled a vote. A file cannot show that.";
    admittedAt: "Not checked: the server says that it is entry {0}.";
    chainAdmitted: "Admitted: entry {0} records a voter at {1}, on {2}.";
    chainNoProtocol: "Missing: the hand protocol of this polling place is not in the ledger yet.";
    chainBalanced: "Counted: the protocol (entry {0}) has as many ballots as the server counts voters who \
         got one: {1}.";
    chainFewer: "The protocol (entry {0}) has fewer ballots ({1}) than voters who got one ({2}). Voters sometimes \
         take a ballot away.";
    chainMore: "The protocol (entry {0}) has more ballots ({1}) than voters who got one ({2}).";
    chainAnnulled: "Not in the total: the vote at this polling place was annulled. The station's page has \
         the decision.";
    chainBlocked: "Not in the total: this protocol is blocked. The station's page says why.";
    chainUnopened: "Missing: some ballots of this polling place are hidden to keep them secret, and may not be in \
         an opened total yet.";
    chainUnsealed: "The server says that these ballots are in the total. Missing: a seal of the current results.";
    chainCounted: "In the total: the server says that the sealed results (entry {0}) include these ballots. \
         tamga audit checks that.";
    chainWrongEntry: "The server has named the wrong entry ({0}).";
    chainNeedsNode: "This copy of the site cannot follow a ballot: use an organisation's server.";
    notAdmitted: "Proven: nobody was identified with this code before the voting was sealed.";
    admitted: "The proof for the list is invalid.";
    notSealed: "Voting has not been sealed yet.";
    listEnded: "The list of admitted voters is personal data, and this server no longer publishes it, so this \
         code cannot be checked.";
    badTag: "The code has 72 characters: 0–9 and a–f.";
    tagStays: "The code did not leave this browser. If you open the record itself, the server will see which record you \
         asked for.";
    noLog: "The server's own signature is missing or invalid.";
    latest: "This is the server's current ledger.";
    badSignature: "A signature is invalid: {0}";
    authorSignature: "A signature on entry {0} is invalid, or its key is not registered.";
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
    courtBodies: "The file includes confidential bodies of records ({0}), which are exactly those that were signed.";
    courtAltered: "The confidential body of entry {0} is not the one that was signed.";
    courtSigned: "Every record's signatures are valid.";
    courtFiles: "Attached files, each of which matches its record: {0}.";
    courtFilesAbsent: "Files that the records name, but that are not attached: {0}.";
    courtFileAltered: "An attached file has been altered: no record in the bundle names it.";
    courtNotChecked: "Not checked: the rules, and whether the ledger has more records on this subject (tamga verify --ledger checks both).";
    atElection: "the whole election";
    atConstituency: "constituency {0}";
    atStation: "station {0}";
    atUnit: "station {0}, unit {1}";
    atHidden: "place not shown";
    tooLarge: "The file is larger than {0} MiB.";
}
