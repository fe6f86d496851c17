//! Tests of key files: both Tamga and OpenSSL can read what we write, and invalid files are refused.

#![allow(clippy::unwrap_used, reason = "a test")]

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use ed25519_dalek::SigningKey;
use proptest::prelude::*;
use tamga_keys::{
    EncryptError, KeyFile, KeyFileError, Passphrase, PassphraseError, Passphrases, Purpose, check_mode, is_encrypted,
    protect_pem, read_key, rewrite_key, unprotect_pem, write_key,
};
use tamga_ledger::sign::public_key;
use tamga_platform::disk::{Disk as _, MemDisk, OsDisk};
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;

const PHRASE: &str = "correct horse battery staple";

fn key() -> SigningKey {
    SigningKey::from_bytes(&[7; 32])
}

fn folder() -> &'static Path {
    Path::new("/keys")
}

fn sealed(disk: &MemDisk) {
    disk.create_dir_all(folder()).unwrap();
    let passphrase = Passphrase::new(PHRASE);
    let entropy = SeededEntropy::new(1);
    write_key(disk, folder(), Purpose::Cosigner, &key(), Some((&passphrase, &entropy))).unwrap();
}

#[test]
fn an_encrypted_key_opens_with_its_passphrase_and_with_no_other() {
    let disk = MemDisk::default();
    sealed(&disk);
    let file = KeyFile::read(&disk, folder(), Purpose::Cosigner).unwrap();
    assert!(!file.is_clear());
    assert_eq!(file.public_key(), public_key(&key()), "known without a passphrase");
    let opened = file.unlock(&Passphrases::fixed(PHRASE)).unwrap();
    assert_eq!(opened.signer().public_key(), public_key(&key()));
    let error = file.unlock(&Passphrases::fixed("correct horse battery stapler")).unwrap_err();
    assert!(matches!(error, KeyFileError::Encryption { source: EncryptError::Passphrase, .. }), "{error}");
    let error = file.unlock(&Passphrases::nowhere()).unwrap_err();
    assert!(matches!(error, KeyFileError::Passphrase { source: PassphraseError::None, .. }), "{error}");
    let bytes = disk.read(&folder().join("cosigner.key"), 65_536).unwrap();
    let secret = hex::encode(key().to_bytes());
    assert!(!String::from_utf8(bytes).unwrap().contains(&secret), "nothing of the secret is in the file");
}

#[test]
fn changing_the_passphrase_keeps_the_key() {
    let disk = MemDisk::default();
    sealed(&disk);
    let other = Passphrase::new("another passphrase");
    let entropy = SeededEntropy::new(2);
    rewrite_key(&disk, folder(), Purpose::Cosigner, &key(), (&other, &entropy)).unwrap();
    read_key(&disk, folder(), Purpose::Cosigner, &Passphrases::fixed(PHRASE)).unwrap_err();
    let opened = read_key(&disk, folder(), Purpose::Cosigner, &Passphrases::fixed(other.as_str())).unwrap();
    assert_eq!(opened.signer().public_key(), public_key(&key()));
}

#[test]
fn key_file_with_mismatched_secret_and_public_keys_is_rejected() {
    let disk = MemDisk::default();
    sealed(&disk);
    let path = folder().join("cosigner.key");
    let text = String::from_utf8(disk.read(&path, 65_536).unwrap()).unwrap();
    let own = public_key(&key()).to_string();
    let other = public_key(&SigningKey::from_bytes(&[8; 32])).to_string();
    disk.replace(&path, text.replace(&own, &other).as_bytes()).unwrap();
    let error = read_key(&disk, folder(), Purpose::Cosigner, &Passphrases::fixed(PHRASE)).unwrap_err();
    assert!(matches!(error, KeyFileError::OtherKey { .. }), "{error}");
}

#[test]
fn a_file_that_would_cost_too_much_to_open_is_refused_at_once() {
    if rerun_with_real_cost("a_file_that_would_cost_too_much_to_open_is_refused_at_once") {
        return;
    }
    // N = 2^30 with r = 8 would need a tebibyte of memory.
    let passphrase = Passphrase::new(PHRASE);
    let entropy = SeededEntropy::new(1);
    let disk = MemDisk::default();
    sealed(&disk);
    let text = String::from_utf8(disk.read(&folder().join("cosigner.key"), 65_536).unwrap()).unwrap();
    let pem = text.split_once('\n').unwrap().1;
    let (_, document) = pkcs8::Document::from_pem(pem).unwrap();
    let mut der = document.as_bytes().to_vec();
    // Replace INTEGER 16384 (02 02 40 00) with 0, 32767 and 1.
    let at = der.windows(4).position(|four| four == [2, 2, 0x40, 0]).unwrap();
    for bytes in [[0, 0], [0x7f, 0xff], [0, 1]] {
        der[at + 2..at + 4].copy_from_slice(&bytes);
        let Ok(document) = pkcs8::Document::try_from(der.as_slice()) else { continue };
        let pem = document.to_pem("ENCRYPTED PRIVATE KEY", pkcs8::LineEnding::LF).unwrap();
        let error = unprotect_pem(&pem, &passphrase).unwrap_err();
        assert!(matches!(error, EncryptError::Cost | EncryptError::Algorithm), "{error}");
    }
    let clear = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIAcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcH\n-----END PRIVATE KEY-----\n";
    let sealed = protect_pem(clear, &passphrase, &entropy).unwrap();
    assert!(is_encrypted(&sealed) && !is_encrypted(clear));
    assert_eq!(unprotect_pem(&sealed, &passphrase).unwrap().as_str(), clear);
    assert_eq!(protect_pem(&sealed, &passphrase, &entropy), Err(EncryptError::Malformed), "not twice");
}

