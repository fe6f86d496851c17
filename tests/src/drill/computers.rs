//! Restores a station's computer from a backup, and replaces it with its spare.

use super::check::{Outcome, Visit};
use super::clerk::{Clerk, SIGNERS, read_text};
use super::election::list_total;
use super::machines::Machines;
use super::schedule::Part;
use crate::program::run;

impl Machines {
    pub(super) async fn back_up(&mut self, station: u32) {
        self.run_while_stopped(station, r#"cp -a "$0" "$0.backup""#).await;
    }

    pub(super) async fn restore(&mut self, station: u32) {
        // The folder may be a mount point, so only its content is replaced.
        self.run_while_stopped(station, r#"find "$0" -mindepth 1 -delete && cp -a "$0.backup/." "$0""#).await;
    }

    /// Stops a station's program, runs a shell script in which `$0` is its folder, and starts it again.
    async fn run_while_stopped(&mut self, station: u32, script: &str) {
        let part = Part::Station(station);
        self.kill(part).await;
        let folder = self.rehearsal.folder().join(part.to_string());
        run("sh".into(), &["-c", script, folder.to_str().unwrap()]).await.ended_with(0);
        self.restart(part).await;
    }

    /// Starts a station's spare computer, and has the members give it their keys.
    pub(super) async fn prepare_spare(&mut self, station: u32) {
        let spare = self.start_computer(station, "spare", "--desk 2").await;
        let clerk = Clerk::open(spare.announced("address")).await;
        self.idle_computer = Some(spare);
        let code = clerk.read_element("/en/spare", r#"id="spare-code""#).await;
        let form = format!("step=write&code={code}&{SIGNERS}");
        let file = self.open_pages(station).await.download("/en/spare", Some(&form)).await;
        let page = clerk.upload("/en/spare", "read", &file).await;
        assert!(page.contains(r#"id="spare-ready""#), "{}", read_text(&page));
    }

    /// Kills a station's computer, and has the members continue on the spare with the figures of the paper list.
    pub(super) async fn take_over(&mut self, station: u32, visits: &[Visit]) {
        let part = Part::Station(station);
        self.kill(part).await;
        self.idle_computer = self.services.insert(part, self.idle_computer.take().unwrap());
        let signed = || visits.iter().filter(|visit| visit.station == station && visit.has_ballot());
        let own = signed().filter(|visit| visit.voter.home == station).count();
        let form = format!(
            "step=take-over&opened=yes&list_total={}&desks=1&own={own}&other={}&offline={}&old=PC-1&new=PC-2\
             &different=yes&{SIGNERS}",
            list_total(station),
            signed().count() - own,
            signed().filter(|visit| visit.outcome == Outcome::OfflineBallot).count(),
        );
        self.open_pages(station).await.submit_expecting("/en/spare", &form, r#"id="report-7""#).await;
    }

    /// Starts the replaced computer for long enough to carry its unsent admissions to the spare.
    pub(super) async fn rescue_admissions(&mut self, station: u32, was_restored: bool) {
        let mut first = self.idle_computer.take().unwrap();
        first.restart().await;
        let clerk = Clerk::open(first.announced("address")).await;
        clerk.submit_expecting("/en/spare", &format!("step=stop&{SIGNERS}"), r#"id="replaced""#).await;
        let file = clerk.download("/en/day/file", None).await;
        first.kill();
        let page = self.open_pages(station).await.upload("/en/spare", "day", &file).await;
        // A restored computer has forgotten some voters, so only the paper list has them all.
        assert_eq!(page.contains(r#"id="paper-list""#), was_restored, "{}", read_text(&page));
    }
}
