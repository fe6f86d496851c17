//! Reloads TLS certificates while the node is running.
//!
//! | certificate | location | presented |
//! |---|---|---|
//! | public | `[public] certificate` and `key`; defaults to the node's own | once both files are complete and match |
//! | the node's own, for peers | `keys_dir/tls.crt`, `tls.key` | while its key is the registered one |
//! | its successor | `keys_dir/next/tls.crt`, `tls.key` | once a decision registers it, without a restart |
//!
//! Nodes only check each other's keys, so a node's own certificate never expires for its peers. Readers' software does
//! check dates, so the node warns 30 days before the public certificate expires (in
//! `tamga_certificate_expires_seconds`, the log and `/certificates`).

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Serialize;
use tamga_keys::{KeyFileError, read_text};
use tamga_ledger::ids::Digest;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_server::tls::{CertificateProblem, RELOAD_INTERVAL, find_problems};
use tokio::sync::watch;

use super::Stop;
use super::tls::{ReloadableCertificate, TlsIdentity};
use crate::config::{Config, Public};
use crate::core::Roster;
use crate::keys::{KeyError, Passphrases, load_tls};
use crate::run::{NodeDeps, RunError};

/// The node logs a daily warning about a certificate that expires within this many seconds.
const WARN_S: i64 = 30 * DAY_S;
/// When a certificate expires within this many seconds, the node logs errors instead of warnings.
const URGENT_S: i64 = 7 * DAY_S;
const DAY_S: i64 = 86_400;

/// The response of the admin listener's `/certificates`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CertificatesStatus {
    /// The SHA-256 of the public listener's certificate key (its SubjectPublicKeyInfo).
    pub public_spki_sha256: Digest,
    /// The file that holds the public listener's certificate.
    pub public_file: PathBuf,
    /// When the public listener's certificate expires, in Unix seconds.
    pub public_not_after_s: i64,
    /// The number of whole days until the public listener's certificate expires. Negative if it has expired.
    pub public_days_left: i64,
    /// If the public listener's certificate file has changed but is not being used, this says why.
    pub public_fault: Option<String>,
    /// The SHA-256 of the certificate key (SubjectPublicKeyInfo) that this node presents to other nodes.
    pub peer_spki_sha256: Digest,
    /// The SHA-256 of the SubjectPublicKeyInfo of a replacement peer key that is installed but not yet registered.
    pub peer_next_spki_sha256: Option<Digest>,
}

/// The certificates of a running node. Clones share the same state.
#[derive(Debug, Clone)]
pub struct Certificates {
    inner: Arc<CertificateStore>,
}

#[derive(Debug)]
struct CertificateStore {
    node: u32,
    keys_dir: PathBuf,
    files: Option<CertificateFiles>,
    check: Duration,
    deps: CertificateDeps,
    public: ReloadableCertificate,
    peer: ReloadableCertificate,
    /// The node's own TLS certificate and key, as loaded at startup.
    own: TlsIdentity,
    now: Mutex<CurrentCertificates>,
}

struct CertificateDeps {
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    blocking: Arc<dyn BlockingExecutor>,
    passphrases: Passphrases,
}

impl std::fmt::Debug for CertificateDeps {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("CertificateSeams")
    }
}

/// The paths of the public certificate and its key.
#[derive(Debug, Clone)]
struct CertificateFiles {
    certificate: PathBuf,
    key: PathBuf,
}

#[derive(Debug)]
struct CurrentCertificates {
    public: TlsIdentity,
    peer: TlsIdentity,
    next: Option<Digest>,
    fault: Option<String>,
    warned_s: i64,
}

impl CertificateFiles {
    fn from_config(public: &Public) -> Result<Option<Self>, RunError> {
        match (&public.certificate, &public.key) {
            (Some(certificate), Some(key)) => Ok(Some(Self { certificate: certificate.clone(), key: key.clone() })),
            (None, None) => Ok(None),
            _ => Err(RunError::Config {
                field: "public",
                what: "certificate and key are stated together, or neither".to_owned(),
            }),
        }
    }

    fn read(&self, disk: &dyn Disk) -> Result<TlsIdentity, KeyError> {
        let certificate = read_text(disk, &self.certificate)?;
        let key = read_text(disk, &self.key)?;
        let fault = |what: String| KeyError::Tls { path: self.certificate.clone(), what };
        TlsIdentity::from_pem(&certificate, &key).map_err(|error| fault(error.to_string()))
    }
}

