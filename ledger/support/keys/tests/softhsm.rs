//! Tests a key held in a device against SoftHSM, a third-party implementation. There is only one test, because SoftHSM
//! reads its configuration once per process.

#![allow(clippy::unwrap_used, reason = "a test")]

use std::path::{Path, PathBuf};
use std::process::Command;

use tamga_keys::{
    KeyFile, Passphrase, Passphrases, Purpose, TokenUri, existing_device_key, make_device_key, write_new,
};
use tamga_ledger::note::{CosignerKey, KeyName, SignedNote};
use tamga_ledger::sign::{Domain, sign_with, verify};
use tamga_platform::disk::OsDisk;

const PIN: &str = "a pin of many letters";
const MODULES: [&str; 4] = [
    "/usr/lib/softhsm/libsofthsm2.so",
    "/usr/lib/x86_64-linux-gnu/softhsm/libsofthsm2.so",
    "/usr/lib/aarch64-linux-gnu/softhsm/libsofthsm2.so",
    "/usr/local/lib/softhsm/libsofthsm2.so",
];
/// Set in the child process that this test starts with SoftHSM's configuration.
const INNER: &str = "TAMGA_TEST_SOFTHSM";

fn softhsm() -> Option<PathBuf> {
    let there = Command::new("softhsm2-util").arg("--version").output().is_ok_and(|output| output.status.success());
    MODULES.iter().map(PathBuf::from).find(|path| there && path.exists())
}

#[test]
#[ignore = ".ci/run: needs SoftHSM"]
fn key_stored_in_an_hsm_can_sign() {
    let module = softhsm().expect("SoftHSM is installed");
    if std::env::var_os(INNER).is_some() {
        return in_the_device(&module);
    }
    // Use a child process, because the environment variable must be set before the process starts.
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let conf = folder.path().join("softhsm2.conf");
    std::fs::create_dir(&tokens).unwrap();
    std::fs::write(&conf, format!("directories.tokendir = {}\nobjectstore.backend = file\n", tokens.display()))
        .unwrap();
    let init = ["--init-token", "--free", "--label", "tamga test", "--so-pin", "12345678", "--pin", PIN];
    let made = Command::new("softhsm2-util").args(init).env("SOFTHSM2_CONF", &conf).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    let inner = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", "softhsm::key_stored_in_an_hsm_can_sign", "--nocapture"])
        .env("SOFTHSM2_CONF", &conf)
        .env(INNER, "1")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&inner.stdout).into_owned() + &String::from_utf8_lossy(&inner.stderr);
    assert!(inner.status.success() && text.contains("signed by the device"), "{text}");
}

fn in_the_device(module: &Path) {
    let uri = |object: &str| TokenUri { token: "tamga test".into(), object: object.into(), module: module.into() };
    // A wrong PIN reaches the device only once, whichever key asks.
    let try_wrong_pin = |object| existing_device_key(&uri(object), &Passphrase::new("an old pin")).unwrap_err().0;
    assert!(try_wrong_pin("cosigner").starts_with("the login"));
    assert!(try_wrong_pin("log").contains("has rejected this PIN"));
    let pin = Passphrase::new(PIN);
    let public = make_device_key(&uri("cosigner"), &pin).unwrap();
    make_device_key(&uri("cosigner"), &pin).unwrap_err();
    assert_eq!(existing_device_key(&uri("cosigner"), &pin), Ok(public), "a key that the device had before");
    existing_device_key(&uri("nobody"), &pin).unwrap_err();
    let other = make_device_key(&uri("log"), &pin).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let write = |purpose: Purpose, key: &str, object: &str| {
        let text = format!("tamga-key/v2 {} {key}\n{}\n", purpose.name(), uri(object));
        write_new(&OsDisk, &folder.path().join(purpose.file()), text.as_bytes()).unwrap();
        KeyFile::read(&OsDisk, folder.path(), purpose).unwrap()
    };
    let file = write(Purpose::Cosigner, &public.to_string(), "cosigner");
    assert!(!file.is_clear());
    let key = file.unlock(&Passphrases::fixed(PIN)).unwrap();
    assert!(!key.signer().is_instant(), "whoever must not block has to know");
    let signature = sign_with(key.signer(), Domain::Record, b"a record").unwrap();
    assert!(verify(&public, Domain::Record, b"a record", &signature));
    // The device produces a cosignature that an ordinary verifier accepts.
    let cosigner = CosignerKey::new(KeyName::new("hsm.example").unwrap(), key.into_signer()).unwrap();
    let note =
        SignedNote::new_unsigned("example.org/log\n1\nAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n".into()).unwrap();
    let line = cosigner.cosign(&note, 1_764_489_600).unwrap();
    assert_eq!(cosigner.verifier_key().verify(note.text(), &line), Ok(Some(1_764_489_600)));
    // The key file must match the key in the device.
    let wrong =
        write(Purpose::Log, &public.to_string(), "log").unlock(&Passphrases::fixed(PIN)).unwrap_err().to_string();
    assert!(wrong.contains("another key") && public != other, "{wrong}");
    let nobody = write(Purpose::Batch, &public.to_string(), "nobody").unlock(&Passphrases::fixed(PIN)).unwrap_err();
    assert!(nobody.to_string().contains("has no Ed25519 key"), "{nobody}");
    // A supervisor may wait for a key or a device that is missing, but must not repeat a wrong PIN.
    assert!(!nobody.is_rejected_secret());
    assert!(file.unlock(&Passphrases::fixed("an old pin")).unwrap_err().is_rejected_secret());
    println!("signed by the device");
}