#[test]
fn unencrypted_keys_are_recognised_and_key_files_are_never_overwritten() {
    let disk = MemDisk::default();
    disk.create_dir_all(folder()).unwrap();
    write_key(&disk, folder(), Purpose::Log, &key(), None).unwrap();
    let file = KeyFile::read(&disk, folder(), Purpose::Log).unwrap();
    assert!(file.is_clear());
    assert_eq!(file.unlock(&Passphrases::nowhere()).unwrap().signer().public_key(), public_key(&key()));
    let again = write_key(&disk, folder(), Purpose::Log, &key(), None).unwrap_err();
    assert!(matches!(again, KeyFileError::Io { source, .. } if source.kind() == std::io::ErrorKind::AlreadyExists));
}

/// Runs a test again in a process that encrypts keys as a released program does. Returns `false` in that process.
fn rerun_with_real_cost(test: &str) -> bool {
    const WEAK_KEYS: &str = "TAMGA_WEAK_TEST_KEYS";
    if std::env::var_os(WEAK_KEYS).is_none() {
        return false;
    }
    let mut command = Command::new(std::env::current_exe().unwrap());
    let output = command
        .args(["--include-ignored", "--exact", &format!("files::{test}")])
        .env_remove(WEAK_KEYS)
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    true
}

#[test]
fn new_files_get_the_documented_scrypt_cost() {
    if rerun_with_real_cost("new_files_get_the_documented_scrypt_cost") {
        return;
    }
    let pem = tamga_keys::encrypt_secret_key(&[7; 32], &Passphrase::new(PHRASE), &SeededEntropy::new(3)).unwrap();
    let (_, document) = pkcs8::Document::from_pem(&pem).unwrap();
    let info: pkcs8::EncryptedPrivateKeyInfoOwned = document.decode_msg().unwrap();
    let scrypt = info.encryption_algorithm.pbes2().unwrap().kdf.scrypt().unwrap();
    assert_eq!((scrypt.cost_parameter, scrypt.block_size, scrypt.parallelization), (1 << 14, 8, 5));
}

#[test]
#[ignore = ".ci/run: needs OpenSSL"]
fn key_files_are_interoperable_with_openssl() {
    if rerun_with_real_cost("key_files_are_interoperable_with_openssl") {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let passphrase = Passphrase::new(PHRASE);
    write_key(&OsDisk, folder.path(), Purpose::Record, &key(), Some((&passphrase, &SeededEntropy::new(3)))).unwrap();
    let path = folder.path().join("record.key");
    let openssl = |arguments: &[&str]| {
        let output = Command::new("openssl").args(arguments).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    };
    // A DER public key (RFC 8410) is a 12-byte prefix followed by the key.
    let pass = format!("pass:{PHRASE}");
    let public = openssl(&["pkey", "-in", path.to_str().unwrap(), "-passin", &pass, "-pubout", "-outform", "DER"]);
    assert_eq!(public[12..], public_key(&key()).0);
    // Now read OpenSSL's files, encrypted with its scrypt and with its default key derivation.
    let theirs = folder.path().join("theirs.pem");
    let clear = folder.path().join("clear.pem");
    openssl(&["genpkey", "-algorithm", "ed25519", "-out", clear.to_str().unwrap()]);
    for more in [&["-scrypt"][..], &["-v2", "aes-256-cbc"]] {
        let mut arguments = vec!["pkcs8", "-topk8", "-in", clear.to_str().unwrap(), "-out", theirs.to_str().unwrap()];
        arguments.extend(["-passout", &pass]);
        arguments.extend(more);
        openssl(&arguments);
        let opened = unprotect_pem(&std::fs::read_to_string(&theirs).unwrap(), &passphrase).unwrap();
        assert_eq!(opened.as_str(), std::fs::read_to_string(&clear).unwrap(), "{more:?}");
    }
}

#[test]
fn permissive_file_modes_are_rejected_for_keys_and_passphrases() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("passphrase");
    std::fs::write(&path, format!("{PHRASE}\nnot this line\n")).unwrap();
    let set = |mode| std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
    let source = || Passphrases::choose(Some(&path), None);
    for mode in [0o640, 0o604] {
        set(mode);
        assert!(matches!(check_mode(&path), Err(KeyFileError::Mode { .. })));
        let error = source().get().unwrap_err().to_string();
        assert!(error.contains("chmod 600"), "{error}");
    }
    set(0o600);
    check_mode(&path).unwrap();
    assert_eq!(source().get_new().unwrap().as_str(), PHRASE);
    std::fs::write(&path, "short").unwrap();
    assert!(matches!(source().get_new(), Err(PassphraseError::Short)));
    std::fs::write(&path, vec![b'x'; 4_096]).unwrap();
    assert!(source().get().is_err());
    std::fs::write(&path, "\n").unwrap();
    assert!(source().get().is_err());
}

