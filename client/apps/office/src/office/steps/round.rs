//! One ledger as its steps see it: its folder, the files on the exchange, commands, and the fields that steps share.

use super::super::files::name_round_folder;
use super::super::party::{DEFINITION_BYTES_MAX, Host, Index, Item, Role, digest_of};
use super::super::services::Service;
use super::super::{Office, write};
use maud::{Html, html};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, Failure, library_error, read_error, write_error};
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::support::pins::name_for_ledger;
use tamga_workflows::support::programs::Program;
use tamga_workflows::support::session::Question;
use tamga_workflows::tasks::Tasks;

/// The fields whose values are forgotten as soon as their step has ended.
pub(super) const PASSPHRASE_FIELDS: [&str; 4] = ["passphrase", "passphrase-again", "second", "second-again"];
/// The file in a round's folder with the id of the election. It exists once the election is founded and pinned.
pub(super) const ID_FILE: &str = "election.id";

#[derive(Clone)]
pub(super) struct Round<'a> {
    pub(super) office: &'a Office,
    pub(super) number: u8,
    pub(super) language: Language,
    pub(super) listing: Arc<Index>,
    pub(super) remarks: Arc<Mutex<Remarks>>,
}

/// The notices and the question from a step's workflows.
#[derive(Default)]
pub(super) struct Remarks {
    pub(super) notices: Vec<String>,
    pub(super) question: Option<Question>,
}

/// A file that has been downloaded from the exchange.
pub(super) struct SharedFile {
    pub(super) path: PathBuf,
    pub(super) digest: Digest,
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    OsDisk.read(path, DEFINITION_BYTES_MAX as u64).map_err(|error| read_error(path, error))
}

