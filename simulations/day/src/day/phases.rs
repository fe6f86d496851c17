//! The order of the day's phases. Stations prove their hidden cells, and holders release the totals.
//!
//! The commission's holder tests its key and then stays away, so the totals are opened without the commission.

use super::tasks::for_each;
use super::{Day, STATIONS_AT_ONCE};
use crate::console::Console;
use crate::error::{OutOfOrder, RunResult};
use crate::holders::HolderOffice;
use crate::report::{HolderFigures, ProofFigures};
use crate::world::HOLDERS;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use tamga_author::counting::ShareRecipients;
use tamga_ledger::documents::Secrecy;
use tamga_ledger::kinds::DefinitionPart;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tokio::runtime::Handle;
use tokio::task::{JoinSet, block_in_place};

/// The measurements from a simulated election day, and the leaf index of its last record.
pub(crate) struct ProvenDay {
    pub(crate) last: LeafIndex,
    pub(crate) proofs: ProofFigures,
    pub(crate) holders: Vec<HolderFigures>,
}

impl Day {
    /// Runs all phases of the election. The holders keep their files under `folder`. `addresses` lists the
    /// nodes' public addresses, and each holder reads the ledger from a different node. The day ends with the paper
    /// audit and then the Results seal. Both are left to the user unless `audits_paper` is set.
    pub(crate) async fn run(
        &self,
        parts: &[DefinitionPart],
        folder: &Path,
        addresses: &[SocketAddr],
        audits_paper: bool,
        console: &Console,
    ) -> RunResult<ProvenDay> {
        self.define(parts, console).await?;
        let (mut offices, recipients) = self.appoint_holders(folder, addresses, console).await?;
        let absent = offices.remove(0).figures();
        self.enrol_and_open(console).await?;
        if let Some((act, document)) = self.world.withdraw_candidate()? {
            self.send("a candidate's withdrawal", &act).await?;
            self.upload(0, &act, &document, Secrecy::Public).await?;
        }
        self.vote(console).await?;

        // Holders follow the day, as the guide advises. One after the other, because each audit uses all cores.
        for office in &mut offices {
            self.audit(office, "audit before the Voting seal", console, has_admission_tables)?;
        }
        // The second organisation checks what the commission signs, using its holder's audit.
        let second = first_office(&mut offices)?;
        self.seal_voting(console).await?;
        self.send_machine_counts(console).await?;
        let proofs = self.prove_and_submit(recipients, &folder.join("proven"), console).await?;
        if let Some(opening) = self.world.delayed_scanner_opening()? {
            self.send("a scanner's delayed opening", &opening).await?;
            self.measures.own_openings.count();
        }
        self.attach_scans(console).await?;
        // The holders leave a blocked protocol's hidden cells out of the totals, so this comes first.
        self.confirm_protocols(second, console).await?;

        let mut offices = self.release_totals(offices, console).await?;
        let holders = std::iter::once(absent).chain(offices.iter().map(HolderOffice::figures)).collect();
        let second = first_office(&mut offices)?;
        self.sign_territorial_tables(second, console).await?;
        let state = self.audit(second, "audit before the Results seal", console, |_| true)?;
        if audits_paper {
            self.audit_paper(&state, second, console).await?;
            let state = block_in_place(|| second.audit_until(self.last_leaf(), None, |_| true))?;
            self.send("the Results seal", &self.world.seal_results_jointly(&state, &state.head())?).await?;
        }
        let last = LeafIndex::new(self.last_leaf()).map_err(|_| OutOfOrder("too many records"))?;
        self.collect_receipts().await?;
        Ok(ProvenDay { last, proofs, holders })
    }

    /// Runs the phases before the first voter arrives. The holders keep their files under `folder`, and
    /// read the ledger from `addresses`.
    ///
    /// # Errors
    /// Fails if the day cannot continue. Other unexpected outcomes are recorded as problems in its measures.
    pub async fn prepare(
        &self,
        parts: &[DefinitionPart],
        folder: &Path,
        addresses: &[SocketAddr],
        console: &Console,
    ) -> RunResult {
        self.define(parts, console).await?;
        self.appoint_holders(folder, addresses, console).await?;
        self.enrol_and_open(console).await
    }

    /// Runs a holder's audit of the ledger up to the last submitted record, and then keeps auditing new entries until
    /// `is_ready` returns true.
    fn audit(
        &self,
        office: &mut HolderOffice,
        name: &'static str,
        console: &Console,
        is_ready: impl Fn(&State) -> bool,
    ) -> RunResult<Arc<State>> {
        let phase = console.phase(name, self.last_leaf() + 1);
        let state = block_in_place(|| office.audit_until(self.last_leaf(), Some(&phase), is_ready))?;
        phase.finish(office.organisation());
        Ok(state)
    }

