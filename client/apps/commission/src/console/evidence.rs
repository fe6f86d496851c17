//! The evidence with which a second signer checks stations' new keys: the draft's key forms, this
//! organisation's own copy of the appointments, and a sample of the paper forms.
//!
//! The commission supplies the forms, so they prove nothing by themselves. A form's code covers all its names and keys,
//! and the signer types that code from the signed paper. The sample comes from a secret of this console, so the
//! commission cannot know which forms it could forge.

use super::Console;
use super::queue::QueueItem;
use crate::service::{Appointee, MemberTable};
use std::collections::{BTreeMap, BTreeSet};
use tamga_enrolment::{EnrolmentRequest, RequestedMember};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Code, Content, HolderClass};
use tamga_ledger::record::{Record, Scope};
use tamga_platform::entropy::random_bytes;
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_words::spelling::same;

/// The sample has one in this many forms, and at least [`SAMPLE_MIN`].
const SAMPLE_ONE_IN: usize = 10;
const SAMPLE_MIN: usize = 3;
const SECRET_FILE: &str = "sample.secret";
const APPOINTMENTS_FILE: &str = "appointments.json";
const APPOINTMENTS_BYTES_MAX: u64 = 64 << 20;

/// A member's or a computer's key, with the class and scope for which it is to be registered.
type StationKey = (PublicKey, Code<HolderClass>, Scope);

/// One person on a key form.
pub(super) struct MemberRow<'a> {
    pub(super) member: &'a RequestedMember,
    /// Whether the draft registers this key.
    pub(super) is_new: bool,
    /// The person's seat, counted from 1, and their row in this console's copy of the appointments.
    pub(super) appointed: Option<(usize, Appointee)>,
}

impl MemberRow<'_> {
    pub(super) fn matches(&self) -> bool {
        self.appointed.as_ref().is_some_and(|(_, appointed)| appointed.role == self.member.seat.role)
    }
}

/// A key form, compared with the appointments.
pub(super) struct CheckedForm<'a> {
    pub(super) form: &'a EnrolmentRequest,
    pub(super) rows: Vec<MemberRow<'a>>,
    /// The appointed members who are not on the form.
    pub(super) absent: Vec<Appointee>,
    /// Whether a new key belongs to someone whom the appointments lack, or list in another role.
    pub(super) differs: bool,
    /// Whether the signer must type this form's code.
    pub(super) is_sampled: bool,
}

/// The evidence for the stations' keys in one item of the queue.
pub(super) struct Evidence<'a> {
    /// The forms, with the sampled ones first.
    pub(super) forms: Vec<CheckedForm<'a>>,
    /// The keys of the draft that are on a form.
    pub(super) explained: BTreeSet<PublicKey>,
    /// The number of members' and computers' keys that are on no form.
    pub(super) unexplained: usize,
    pub(super) has_appointments: bool,
}

impl<'a> Evidence<'a> {
    pub(super) fn new(console: &Console, item: &'a QueueItem) -> Self {
        let keys: BTreeMap<StationKey, bool> =
            item.set.drafts().iter().flat_map(|draft| list_station_keys(draft.record())).collect();
        // After a read error, the page warns that the names have not been compared.
        let appointments = if keys.is_empty() { None } else { read_appointments(console).ok().flatten() };
        let mut unexplained = keys;
        let mut explained = BTreeSet::new();
        let mut forms = Vec::new();
        for form in item.forms.iter() {
            let mut new = BTreeSet::new();
            let mut is_replacement = false;
            for grant in form.grants() {
                if let Some(replaces) = unexplained.remove(&(grant.key, grant.class, grant.scope)) {
                    new.insert(grant.key);
                    is_replacement |= replaces;
                }
            }
            if !new.is_empty() {
                let checked = compare(form, &new, appointments.as_ref());
                forms.push(CheckedForm { is_sampled: checked.differs || is_replacement, ..checked });
                explained.extend(new);
            }
        }
        if !forms.is_empty() {
            draw_sample(&mut forms, &blake3::keyed_hash(sample_secret(console), &item.id.0).into());
        }
        Self { forms, explained, unexplained: unexplained.len(), has_appointments: appointments.is_some() }
    }