/// Reads a text file. A missing file counts as empty.
///
/// The office checks at startup that those it relies on are intact.
pub(super) fn read_text(path: &Path) -> String {
    read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

/// Removes the files in a folder, but not its subfolders.
pub(super) fn clear(folder: &Path) -> CliResult {
    let names = match OsDisk.list(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        names => names.map_err(|error| read_error(folder, error))?,
    };
    let mut files = names.iter().map(|name| folder.join(name)).filter(|path| path.is_file());
    files.try_for_each(|path| OsDisk.remove(&path).map_err(|error| write_error(&path, error)))
}

impl<'a> Round<'a> {
    pub(super) fn new(office: &'a Office, number: u8, language: Language) -> Self {
        Self { office, number, language, listing: office.listing(), remarks: Arc::default() }
    }

    pub(super) fn with_number(&self, number: u8) -> Self {
        Self { number, ..self.clone() }
    }

    pub(super) const fn role(&self) -> &'a Role {
        &self.office.settings.role
    }

    pub(super) fn host(&self) -> Result<&'a Host, Failure> {
        self.office
            .settings
            .host
            .as_ref()
            .ok_or_else(|| library_error(std::io::Error::from(ErrorKind::AddrNotAvailable)))
    }

    pub(super) fn is_commission(&self) -> bool {
        self.listing.commission().as_ref() == Some(self.role())
    }

    /// Returns a path in the round's folder.
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.office.folder.join(name_round_folder(self.number)).join(name)
    }

    /// Returns the folder of the keys that all rounds use.
    pub(super) fn keys(&self) -> PathBuf {
        self.office.folder.join("keys")
    }

    pub(super) fn record_key(&self) -> PathBuf {
        self.keys().join("record.key")
    }

    pub(super) fn shared(&self, party: &Role, item: Item) -> Option<SharedFile> {
        let name = item.file_name(party, self.number);
        let digest = *self.listing.files.get(&name)?;
        let is_withdrawn = item == Item::Definition && digest == digest_of(&[]);
        (!is_withdrawn).then(|| SharedFile { digest, path: self.office.folder.join("shared").join(name) })
    }

    pub(super) fn of_commission(&self, item: Item) -> Option<SharedFile> {
        self.shared(&self.listing.commission()?, item)
    }

    /// Returns the path of this office's own copy of a file that it publishes.
    pub(super) fn own(&self, item: Item) -> PathBuf {
        self.office.folder.join("outbox").join(item.file_name(self.role(), self.number))
    }

    pub(super) fn publish(&self, item: Item, bytes: impl AsRef<[u8]>) -> CliResult {
        if bytes.as_ref().len() > item.bytes_max() {
            return Err(write_error(&self.own(item), std::io::Error::from(ErrorKind::FileTooLarge)));
        }
        write(&self.own(item), bytes)?;
        self.office.published.notify_one();
        Ok(())
    }

    /// Returns the election's id once it is founded and pinned.
    pub(super) fn id(&self) -> Option<ElectionId> {
        read_text(&self.path(ID_FILE)).parse().ok()
    }

    /// Returns the name under which an election is pinned. It is unique, because a user may run several offices.
    pub(super) fn pin_name(&self, id: &ElectionId) -> String {
        // The user's own commands move a pin on to the correction, and keep the replaced ledger under another name.
        name_for_ledger(&["round", &self.number.to_string(), &id.to_string()[..8]].join("-"), id, &OsDisk)
    }

    /// Runs a workflow with the form's passphrase, and returns its value and its report. The step shows its notices and
    /// its question.
    pub(super) fn run<T>(
        &self,
        form: &FormData,
        task: impl FnOnce(&Tasks<'_>) -> Result<T, Failure>,
    ) -> Result<(T, String), Failure> {
        let ledger = self.id().map(|id| (self.pin_name(&id), id));
        let Outcome { result, report, notices, question, .. } =
            Outcome::collect(self.language, form.get("confirmed"), |session| {
                task(&Tasks::new(ledger, passphrase(form), session))
            });
        let mut remarks = lock(&self.remarks);
        remarks.notices.extend(notices);
        remarks.question = question;
        Ok((result.map_err(|failure| failure.with_report(&report))?, report))
    }

    pub(super) fn service(&self, name: &'static str) -> Service<'a> {
        let log = self.path(name).with_extension("log");
        Service { all: &self.office.machine.services, key: (name, self.number), log, language: self.language }
    }

    pub(super) fn tamga(&self, words: &str) -> Program {
        Program::new("tamga", words, self.language)
    }

    /// Adds the election's digest to a command.
    fn with_genesis(&self, program: Program) -> Program {
        program.option("genesis", self.id().map(|id| id.to_string()).unwrap_or_default())
    }

    /// Adds the pinned election as a command's next argument, and its digest.
    pub(super) fn with_ledger(&self, program: Program) -> Program {
        self.with_genesis(program.argument(self.id().map(|id| self.pin_name(&id)).unwrap_or_default()))
    }

    /// Gives a field an id that no other step's field has.
    pub(super) fn field<'f>(
        &self,
        step: &str,
        field: fn(&str, &str) -> FormField<'f>,
        name: &str,
        label: &str,
        form: &'f FormData,
    ) -> FormField<'f> {
        field(name, label).id(&[step, &self.number.to_string(), name].join("-")).state(form)
    }

    pub(super) fn render_passphrase(&self, step: &str, form: &FormData) -> Html {
        html! { (self.field(step, FormField::password, "passphrase", self.language.say("Passphrase"), form)) }
    }

    /// Renders the two fields for a new passphrase. `name` is one of [`PASSPHRASE_FIELDS`].
    pub(super) fn render_new_passphrase(&self, step: &str, name: &str, label: &str, form: &FormData) -> Html {
        html! {
            div.fields {
                (self.field(step, FormField::password, name, label, form))
                (self.field(step, FormField::password, &[name, "-again"].concat(),
                    self.language.say("The same passphrase again"), form))
            }
        }
    }

    /// Says which parties a step is waiting for.
    pub(super) fn describe_waiting<'r>(&self, parties: impl IntoIterator<Item = &'r Role>) -> String {
        let parties: Vec<String> = parties.into_iter().map(|party| party.title(self.language)).collect();
        say!(self.language, "Waiting for: {parties}", parties = parties.join("; "))
    }

    pub(super) fn describe_waiting_for_commission(&self) -> &'static str {
        if self.is_commission() { "" } else { self.language.say("Waiting for the central commission.") }
    }
}

/// Returns the passphrase that was typed into the usual field.
pub(super) fn passphrase(form: &FormData) -> &str {
    form.get("passphrase").unwrap_or_default()
}

/// Renders a command's output.
pub(super) fn render_output(text: &str) -> Html {
    html! { @if !text.is_empty() { pre { (text) } } }
}
