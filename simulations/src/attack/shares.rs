//! Attacks on the holders' shares, by someone who has a node's disk and everything that some holders know.
//!
//! | attempt | succeeds if |
//! |---|---|
//! | try any 32 bytes of the holders' files and the units' records as a share key | a key has leaked |
//! | read the stored ciphertexts as plain shares | a share was not encrypted |
//! | complete a decrypted share with another holder's published sum | a released total is a single small cell |
//! | look for small or nearly equal numbers among the decrypted shares | a station's polynomials were not random |
//! | interpolate the shares of each cell | the attacker has as many holders as the threshold |

use super::cells::ExposedBallots;
use super::knowledge::AttackerKnowledge;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::hidden::{
    HolderSecret, HolderSet, ProvenCell, ProvenCells, ShareCommitments, SummedShare, interpolate,
};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Basis, CellProof, Content, Holders, Release};
use tamga_ledger::record::{Record, UnitId};

const SCALAR_BYTES: usize = 32;

/// The files that an attacker has captured from one holder. The attack uses them to decrypt the holder's shares.
#[derive(Debug, Clone)]
pub struct CapturedHolder {
    files: Vec<Vec<u8>>,
}

impl CapturedHolder {
    /// Models a compromised holder. The attacker gets the seed of the holder's share decryption key, and the contents
    /// of its other files, such as its journal.
    #[must_use]
    pub fn new(share_seed: [u8; 32], mut files: Vec<Vec<u8>>) -> Self {
        files.push(share_seed.to_vec());
        Self { files }
    }
}

/// The attacker's knowledge from the ledger's records about holders' shares.
#[derive(Debug, Default)]
pub(super) struct ShareRecords {
    holders: Option<HolderSet>,
    signing_keys: Vec<KeyId>,
    proofs: Vec<ProofRecord>,
    /// The summed shares that holders have published, by constituency and then by holder.
    sums: BTreeMap<u32, BTreeMap<u8, SummedShare>>,
}

#[derive(Debug)]
struct ProofRecord {
    unit: UnitId,
    proof: ProvenCells,
    /// The cell proof's confidential body, which holds the encrypted shares. It is empty unless the attacker has a
    /// node's disk.
    ciphertexts: Vec<u8>,
}

/// A hidden cell under attack, with the shares of it that the attacker has decrypted or guessed.
struct Target<'s> {
    unit: UnitId,
    cell: &'s ProvenCell,
    decrypted: Vec<(u8, SummedShare)>,
    guessed: Vec<(u8, SummedShare)>,
}

impl ShareRecords {
    pub(super) fn read_holders(&mut self, id: RecordId, record: &Record) {
        let Ok(body) = Content::decode_as::<Holders>(record) else { return };
        let keys: Vec<_> = body.holders.iter().map(|holder| holder.encryption_key).collect();
        self.holders = HolderSet::new(record.election, id, body.threshold, &keys).ok();
        self.signing_keys = body.holders.iter().map(|holder| holder.signing_key.id()).collect();
    }

    pub(super) fn read_proof(&mut self, unit: UnitId, record: &Record, ciphertexts: &[u8]) {
        if let Ok(CellProof { proof, .. }) = Content::decode_as::<CellProof>(record) {
            self.proofs.push(ProofRecord { unit, proof, ciphertexts: ciphertexts.to_vec() });
        }
    }

    /// Stores a holder's sums of shares from a Release record, and returns the constituencies that they belong to.
    pub(super) fn read_sums(&mut self, record: &Record) -> Vec<u32> {
        let signer = (1..).zip(&self.signing_keys).find(|(_, key)| record.signers.contains(key));
        let (Some((holder, _)), Ok(release)) = (signer, Content::decode_as::<Release>(record)) else {
            return Vec::new();
        };
        let mut constituencies = Vec::new();
        for item in release.items.into_iter().filter(|item| !item.sum.is_empty()) {
            self.sums.entry(item.constituency).or_default().insert(holder, SummedShare(item.sum));
            constituencies.push(item.constituency);
        }
        constituencies
    }

    /// Recovers a constituency's total by interpolating the holders' published sums, assuming that the sums cover the
    /// cells of `units`.
    pub(super) fn open_total(&self, constituency: u32, units: &BTreeSet<UnitId>) -> Option<(Vec<u64>, [u8; 32])> {
        let cells = self.proofs.iter().filter(|seen| units.contains(&seen.unit)).flat_map(|seen| &seen.proof.cells);
        let parts: Vec<ShareCommitments> =
            cells.filter(|cell| cell.constituency == constituency).map(ProvenCell::sharing).collect();
        let sharing = ShareCommitments::sum(self.holders.as_ref()?.threshold(), &parts).ok()?;
        let sums: Vec<_> = self.sums.get(&constituency)?.iter().map(|(holder, sum)| (*holder, sum)).collect();
        let (counts, blinding) = interpolate(&sharing, &sums).ok()?;
        Some((counts.as_slice().to_vec(), blinding))
    }

