//! The folders of commit 11cfef1f, which froze rules version 6. `tests/compat/README.md` says what they hold.

use serde_json::json;

use super::site::Site;
use super::text;

pub(super) async fn check_nodes(folder: &str) {
    let mut site = Site::unpack(folder, "127.60.0.1").await;
    site.check_nodes(&["cec", "university", "observers"]).await;
    site.check_commands().await;

    let ledger = text(&site.facts, "ledger");
    let annul = format!(
        "record draft act annul {ledger} --number 2 --date 2026-05-17 --issuer central --station 1 \
         --document act.txt --out act.cbor --yes --submit-with cec/organisation/record.key"
    );
    site.run(&annul).await;
    let audit = site.run_json(&format!("audit {ledger}")).await;
    assert_eq!(audit["certain"][0]["counts"], json!([0, 0, 0, 0, 0]), "the only counted station is annulled");
}