    /// Returns whether the item registers no key of a member or a computer.
    pub(super) const fn is_empty(&self) -> bool {
        self.forms.is_empty() && self.unexplained == 0
    }
}

/// Lists the members' and computers' keys that a record registers, each with whether it replaces another.
fn list_station_keys(record: &Record) -> Vec<(StationKey, bool)> {
    let granted = Content::granted_keys(record).into_iter();
    let mut keys: Vec<_> = granted.map(|new| ((new.key, new.class, new.scope), new.replaces.is_some())).collect();
    keys.retain(|((_, class, scope), _)| {
        scope.station().is_some() && [HolderClass::Member.code(), HolderClass::Device.code()].contains(class)
    });
    keys
}

fn compare<'a>(form: &'a EnrolmentRequest, new: &BTreeSet<PublicKey>, table: Option<&MemberTable>) -> CheckedForm<'a> {
    let appointed = table.map_or(&[][..], |table| table.members_of(form.unit().station));
    let mut absent: Vec<(usize, Appointee)> = (1..).zip(appointed.iter().cloned()).collect();
    let mut rows = Vec::new();
    for member in &form.members {
        let name = same(&member.seat.name);
        let found = absent.iter().position(|(_, appointed)| same(&appointed.name) == name);
        rows.push(MemberRow {
            member,
            is_new: new.contains(&member.key),
            appointed: found.map(|at| absent.remove(at)),
        });
    }
    let differs = table.is_some() && rows.iter().any(|row| row.is_new && !row.matches());
    CheckedForm { form, rows, absent: absent.into_iter().map(|(_, one)| one).collect(), differs, is_sampled: false }
}

/// Adds a random sample to the forms that must be checked anyway, and moves the sampled forms to the front.
fn draw_sample(forms: &mut [CheckedForm<'_>], seed: &[u8; 32]) {
    let size = forms.len().div_ceil(SAMPLE_ONE_IN).max(SAMPLE_MIN);
    forms.sort_by_cached_key(|one| *blake3::keyed_hash(seed, &one.form.card.record_key.0).as_bytes());
    forms.iter_mut().take(size).for_each(|one| one.is_sampled = true);
    forms.sort_by_key(|one| (!one.is_sampled, one.form.unit()));
}

/// Returns the secret behind the samples. It is stored, so that a restart does not ask for other forms.
fn sample_secret(console: &Console) -> &[u8; 32] {
    console.signer.sample_secret.get_or_init(|| {
        let file = locate(console, SECRET_FILE);
        let stored = console.folder.watch(file.read_with(|bytes| <[u8; 32]>::try_from(bytes).ok()));
        let is_readable = !matches!(stored, Err(StoredError::Unreadable { .. }));
        stored.ok().flatten().unwrap_or_else(|| {
            let secret: [u8; 32] = random_bytes(&*console.plan.entropy);
            if is_readable {
                // The folder reports a failure. The secret still works until the console stops.
                let _ = file.write(&secret);
            }
            secret
        })
    })
}

fn locate<'a>(console: &'a Console, name: &str) -> StoredFile<'a> {
    StoredFile::new(&*console.plan.disk, console.plan.folder.join(name))
}

/// Reads this console's own copy of the appointments.
pub(super) fn read_appointments(console: &Console) -> Result<Option<MemberTable>, StoredError> {
    console.folder.watch(locate(console, APPOINTMENTS_FILE).with_limit(APPOINTMENTS_BYTES_MAX).read_json())
}

/// Replaces the appointments of the stations that `table` lists. A damaged table is set aside and replaced entirely.
pub(super) fn import_appointments(console: &Console, table: MemberTable) -> Result<(), StoredError> {
    let mut merged = match read_appointments(console) {
        Err(StoredError::Damaged { .. }) => MemberTable::default(),
        read => read?.unwrap_or_default(),
    };
    merged.merge(table);
    locate(console, APPOINTMENTS_FILE).write_json(&merged)
}
