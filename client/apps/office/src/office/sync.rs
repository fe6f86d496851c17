//! Uploads the files in `outbox`, and downloads the other parties' files into `shared`.
//!
//! Both follow from comparing digests, so nothing is lost if either side stops, and an office whose exchange is down
//! still has everything that it downloaded before.

use super::exchange::{Call, PATH, format_token};
use super::files::{LISTING_FILE, read_checked};
use super::party::{Index, Invitation, Item, ROUNDS, Role, digest_of};
use super::{Office, stored, write};
use crate::live_pages::Translations;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::time::Duration;
use tamga_enrolment::{EnrolmentError, HexBytes, ServiceConnection};
use tamga_words::say;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, Failure, library_error};

const RETRY_AFTER: Duration = Duration::from_secs(3);
const PARTIES_MAX: usize = 1_024;

pub(super) async fn call<R: DeserializeOwned>(
    invitation: &Invitation,
    secret: &str,
    call: &Call,
) -> Result<R, Failure> {
    let json = serde_json::to_string(call).map_err(|error| library_error(error.to_string()))?;
    let connection = ServiceConnection::with_code(&invitation.address, &invitation.code).map_err(library_error)?;
    connection.call(PATH, Some(&format_token(invitation, secret)), json).await.map_err(|error| match error {
        // The error's own text speaks of the enrolment service.
        EnrolmentError::Unreachable(cause) => library_error(cause),
        other => library_error(other),
    })
}

pub(super) async fn keep_syncing(office: Arc<Office>) {
    let mut known = None;
    loop {
        let request = Call::List(known);
        let invitation = office.invitation();
        let listing = tokio::select! {
            listing = call::<Index>(&invitation, &office.settings.secret, &request) => listing,
            () = office.published.notified() => {
                known = None;
                continue;
            }
        };
        known = listing.as_ref().ok().map(Index::version);
        let outcome = match listing {
            Ok(listing) => apply_listing(&office, &listing).await,
            Err(failure) => Err(failure),
        };
        let outage = outcome.err().map(Translations::from).map(|error| {
            Translations::new(|one| {
                say!(one, "Files cannot be exchanged with the commission's server: {error}", error = error.get(one))
            })
        });
        let has_failed = outage.is_some();
        *lock(&office.machine.outage) = outage;
        if has_failed {
            known = None;
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }
}

async fn apply_listing(office: &Office, listing: &Index) -> CliResult {
    let invitation = &office.invitation();
    let secret = &office.settings.secret;
    let own = &office.settings.role;
    for (round, item) in ROUNDS.flat_map(|round| Item::PUBLIC.map(|item| (round, item))) {
        let name = item.file_name(own, round);
        let file = stored(office.folder.join("outbox").join(&name)).with_limit(item.bytes_max() as u64);
        let Some(bytes) = read_checked(&file).map_err(library_error)? else { continue };
        if listing.files.get(&name) != Some(&digest_of(&bytes)) {
            call::<()>(invitation, secret, &Call::Upload { round, item, bytes: HexBytes(bytes) }).await?;
        }
    }
    let earlier = office.listing();
    let parties: Vec<Role> =
        listing.parties.iter().filter(|party| party.is_valid()).take(PARTIES_MAX).cloned().collect();
    let mut wanted = Vec::new();
    // The names are built here, so the exchange cannot choose a path.
    for round in ROUNDS {
        wanted.extend(parties.iter().flat_map(|party| Item::PUBLIC.map(|item| (item, item.file_name(party, round)))));
        wanted.push((Item::Access, Item::Access.file_name(own, round)));
    }
    let mut downloaded = Index { parties, ..Index::default() };
    for (item, name) in wanted {
        let Some(mut digest) = listing.files.get(&name).copied() else { continue };
        let path = office.folder.join("shared").join(&name);
        if earlier.files.get(&name) != Some(&digest) || !path.is_file() {
            let HexBytes(bytes) = call(invitation, secret, &Call::Download(name.clone())).await?;
            if bytes.len() > item.bytes_max() {
                continue;
            }
            digest = digest_of(&bytes);
            write(&path, bytes)?;
        }
        downloaded.files.insert(name, digest);
    }
    if downloaded != *earlier {
        stored(office.folder.join(LISTING_FILE)).write_json(&downloaded).map_err(library_error)?;
        *lock(&office.listing) = Arc::new(downloaded);
    }
    Ok(())
}