impl Certificates {
    /// Loads the initial certificates. The public one comes from the configured files, or else is the node's own.
    ///
    /// # Errors
    /// [`RunError::Config`] if only one of certificate and key is configured, or [`RunError::Keys`] if they are
    /// unreadable or do not match.
    pub fn open(config: &Config, deps: &NodeDeps, own: &TlsIdentity) -> Result<Self, RunError> {
        let files = CertificateFiles::from_config(&config.public)?;
        let public = files.as_ref().map(|files| files.read(&*deps.disk)).transpose()?;
        let public = public.unwrap_or_else(|| own.clone());
        let inner = CertificateStore {
            node: config.node,
            keys_dir: config.keys_dir.clone(),
            files,
            check: config.public.certificate_check_ms.map_or(RELOAD_INTERVAL, Duration::from_millis),
            deps: CertificateDeps {
                disk: Arc::clone(&deps.disk),
                clock: Arc::clone(&deps.clock),
                blocking: Arc::clone(&deps.blocking),
                passphrases: deps.passphrases.clone(),
            },
            public: ReloadableCertificate::new(&public)?,
            peer: ReloadableCertificate::new(own)?,
            own: own.clone(),
            now: Mutex::new(CurrentCertificates { public, peer: own.clone(), next: None, fault: None, warned_s: 0 }),
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// Returns the certificate that the public listener presents.
    #[must_use]
    pub fn public(&self) -> ReloadableCertificate {
        self.inner.public.clone()
    }

    /// Returns the certificate that the peer listener and the dialer present to other nodes.
    #[must_use]
    pub fn peer(&self) -> ReloadableCertificate {
        self.inner.peer.clone()
    }

    /// Returns the certificates' status for operators.
    #[must_use]
    pub fn status(&self) -> CertificatesStatus {
        let now = self.inner.now.lock();
        let not_after_s = now.public.valid_s().1;
        let file = self.inner.files.as_ref().map(|files| files.certificate.clone());
        CertificatesStatus {
            public_spki_sha256: now.public.spki_sha256(),
            public_file: file.unwrap_or_else(|| self.inner.keys_dir.join("tls.crt")),
            public_not_after_s: not_after_s,
            public_days_left: (not_after_s - self.inner.clock_s()).div_euclid(DAY_S),
            public_fault: now.fault.clone(),
            peer_spki_sha256: now.peer.spki_sha256(),
            peer_next_spki_sha256: now.next,
        }
    }

    /// Reloads the certificates periodically and whenever the roster changes, until `stop` is signalled.
    pub async fn keep(self, nodes: watch::Receiver<Arc<Roster>>, stop: Stop) {
        self.keep_for_election(nodes, || 0, stop).await;
    }

    /// Like [`keep`](Self::keep), but also warns if the public certificate expires before the results are in.
    /// `closing_ms` returns when the last station closes, and may block.
    pub(crate) async fn keep_for_election(
        self,
        mut nodes: watch::Receiver<Arc<Roster>>,
        closing_ms: impl Fn() -> u64 + Clone + Send + 'static,
        stop: Stop,
    ) {
        let stopped = stop.stopped();
        tokio::pin!(stopped);
        loop {
            let roster = Arc::clone(&nodes.borrow_and_update());
            let inner = Arc::clone(&self.inner);
            let registered = roster.get(self.inner.node).map(|node| node.keys.tls_spki_sha256);
            let closing_ms = closing_ms.clone();
            self.inner.deps.blocking.run(move || inner.refresh(registered, closing_ms())).await;
            tokio::select! {
                biased;
                () = &mut stopped => return,
                changed = nodes.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(self.inner.check) => {}
            }
        }
    }
}

impl CertificateStore {
    fn clock_s(&self) -> i64 {
        i64::try_from(self.deps.clock.now_ms() / 1_000).unwrap_or(i64::MAX)
    }

    /// Updates the public and peer certificates, and warns of expiry. Blocks.
    fn refresh(&self, registered: Option<Digest>, closing_ms: u64) {
        let mut now = self.now.lock();
        self.refresh_peer(&mut now, registered);
        self.refresh_public(&mut now);
        self.warn(&mut now, closing_ms);
    }

    /// Switches the peer certificate to the one whose key is registered in the ledger. That is either the node's
    /// original certificate or its replacement.
    fn refresh_peer(&self, now: &mut CurrentCertificates, registered: Option<Digest>) {
        let folder = self.keys_dir.join("next");
        let next = match load_tls(&*self.deps.disk, &folder, &self.deps.passphrases) {
            Ok((next, _)) => Some(next),
            Err(KeyError::File(KeyFileError::Io { source, .. })) if source.kind() == std::io::ErrorKind::NotFound => {
                None
            }
            Err(error) => {
                tracing::warn!(%error, "the next TLS key cannot be read yet");
                None
            }
        };
        now.next = next.as_ref().map(TlsIdentity::spki_sha256).filter(|pin| Some(*pin) != registered);
        let candidates = next.iter().chain([&self.own]);
        let Some(due) = candidates.into_iter().find(|one| Some(one.spki_sha256()) == registered) else { return };
        if due.spki_sha256() == now.peer.spki_sha256() {
            return;
        }
        match self.peer.show(due) {
            Ok(()) => {
                tracing::info!(spki_sha256 = %due.spki_sha256(), "now presenting the newly registered TLS key to peers");
                now.peer = due.clone();
            }
            Err(error) => tracing::error!(%error, "cannot present the registered TLS key"),
        }
    }

    /// Reloads the public certificate from the configured files, or uses the peer certificate if none are configured.
    fn refresh_public(&self, now: &mut CurrentCertificates) {
        let read = match &self.files {
            Some(files) => files.read(&*self.deps.disk),
            None => Ok(now.peer.clone()),
        };
        let fault = match read {
            Ok(found) if found.certificate_pem() == now.public.certificate_pem() => None,
            Ok(found) => match self.public.show(&found) {
                Ok(()) => {
                    tracing::info!(spki_sha256 = %found.spki_sha256(), "reloaded the public certificate");
                    (now.public, now.warned_s) = (found, 0);
                    None
                }
                Err(error) => Some(error.to_string()),
            },
            // A renewal may be only half written. The next check tries again.
            Err(error) => Some(error.to_string()),
        };
        if let Some(fault) = fault.as_ref().filter(|fault| now.fault.as_ref() != Some(*fault)) {
            tracing::warn!(fault, "the certificate files are incomplete; still presenting the previous certificate");
        }
        now.fault = fault;
    }

    fn warn(&self, now: &mut CurrentCertificates, closing_ms: u64) {
        let clock_s = self.clock_s();
        let not_after_s = now.public.valid_s().1;
        let left_s = not_after_s.saturating_sub(clock_s);
        metrics::gauge!("tamga_certificate_expires_seconds").set(left_s as f64);
        let problems = find_problems(now.public.certificate(), None, self.deps.clock.now_ms(), closing_ms);
        if (left_s > WARN_S && problems.is_empty()) || !is_warning_due(clock_s, now.warned_s) {
            return;
        }
        now.warned_s = clock_s;
        let days = left_s.div_euclid(DAY_S);
        if problems.contains(&CertificateProblem::NotYetValid) {
            tracing::error!("the public certificate is not valid yet: check this machine's clock");
        } else if left_s > WARN_S {
            tracing::warn!(days, "the public certificate expires before the results are in: check that it is renewed");
        } else if left_s > URGENT_S {
            tracing::warn!(days, "the public certificate expires soon: renew it and replace its files");
        } else {
            tracing::error!(
                days,
                "the public certificate has expired or expires within a week; browsers reject an expired certificate"
            );
        }
    }
}

/// Returns whether at least a day has passed since the last certificate warning, so that another one is due. Also
/// returns `true` if the last warning is dated in the future, so that a clock error cannot suppress warnings.
fn is_warning_due(clock_s: i64, warned_s: i64) -> bool {
    !(0..DAY_S).contains(&clock_s.saturating_sub(warned_s))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expiry_warnings_resume_after_a_fast_clock_is_corrected() {
        let now_s = 1_800_000_000;
        assert!(is_warning_due(now_s, 0), "the first one");
        assert!(!is_warning_due(now_s, now_s) && !is_warning_due(now_s + DAY_S - 1, now_s));
        assert!(is_warning_due(now_s + DAY_S, now_s));
        let ahead_s = now_s + 3_650 * DAY_S;
        assert!(is_warning_due(ahead_s, now_s) && is_warning_due(now_s, ahead_s));
    }
}