    /// Creates the holders' keys, appoints the holders in the ledger, and has each holder pass the key test.
    async fn appoint_holders(
        &self,
        folder: &Path,
        addresses: &[SocketAddr],
        console: &Console,
    ) -> RunResult<(Vec<HolderOffice>, ShareRecipients)> {
        let phase = console.phase("holders test their keys", HOLDERS as u64);
        let election = *self.world.scribe.election();
        let mut offices = Vec::new();
        for (index, (name, address)) in self.world.holder_organisations().zip(addresses).enumerate() {
            let folder = folder.join("holders").join(name);
            let client = self.nodes.new_client(index)?;
            let office = HolderOffice::new(name, &folder, election, *address, client, self.world.clock())?;
            office.create_keys()?;
            offices.push(office);
        }
        let cards = offices.iter().map(HolderOffice::card).collect::<Result<_, _>>()?;
        let named = self.send("the Holders record", &self.world.name_holders(cards)?).await?;

        let mut recipients = None;
        for office in &mut offices {
            let state = block_in_place(|| office.audit_until(named.get(), None, |_| true))?;
            self.send("a holder's key test", &office.key_test(&state)?).await?;
            recipients = ShareRecipients::from_state(&state);
            phase.advance(1);
        }
        phase.finish("");
        Ok((offices, recipients.ok_or(OutOfOrder("no holders"))?))
    }

    async fn send_machine_counts(&self, console: &Console) -> RunResult {
        let desks = &self.world.desks;
        let places: Vec<usize> = (0..desks.len()).filter(|place| desks[*place].has_scanner()).collect();
        let phase = console.phase("machine counts", places.len() as u64);
        for_each(Some(&phase), places, STATIONS_AT_ONCE, |place| {
            let day = self.clone();
            async move {
                let desk = day.desk_at(place)?;
                day.send_machine_count(desk, day.world.scanner_opening(desk)?).await.map(|()| 1)
            }
        })
        .await?;
        phase.finish("");
        Ok(())
    }

    /// Has two organisations confirm the honest protocols that the ledger cannot corroborate.
    async fn confirm_protocols(&self, office: &mut HolderOffice, console: &Console) -> RunResult {
        let state = self.audit(office, "audit before the confirmations", console, |_| true)?;
        let acts = self.world.confirm_protocols(&state)?;
        drop(state);
        let phase = console.phase("protocols confirmed", acts.len() as u64);
        for (act, document) in &acts {
            self.send("a confirmation", act).await?;
            self.upload(0, act, document, Secrecy::Public).await?;
            phase.advance(1);
        }
        phase.finish("");
        Ok(())
    }

    /// Brings each holder up to date with the ledger. All holders then work concurrently to open the totals of hidden
    /// cells.
    async fn release_totals(&self, mut offices: Vec<HolderOffice>, console: &Console) -> RunResult<Vec<HolderOffice>> {
        for office in &mut offices {
            self.audit(office, "a holder's audit", console, |_| true)?;
        }
        let phase = console.phase("holders release the totals", offices.len() as u64);
        let mut tasks = JoinSet::new();
        for (index, mut office) in offices.into_iter().enumerate() {
            let day = self.clone();
            tasks.spawn_blocking(move || {
                let submit = |record: &Submission| Handle::current().block_on(day.send("a Release", record));
                office.release(day.last_leaf(), submit).map(|()| (index, office))
            });
        }
        let mut finished = Vec::new();
        while let Some(joined) = tasks.join_next().await {
            finished.push(joined??);
            phase.advance(1);
        }
        phase.finish("");
        finished.sort_by_key(|(index, _)| *index);
        Ok(finished.into_iter().map(|(_, office)| office).collect())
    }

    /// Submits the territorial commissions' signed summary tables. Districts go first, because a region's table may be
    /// built from those of its districts.
    async fn sign_territorial_tables(&self, office: &mut HolderOffice, console: &Console) -> RunResult {
        let territories = self.world.signing_territories();
        if territories.is_empty() {
            return Ok(());
        }
        let phase = console.phase("territorial tables", territories.len() as u64);
        for is_region in [false, true] {
            let state = block_in_place(|| office.audit_until(self.last_leaf(), None, |_| true))?;
            for territory in territories.iter().filter(|territory| territory.is_region() == is_region) {
                self.send("a territorial table", &self.world.territorial_table(&state, territory.number)?).await?;
                phase.advance(1);
            }
        }
        phase.finish("");
        Ok(())
    }
}

fn first_office(offices: &mut [HolderOffice]) -> RunResult<&mut HolderOffice> {
    Ok(offices.first_mut().ok_or("no holder is present")?)
}

/// Returns whether the nodes have published the admission tables, without which the Voting seal is rejected.
fn has_admission_tables(state: &State) -> bool {
    state.units_without_admissions().next().is_none()
}