    /// Collects the attacker's shares for each cell of a cell proof. There are two kinds: shares decrypted with `keys`,
    /// and guesses made by reading the ciphertexts as plaintext.
    fn collect_shares<'s>(
        &self,
        seen: &'s ProofRecord,
        holders: &HolderSet,
        keys: &BTreeMap<u8, HolderSecret>,
    ) -> Vec<Target<'s>> {
        let target = |cell| Target { unit: seen.unit, cell, decrypted: Vec::new(), guessed: Vec::new() };
        let mut targets: Vec<Target<'s>> = seen.proof.cells.iter().map(target).collect();
        for (holder, ciphertext) in (1..).zip(seen.ciphertexts.chunks(seen.proof.ciphertext_len().max(1))) {
            let shares =
                keys.get(&holder).and_then(|key| key.decrypt_shares(holders, seen.unit, &seen.proof, ciphertext).ok());
            for (target, share) in targets.iter_mut().zip(shares.unwrap_or_default()) {
                target.decrypted.push((holder, share.reveal()));
            }
            let mut rest = ciphertext;
            for target in &mut targets {
                let Some((plain, after)) = rest.split_at_checked((target.cell.positions() + 1) * SCALAR_BYTES) else {
                    break;
                };
                target.guessed.push((holder, SummedShare(plain.to_vec())));
                rest = after;
            }
        }
        for target in &mut targets {
            let published = self.sums.get(&target.cell.constituency).into_iter().flatten();
            target.guessed.extend(published.map(|(holder, sum)| (*holder, sum.clone())));
        }
        targets
    }
}

impl Target<'_> {
    /// Tries to open the cell with the shares that are known. A guessed share is used only if it matches the cell's
    /// public commitments.
    fn open(&self, threshold: u8, minimum: u64) -> Option<ExposedBallots> {
        let sharing = self.cell.sharing();
        let mut shares: BTreeMap<u8, &SummedShare> =
            self.decrypted.iter().map(|(holder, share)| (*holder, share)).collect();
        // A total that consists of one cell is a legitimate result if that cell is large enough.
        if u64::from(self.cell.ballots) < minimum {
            let is_valid =
                |(holder, share): &&(u8, SummedShare)| share.verify(*holder, self.cell.positions(), &sharing).is_ok();
            shares.extend(self.guessed.iter().filter(is_valid).map(|(holder, share)| (*holder, share)));
        }
        let shares: Vec<_> = shares.into_iter().take(threshold.into()).collect();
        let (counts, _) = interpolate(&sharing, &shares).ok()?;
        Some(self.to_claim("enough shares", counts.as_slice().to_vec()))
    }

    fn to_claim(&self, how: &'static str, counts: Vec<u64>) -> ExposedBallots {
        let units = BTreeSet::from([self.unit]);
        let papers = self.cell.ballots.into();
        ExposedBallots { how, basis: Basis::Hand, constituency: self.cell.constituency, units, counts, papers }
    }
}

/// Returns every hidden cell whose counts can be recovered from the compromised holders' shares.
pub(super) fn open_with_shares(seen: &AttackerKnowledge, captured: &[CapturedHolder]) -> Vec<ExposedBallots> {
    // Without any holder's help, the attack stays cheap enough to run at every checkpoint.
    let Some(holders) = seen.shares.holders.as_ref().filter(|_| !captured.is_empty()) else { return Vec::new() };
    let keys = find_share_keys(seen, holders, captured);
    let targets = seen.shares.proofs.iter().flat_map(|proof| seen.shares.collect_shares(proof, holders, &keys));
    // If two shares have the same upper half, they differ by a small number: the difference of two counts.
    let mut upper_halves = BTreeSet::from([vec![0; SCALAR_BYTES / 2]]);
    let mut found = Vec::new();
    for target in targets {
        found.extend(target.open(holders.threshold(), seen.minimum));
        let mut scalars = target.decrypted.iter().flat_map(|(_, share)| share.0.as_chunks::<SCALAR_BYTES>().0);
        if !scalars.all(|scalar| upper_halves.insert(scalar[SCALAR_BYTES / 2..].to_vec())) {
            found.push(target.to_claim("shares that are not random", Vec::new()));
        }
    }
    found
}

/// Searches the captured files and all units' records for the seeds of the holders' decryption keys. Returns the
/// recovered keys by holder number.
fn find_share_keys(
    seen: &AttackerKnowledge,
    holders: &HolderSet,
    captured: &[CapturedHolder],
) -> BTreeMap<u8, HolderSecret> {
    let files = captured.iter().flat_map(|holder| &holder.files);
    let in_files = files.flat_map(|file| file.windows(32)).filter_map(|window| <[u8; 32]>::try_from(window).ok());
    let seeds: BTreeSet<[u8; 32]> = in_files.chain(seen.strings.values().flatten().copied()).collect();
    let secrets = seeds.iter().map(HolderSecret::from_seed);
    secrets.filter_map(|secret| Some((holders.number_of(&secret.encryption_key())?, secret))).collect()
}
