//! Writes a support bundle: one text file for a maintainer, which the operator can review before sending it.
//!
//! Two measures keep secrets out. First, nothing meant to hold a secret is copied: key files are left out, and the
//! configuration is regenerated from its values, without comments. Second, the finished text is searched for the
//! contents of the key files and the passphrase, in case they were logged.

use std::fmt::Write as _;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use tamga_keys::PASSPHRASE_VARIABLE;
use tamga_node::config::Config;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::Language;
use zeroize::Zeroizing;

use super::DoctorReport;
use super::process::{RunningNode, log_of, process_of};
use crate::{FAILED, Failure};

/// How many bytes from the end of the node's log file go into a support bundle.
const LOG_BYTES: u64 = 512 * 1024;
/// Secrets with fewer characters than this are not redacted from a support bundle. A four-digit PIN would match inside
/// many unrelated numbers, and a reader could work out the PIN from which digits were removed.
const SECRET_CHARACTERS_MIN: usize = 8;
const REMOVED: &str = "[removed: a secret]";

pub(super) fn write(
    out: &Path,
    config: &Config,
    report: &DoctorReport,
    running: Option<&RunningNode>,
    log: Option<&Path>,
) -> Result<(), Failure> {
    let process = process_of(&config.data_dir);
    let log = log.map(Path::to_owned).or_else(|| log_of(process.as_ref()?));
    let mut text = format!("tamga-node {} · report for a maintainer\n", crate::VERSION);
    let mut part = |name: &str, content: &str| {
        let _ = write!(text, "\n===== {name}\n{}\n", content.trim_end());
    };
    part("doctor", &report.text(Language::En));
    part("configuration, without comments", &config.to_toml().unwrap_or_default());
    if let Some(running) = running {
        part("/readyz", &running.readyz);
        part("/status", &serde_json::to_string_pretty(&running.status).unwrap_or_default());
        part("/certificates", &serde_json::to_string_pretty(&running.certificates).unwrap_or_default());
        part("/witnesses", &running.witnesses());
        part("/metrics", &running.metrics);
    }
    part("files", &files(config));
    match &log {
        Some(path) => part(&format!("end of {}", path.display()), &end_of(path)),
        None => {
            part("log", "not a file: add the output of `journalctl -u tamga-node --since -1h`, or state --log FILE")
        }
    }
    let text = without(text, &secrets(config, process.as_deref()));
    OsDisk.replace(out, text.as_bytes()).map_err(|error| (FAILED, format!("cannot write {}: {error}", out.display())))
}

/// Lists the names, sizes and modes of the node's files, without their contents.
fn files(config: &Config) -> String {
    let mut lines = String::new();
    let mut folders = vec![config.data_dir.clone(), config.keys_dir.clone()];
    while let Some(folder) = folders.pop() {
        let mut entries: Vec<_> = std::fs::read_dir(&folder).into_iter().flatten().filter_map(Result::ok).collect();
        entries.sort_by_key(std::fs::DirEntry::file_name);
        for entry in entries {
            let Ok(about) = entry.metadata() else { continue };
            let mode = std::os::unix::fs::PermissionsExt::mode(&about.permissions()) & 0o7777;
            let _ = writeln!(lines, "{mode:04o} {:>12} {}", about.len(), entry.path().display());
            if about.is_dir() {
                folders.push(entry.path());
            }
        }
    }
    lines
}

