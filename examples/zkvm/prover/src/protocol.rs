//! Command protocol 2: one line of JSON for each request, answered one after another.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{fs, io, path::PathBuf};

use miden_core::crypto::hash::Keccak256;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::Result;
use crate::block::{Bytes, Statement, uint256};
use crate::guest::{Guest, Witness};
use crate::rollup::to_hex;

#[derive(Deserialize)]
#[serde(tag = "request", rename_all = "lowercase")]
enum Request {
    Prove { statement: Statement, witness: Box<Witness>, output: PathBuf },
    Verify { statement: Statement, proof: PathBuf },
    Encode { submitter: Bytes<20>, parts: Vec<Part>, output: PathBuf },
}

#[derive(Deserialize)]
struct Part {
    statement: Statement,
}

/// Answers requests until standard input closes.
pub fn serve() -> Result<()> {
    let guest = Guest::assemble()?;
    require_manifest_of(&guest)?;
    for line in io::stdin().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        match request["request"].as_str() {
            Some("start") => println!("{}", json!({ "ready": true })),
            // The request that it names has its answer already.
            Some("cancel") => {}
            _ => {
                let mut answer = answer(&guest, &request)
                    .unwrap_or_else(|error| json!({ "failed": error.to_string() }));
                answer["id"] = request["id"].clone();
                println!("{answer}");
            }
        }
    }
    Ok(())
}

/// A prover with another guest would refuse the proofs of all its peers.
fn require_manifest_of(guest: &Guest) -> Result<()> {
    let text = fs::read_to_string("manifest.json")
        .map_err(|error| format!("cannot read manifest.json; start in the key folder: {error}"))?;
    let manifest: Value = serde_json::from_str(&text)?;
    let hash = to_hex(guest.hash());
    if manifest["verifyingKeys"] != hash {
        let cure = "build the rollup's own guest, or correct the manifest and the verifier";
        return Err(format!("the guest's hash {hash} is not `verifyingKeys`: {cure}").into());
    }
    Ok(())
}

/// `invalid` is final. An error of a file is not the request's fault, so the node may retry it.
fn answer(guest: &Guest, request: &Value) -> io::Result<Value> {
    let done = |()| json!({ "done": true });
    let invalid = |reason: String| Ok(json!({ "invalid": reason }));
    match Request::deserialize(request) {
        Err(error) => invalid(error.to_string()),
        Ok(Request::Prove { statement, witness, output }) => {
            match guest.prove(&statement, &witness) {
                Ok(proof) => fs::write(output, proof).map(done),
                Err(error) => invalid(error.to_string()),
            }
        }
        Ok(Request::Verify { statement, proof }) => {
            let bytes = fs::read(proof)?;
            // A stranger chose the bytes, so a panic is a refusal.
            match catch_unwind(AssertUnwindSafe(|| guest.verify(&statement, &bytes))) {
                Ok(Ok(())) => Ok(json!({ "valid": true })),
                Ok(Err(error)) => invalid(error.to_string()),
                Err(_) => invalid("the proof makes the verifier panic".into()),
            }
        }
        Ok(Request::Encode { submitter, parts, output }) => {
            fs::write(output, stand_in(&submitter, &parts)).map(done)
        }
    }
}

/// STAND-IN for the proof that L1 verifies: the hash that `MidenStandIn.sol` expects.
/// A zkVM with a verifier on L1 would prove here that it has verified all parts.
fn stand_in(submitter: &Bytes<20>, parts: &[Part]) -> Vec<u8> {
    let mut claims = submitter.0.to_vec();
    for Part { statement: Statement { from, leaves: [leaf] } } in parts {
        claims.extend(from.0);
        claims.extend(leaf.block_hash.0);
        claims.extend(leaf.prover.0);
        claims.extend(uint256(leaf.prover_fees.0));
        claims.extend(uint256(leaf.prover_gas.0));
    }
    Keccak256::hash(&claims).to_vec()
}
