//! Renders the bodies of the records about remote totals. The bytes of proofs and shares are left out.

use serde_json::{Value, json};
use tamga_ledger::hidden::ProvenCell;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{CellProof, Holder, Holders, Release, ReleaseItem, ShareComplaint};

pub(super) fn holders(body: &Holders) -> Value {
    let holder = |holder: &Holder| {
        json!({
            "organisation": holder.organisation,
            "signing_key": holder.signing_key,
            "encryption_key": Digest(holder.encryption_key.0),
        })
    };
    json!({ "threshold": body.threshold, "holders": body.holders.iter().map(holder).collect::<Vec<_>>() })
}

pub(super) fn cell_proof(body: &CellProof) -> Value {
    let cell = |cell: &ProvenCell| {
        json!({
            "constituency": cell.constituency,
            "ballots": cell.ballots,
            "commitment": cell.commitment.to_string(),
        })
    };
    json!({
        "holders": body.holders,
        "cells": body.proof.cells.iter().map(cell).collect::<Vec<_>>(),
        "ciphertext_digests": body.proof.ciphertext_digests,
    })
}

pub(super) fn share_complaint(body: &ShareComplaint) -> Value {
    json!({ "proof": body.proof })
}

pub(super) fn release(body: &Release) -> Value {
    let item = |item: &ReleaseItem| json!({ "constituency": item.constituency, "set": item.set.0 });
    json!({ "step": body.step.known(), "items": body.items.iter().map(item).collect::<Vec<_>>() })
}