fn end_of(path: &Path) -> String {
    let read = || {
        let mut file = std::fs::File::open(path)?;
        let from = file.metadata()?.len().saturating_sub(LOG_BYTES);
        file.seek(SeekFrom::Start(from))?;
        let mut bytes = Vec::new();
        file.take(LOG_BYTES).read_to_end(&mut bytes)?;
        Ok::<_, std::io::Error>(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_else(|error| format!("cannot read it: {error}"))
}

/// Reads a key or passphrase file so that its secret can be redacted. The text is decoded in the same way as in the
/// node, so files saved on Windows work too.
fn read_secret(path: &Path) -> Option<Zeroizing<String>> {
    tamga_keys::decode_text(&Zeroizing::new(std::fs::read(path).ok()?))
}

/// Collects the strings to redact: key file contents in each common encoding, and passphrases.
fn secrets(config: &Config, process: Option<&Path>) -> Vec<Zeroizing<String>> {
    let mut secrets: Vec<Zeroizing<String>> = Vec::new();
    let mut files: Vec<PathBuf> = config.public.key.iter().cloned().collect();
    for folder in [config.keys_dir.clone(), config.keys_dir.join("next"), config.keys_dir.join("previous")] {
        let keys = std::fs::read_dir(folder).into_iter().flatten().filter_map(Result::ok).map(|entry| entry.path());
        files.extend(keys.filter(|path| path.extension().is_some_and(|end| end == "key")));
    }
    for text in files.iter().filter_map(|path| read_secret(path)) {
        let mut lines = text.lines();
        // The first line of an encrypted key file holds the public key, which also appears in the status.
        let first = lines.next().unwrap_or_default();
        if let Some(digits) = first.strip_prefix("tamga-key/v1 ").and_then(|rest| rest.split(' ').nth(1)) {
            secrets.extend(notations(digits));
        }
        secrets
            .extend(lines.filter(|line| !line.starts_with("-----")).map(|line| Zeroizing::new(line.trim().to_owned())));
    }
    let variable = std::env::var(PASSPHRASE_VARIABLE).ok();
    secrets.extend(variable.into_iter().map(Zeroizing::new));
    if let Some(process) = process {
        secrets.extend(passphrases_of(process));
    }
    secrets.retain(|secret| secret.len() >= SECRET_CHARACTERS_MIN);
    // Longest first, so that redacting a substring does not hide a longer secret from the search.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    secrets
}

fn notations(digits: &str) -> Vec<Zeroizing<String>> {
    let Ok(bytes) = hex::decode(digits).map(Zeroizing::new) else { return vec![Zeroizing::new(digits.to_owned())] };
    let decimal: Vec<String> = bytes.iter().map(u8::to_string).collect();
    let all = [
        hex::encode(&*bytes),
        hex::encode_upper(&*bytes),
        STANDARD.encode(&*bytes),
        STANDARD_NO_PAD.encode(&*bytes),
        URL_SAFE_NO_PAD.encode(&*bytes),
        decimal.join(", "),
    ];
    all.map(Zeroizing::new).into()
}

/// Returns the passphrases given to the running node through an environment variable or a file.
fn passphrases_of(process: &Path) -> Vec<Zeroizing<String>> {
    let read_list = |name: &str| {
        let bytes = std::fs::read(process.join(name)).map(Zeroizing::new).unwrap_or_default();
        bytes.split(|byte| *byte == 0).map(|word| String::from_utf8_lossy(word).into_owned()).collect::<Vec<_>>()
    };
    let variable = format!("{PASSPHRASE_VARIABLE}=");
    let mut found: Vec<_> = read_list("environ")
        .into_iter()
        .map(Zeroizing::new)
        .filter_map(|word| Some(Zeroizing::new(word.strip_prefix(&variable)?.to_owned())))
        .collect();
    let mut arguments = read_list("cmdline").into_iter();
    while let Some(word) = arguments.next() {
        let file = match word.strip_prefix("--passphrase-file") {
            Some("") => arguments.next(),
            Some(rest) => rest.strip_prefix('=').map(str::to_owned),
            None => None,
        };
        let file = file.map(|file| process.join("cwd").join(file));
        let text = file.and_then(|file| read_secret(&file));
        found.extend(text.and_then(|text| Some(Zeroizing::new(text.lines().next()?.to_owned()))));
    }
    found
}

fn without(mut text: String, secrets: &[Zeroizing<String>]) -> String {
    for secret in secrets.iter().filter(|secret| !secret.is_empty()) {
        if text.contains(secret.as_str()) {
            text = text.replace(secret.as_str(), REMOVED);
        }
    }
    text
}
