//! The service with its record key in a PKCS #11 token. SoftHSM stands in for the hardware.

use super::installation::Installation;
use super::{VOTER, ask, ask_admin};
use crate::prelude::*;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tamga_keys::write_new;
use tamga_ledger::kinds::{Attestation, AttestedVoter, IdentificationMethod};
use tamga_ledger::sign;
use tamga_ledger::sign::Domain;

const MODULES: [&str; 2] = ["/usr/lib/softhsm/libsofthsm2.so", "/usr/local/lib/softhsm/libsofthsm2.so"];
/// The bytes that precede an Ed25519 seed in a PKCS #8 file (RFC 8410).
const PKCS8_PREFIX: &str = "302e020100300506032b657004220420";

/// Runs `softhsm2-util` on the installation's token, with the service's passphrase as the PIN.
fn run_softhsm(installation: &Installation, arguments: &str) {
    let pin = std::fs::read_to_string(installation.path("passphrase")).unwrap();
    let program = Program::new("softhsm2-util").line(arguments).args(["--pin", &pin]).in_folder(installation.path("."));
    program.env("SOFTHSM2_CONF", installation.path("softhsm2.conf")).run_blocking().ended_with(0);
}

/// Imports the key that the ledger lists for the registry into a new token, and deletes the imported file.
fn create_token(installation: &Installation) {
    let der = [hex::decode(PKCS8_PREFIX).unwrap().as_slice(), key("registry").as_bytes()].concat();
    let pem = format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", STANDARD.encode(der));
    installation.write("import.pem", &pem);
    run_softhsm(installation, "--init-token --free --label tamga --so-pin 87654321");
    run_softhsm(installation, "--import import.pem --token tamga --label record --id 01");
    std::fs::remove_file(installation.path("import.pem")).unwrap();
}

#[tokio::test]
#[ignore = ".ci/run: needs SoftHSM"]
async fn a_real_registry_signs_attestations_with_a_key_in_a_token() {
    let module = MODULES.into_iter().find(|path| Path::new(path).exists()).expect("SoftHSM is installed");
    let installation = Installation::new(ROLL);
    installation.publish();
    let tokens = installation.path("tokens");
    std::fs::create_dir(&tokens).unwrap();
    installation.write("softhsm2.conf", &format!("directories.tokendir = {}\n", tokens.display()));
    // The new key file has no secret in it, so only the token can sign.
    let public = public_key(&key("registry"));
    let key_file = installation.path("registry/record.key");
    let text = format!("tamga-key/v2 record {public}\npkcs11:token=tamga;object=record?module-path={module}\n");
    std::fs::remove_file(&key_file).unwrap();
    write_new(&OsDisk, &key_file, text.as_bytes()).unwrap();
    let refused = installation.start(&installation.documented("tamga registry serve"));
    assert!(refused.printed["error"].as_str().is_some_and(|error| error.contains("no token")), "{}", refused.printed);

    create_token(&installation);
    let instance = installation.serve("tls", "");
    let client = installation.client(&instance, Some("device 1"));
    // Concurrent requests share the token's only session.
    let (first, second) = tokio::join!(ask(&client, 1, "device 1", VOTER), ask(&client, 1, "device 1", VOTER));
    let election = installation.world.scribe.election();
    let device = public_key(&key("device 1")).id();
    for answer in [first, second] {
        let attested = answer.unwrap().unwrap();
        let facts = AttestedVoter {
            unit: unit(1),
            device,
            tag: attested.voter.tag,
            home_station: 1,
            method: IdentificationMethod::Fingerprint.code(),
        };
        let Attestation { registry, at_ms, nonce, signature } = attested.attestation;
        assert_eq!(registry, public.id());
        let message = Attestation::message(election, &facts, at_ms, &nonce);
        assert!(sign::verify(&public, Domain::Attestation, &message, &signature));
    }
    assert_eq!(ask_admin(&instance, "/readyz").status, 200);
}
