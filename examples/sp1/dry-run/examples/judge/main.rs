//! For tests: does to a batch what `lignum-sp1` does, but runs the program natively and not in SP1.
//! It answers each line of JSON with one, which has `missing`, `invalid` or the last block's `hash`.

#[path = "../../../prover/src/genesis.rs"]
mod genesis;
#[allow(dead_code)]
#[path = "../../../prover/src/evm.rs"]
mod json;
mod leaf;
#[allow(dead_code)]
#[path = "../../../prover/src/messages.rs"]
mod messages;
mod older;

use anyhow::{Error, Result};
use leaf::NoInnerProofs;
use messages::{Hex, unhex};
use serde_json::{Value, json};
use statement::{Block, Frames, Header};

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Request {
    genesis: String,
    #[serde(default)]
    allow_withdrawals: bool,
    /// Without it, only the genesis is checked.
    batch: Option<Batch>,
}

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Batch {
    parent_hash: Hex<32>,
    parent_root: Hex<32>,
    /// The text of the witness file.
    witness: String,
    parts: Vec<String>,
    leaf: Option<leaf::Headers>,
}

fn judge(request: Request) -> Result<Value> {
    let mut rules = json::rules(request.genesis.as_bytes())?;
    if request.allow_withdrawals {
        rules = json::allow_withdrawals(&rules)?;
    }
    let Some(batch) = request.batch else {
        let genesis = genesis::parse(request.genesis.as_bytes())?;
        return Ok(json!({ "warnings": genesis::warnings(&genesis) }));
    };
    let witness = evm_witness::convert(&mut batch.witness.as_bytes())?;
    let parts = batch.parts.iter().map(|part| unhex(part)).collect::<Result<Vec<_>>>()?;
    let parts: Vec<_> = parts.iter().map(Vec::as_slice).collect();
    let completion = evm_dry_run::complete(&rules, &witness, &parts).map_err(Error::msg)?;
    if !completion.missing.is_empty() {
        return Ok(json!({ "missing": Vec::from_iter(completion.missing.into_iter().map(Hex)) }));
    }
    if let Some(headers) = &batch.leaf {
        leaf::check(headers, &rules, &completion.witness, evm::range)?;
        return Ok(json!({ "accepted": true }));
    }
    let parent = Header {
        state_root: batch.parent_root.0,
        transactions_root: batch.parent_hash.0,
        ..Header::default()
    };
    let block = Block { rules: &rules, parent: &parent, witness: &completion.witness };
    let outcome = evm::range(&block, &mut NoInnerProofs).map_err(Error::msg)?;
    for frame in Frames(block.witness).rest().map_err(Error::msg)? {
        // This is no refusal, or it would hide that the program has accepted an invalid block.
        if let Err(error) = older::execute(&rules, frame) {
            return Ok(json!({ "olderProgramFails": error.to_string() }));
        }
    }
    Ok(json!({ "hash": Hex(outcome.transactions_root) }))
}

fn main() -> Result<()> {
    for line in std::io::stdin().lines() {
        let answer = judge(serde_json::from_str(&line?)?);
        println!("{}", answer.unwrap_or_else(|error| json!({ "invalid": format!("{error:#}") })));
    }
    Ok(())
}
