//! Replaces a member's key with the signatures of the remaining members.
//!
//! The new key is saved as pending before the record is signed. After a crash at any point, it is either registered by
//! the spooled record or shown to the commission as a request, so the station never loses both keys.

use super::app::App;
use super::folder::{Member, MemberKey};
use crate::enrolment::error::SetupError;
use crate::{Desk, DeskError, ReportOutcome};
use tamga_enrolment::{EnrolmentError, member_scope};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::RotationReason;
use tamga_ledger::sign::Signer;

impl App {
    /// Signs and sends a record that replaces a member's current key with their pending key. `index` selects the
    /// member. Returns `None` if the member lacks either key.
    ///
    /// The new key is used at once, even offline. Records are delivered in order, so the ledger receives the
    /// replacement before any record signed with the new key.
    pub(super) async fn replace_member(
        &self,
        desk: &Desk,
        index: usize,
        signers: &[&dyn Signer],
    ) -> Result<Option<ReportOutcome>, SetupError> {
        let member = self.session().and_then(|session| session.settings.members.get(index).cloned());
        let Some(Member { current: Some(old), pending: Some(new), .. }) = member else { return Ok(None) };
        let reason = if old.public.seat == new.public.seat { RotationReason::Lost } else { RotationReason::Routine };
        let sign = || -> Result<_, DeskError> {
            let keys: Vec<PublicKey> = signers.iter().map(|signer| signer.public_key()).collect();
            desk.context().resume_author(&keys, false)?;
            let pair = (old.public.key.id(), new.public.grant(desk.unit()));
            let draft = desk.context().builder().replace_keys(&keys, member_scope(desk.unit()), &[pair], reason)?;
            let shares = signers.iter().map(|signer| draft.share_with(*signer)).collect::<Result<Vec<_>, _>>()?;
            let submission = draft.merge(&shares)?;
            desk.context().device().keep(&submission)?;
            Ok(submission)
        };
        let submission = sign()?;
        // The spooled record will revoke the old key, even if the power fails or the browser leaves the page while the
        // nodes are slow to answer. So the desk must stop using that key now.
        self.set_member_key(index, new)?;
        let is_offline = desk.day().is_offline();
        let outcome = if is_offline { ReportOutcome::Kept } else { desk.context().submit_signed(&submission).await? };
        if !matches!(outcome, ReportOutcome::Recorded(_) | ReportOutcome::Kept) {
            self.set_member_key(index, old)?;
        }
        Ok(Some(outcome))
    }

    fn set_member_key(&self, index: usize, key: MemberKey) -> Result<(), EnrolmentError> {
        self.change(|session| {
            session.revise(|settings| {
                if let Some(member) = settings.members.get_mut(index) {
                    member.pending = None;
                    member.current = Some(key);
                }
            })
        })
    }
}
