//! Makes and revokes an inbox's personal links, and erases what it knows about people.

use super::args::{InboxInviteArgs, InboxRole};
use super::{NAME, open_inbox};
use crate::support::error::{CliResult, Failure, invalid_file, join_errors, library_error};
use crate::support::files::write_file;
use crate::support::session::Session;
use serde::Serialize;
use serde_json::json;
use std::path::Path;
use tamga_inbox::{
    ErasureReport, Inbox, Invitation, Invitee, PEOPLE_COLUMNS_FILE, Role, describe_repeated_rows, erase_contacts,
    read_people_table, render_cards_file, tabulate_links,
};
use tamga_spreadsheets::Form;
use tamga_words::say;

/// The number of a table's errors that are printed.
const ERRORS_SHOWN_MAX: usize = 100;

#[derive(Serialize)]
struct LinkOutput<'a> {
    person: u32,
    role: Role,
    name: &'a str,
    stations: &'a [u32],
    link: &'a str,
}

impl<'a> LinkOutput<'a> {
    fn new((invitee, invitation): (&'a Invitee, &'a Invitation)) -> Self {
        let Invitee { role, name, stations, .. } = invitee;
        Self { person: invitation.person, role: *role, name, stations, link: &invitation.link }
    }
}

pub(super) fn invite(arguments: &InboxInviteArgs, session: &Session) -> CliResult {
    let language = session.language();
    let inbox = open_inbox(&arguments.inbox.folder, session.disk())?;
    let invitees = read_invitees(arguments, &inbox, session)?;
    let invitations = inbox.invite(&invitees, None).map_err(library_error)?;
    let links: Vec<_> = invitees.iter().zip(&invitations).map(LinkOutput::new).collect();
    // The links are printed first, because they cannot be shown again if the file cannot be written.
    session.print(NAME, "written", &json!({ "links": links }), || {
        let format = |LinkOutput { person, link, name, .. }: &LinkOutput<'_>| format!("{person:>5}  {link}  {name}");
        let lines = links.iter().map(format).collect::<Vec<_>>().join("\n");
        format!("{lines}\n{}", language.say("Print or copy these links now. The inbox cannot show them again."))
    });
    if inbox.url().starts_with("http:") {
        session
            .print_notice(language.say("Warning: the inbox has no --url, so these links work only on this machine."));
    }
    if invitees.iter().any(|invitee| invitee.role == Role::Coordinator) {
        session.print_notice(
            language
                .say("A coordinator can read earlier contact details only with a link made on a coordinator's page."),
        );
    }
    if invitees.iter().any(|invitee| invitee.role == Role::Caller) {
        session.print_notice(
            language.say("A caller can read earlier contact details only with a link made on a coordinator's page."),
        );
    }
    if let Some(path) = &arguments.out {
        let form = path.extension().and_then(|ending| Form::of_ending(ending.to_str()?)).unwrap_or(Form::Csv);
        write_file(
            session.disk(),
            path,
            &tabulate_links(inbox.election(), &invitees, &invitations, language).write(form).map_err(library_error)?,
        )?;
    }
    let write = |path| {
        write_file(
            session.disk(),
            path,
            render_cards_file(inbox.election(), &invitees, &invitations, language).as_bytes(),
        )
    };
    arguments.cards.as_deref().map_or(Ok(()), write)
}

fn read_invitees(arguments: &InboxInviteArgs, inbox: &Inbox, session: &Session) -> Result<Vec<Invitee>, Failure> {
    let Some(path) = &arguments.table else {
        let role = match arguments.role {
            InboxRole::Volunteer => Role::Volunteer,
            InboxRole::Typist => Role::Typist,
            InboxRole::Coordinator => Role::Coordinator,
            InboxRole::Caller => Role::Caller,
        };
        let name = arguments.name.clone().unwrap_or_default();
        let phone = arguments.phone.clone().unwrap_or_default();
        let stations = arguments.station.iter().map(|typed| inbox.election().stations().find(typed));
        let stations = stations.collect::<Result<_, _>>().map_err(library_error)?;
        return Ok(vec![Invitee { role, name, phone, stations, region: arguments.region.clone().unwrap_or_default() }]);
    };
    let mut file = arguments.reading.read(path, Some(inbox.folder().join(PEOPLE_COLUMNS_FILE)), &**session.disk())?;
    let rows = file
        .import(session, |input| read_people_table(input, inbox.election()))
        .map_err(|errors| join_errors(errors.iter().take(ERRORS_SHOWN_MAX).map(|error| invalid_file(path, error))))?;
    let count = rows.len();
    let invitees = if arguments.again { rows } else { inbox.select_uninvited(&rows, None).map_err(library_error)? };
    file.save(session)?;
    file.input.reading().describe_notices(session.language()).iter().for_each(|line| session.print_notice(line));
    let text = describe_repeated_rows(count - invitees.len(), session.language());
    text.lines().for_each(|line| session.print_notice(line));
    Ok(invitees)
}

pub(super) fn revoke(inbox: &Inbox, person: u32, session: &Session) -> CliResult {
    inbox.revoke(person).map_err(library_error)?;
    let text = || say!(session.language(), "Link number {person} is revoked.", person);
    session.print(NAME, "written", &json!({ "revoked": person }), text);
    Ok(())
}

pub(super) fn erase(folder: &Path, links: bool, session: &Session) -> CliResult {
    let language = session.language();
    let done = language.say("All names and phone numbers are erased.");
    // This must work even if the inbox is too damaged to be opened.
    erase_contacts(&**session.disk(), folder).map_err(library_error)?;
    let erased = open_inbox(folder, session.disk()).and_then(|inbox| inbox.erase(links).map_err(library_error));
    let erased = erased.inspect_err(|_| session.print_notice(done))?;
    session.print(NAME, "written", &erased, || {
        let ErasureReport { photographs, links, unchecked_copies } = erased;
        let details = say!(
            language,
            "Unmasked or unused photographs erased: {photographs}. Links erased: {links}.\n\
             Copies that remain although nobody has checked them for faces and names: {unchecked_copies}.\n\
             Also destroy your tables of volunteers, printed cards and backups.",
            photographs,
            links,
            unchecked_copies
        );
        format!("{done}\n{details}")
    });
    Ok(())
}