/// A new public key is handed out immediately, so the secret key must already be durable by then.
#[test]
fn a_new_key_survives_a_power_cut() {
    let disk = SimDisk::new(1);
    disk.create_dir_all(folder()).unwrap();
    write_key(&disk, folder(), Purpose::Record, &key(), None).unwrap();
    disk.power_loss();
    let read = read_key(&disk, folder(), Purpose::Record, &Passphrases::nowhere()).unwrap();
    assert_eq!(read.signer().public_key(), public_key(&key()));
}

/// For `LoadCredential=` with `User=`, systemd creates a root-owned file with mode 0400 and an access control list for
/// that user.
#[test]
#[ignore = ".ci/run: needs a file system with access control lists"]
fn systemd_credential_with_an_acl_for_this_user_is_accepted() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("passphrase");
    std::fs::write(&path, PHRASE).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o400)).unwrap();
    let lend = |user: u32, other: u16| {
        let owner = 0x01_u16;
        let named = 0x02;
        let group = 0x04;
        let mask = 0x10;
        let others = 0x20;
        let entries = [(owner, 4, u32::MAX), (named, 4, user), (group, 0, u32::MAX), (mask, 4, u32::MAX)];
        let mut list = 2_u32.to_le_bytes().to_vec();
        for (tag, permissions, id) in entries.into_iter().chain([(others, other, u32::MAX)]) {
            list.extend(tag.to_le_bytes().into_iter().chain(permissions.to_le_bytes()).chain(id.to_le_bytes()));
        }
        rustix::fs::setxattr(&path, "system.posix_acl_access", &list, rustix::fs::XattrFlags::empty())
    };
    let own = rustix::process::geteuid().as_raw();
    lend(own, 0).expect("the temporary folder supports access control lists");
    let mode = std::fs::metadata(&path).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o440, "the mask shows as the group's bits");
    assert_eq!(Passphrases::choose(Some(&path), None).get().unwrap().as_str(), PHRASE);
    lend(own + 1, 0).unwrap();
    assert!(matches!(check_mode(&path), Err(KeyFileError::Mode { .. })), "lent to somebody else");
    lend(own, 4).unwrap();
    assert!(matches!(check_mode(&path), Err(KeyFileError::Mode { .. })), "open to all");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn arbitrary_key_file_text_never_panics(
        text in "(tamga-key/v[12] (log|batch) [0-9a-f]{0,66}\n)?(pkcs11:)?(-----BEGIN ENCRYPTED PRIVATE KEY-----\n)?.{0,80}"
    ) {
        let disk = MemDisk::default();
        disk.create_dir_all(folder()).unwrap();
        disk.replace(&folder().join("log.key"), text.as_bytes()).unwrap();
        if let Ok(file) = KeyFile::read(&disk, folder(), Purpose::Log) {
            let _ = file.unlock(&Passphrases::fixed(PHRASE));
        }
    }
}

proptest! {
    // Each case decrypts a file, which deliberately takes a fifth of a second.
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn altering_any_byte_of_a_key_file_never_yields_another_key(at in 0usize..500, flip in 1u8..=255) {
        let disk = MemDisk::default();
        sealed(&disk);
        let path = folder().join("cosigner.key");
        let mut bytes = disk.read(&path, 65_536).unwrap();
        let at = at % bytes.len();
        bytes[at] ^= flip;
        disk.replace(&path, &bytes).unwrap();
        if let Ok(key) = read_key(&disk, folder(), Purpose::Cosigner, &Passphrases::fixed(PHRASE)) {
            prop_assert_eq!(key.signer().public_key(), public_key(&self::key()));
        }
    }
}

#[test]
fn key_and_passphrase_files_saved_on_windows_open() {
    let on_windows = |text: &str| {
        let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()]
    };
    let disk = MemDisk::default();
    sealed(&disk);
    let path = folder().join(Purpose::Cosigner.file());
    let key_file = tamga_keys::read_text(&disk, &path).unwrap();
    let passphrase_file = tempfile::NamedTempFile::new().unwrap();
    for (key_file, passphrase) in on_windows(&key_file).into_iter().zip(on_windows(&format!("{PHRASE}\n"))) {
        disk.replace(&path, &key_file).unwrap();
        std::fs::write(passphrase_file.path(), passphrase).unwrap();
        let passphrases = Passphrases::choose(Some(passphrase_file.path()), None);
        let opened = read_key(&disk, folder(), Purpose::Cosigner, &passphrases).unwrap();
        assert_eq!(opened.signer().public_key(), public_key(&key()));
    }
}
