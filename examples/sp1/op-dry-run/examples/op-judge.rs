//! For tests: does to a batch what `lignum-sp1` does, but runs the program natively and not in SP1.
//! It answers each line of JSON with one, which has `missing`, `invalid` or the program's outcome.

#[allow(dead_code)]
#[path = "../../prover/src/op_evm.rs"]
mod configuration;
#[allow(dead_code)]
#[path = "../../prover/src/genesis.rs"]
mod genesis;
#[path = "../../dry-run/examples/judge/leaf.rs"]
mod leaf;
#[allow(dead_code)]
#[path = "../../prover/src/messages.rs"]
mod messages;

use anyhow::{Error, Result};
use messages::{Hex, unhex};
use serde_json::{Value, json};
use statement::{Block, Header};

#[derive(serde::Deserialize)]
struct Request {
    genesis: Value,
    rollup: Value,
    l1: Value,
    /// Without it, only the configuration is checked.
    batch: Option<Batch>,
}

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Batch {
    parent_hash: Hex<32>,
    parent_root: Hex<32>,
    witness: String,
    /// Without it, there is no dry run, as with a prover who cheats.
    parts: Option<Vec<String>>,
    leaf: Option<leaf::Headers>,
}

fn judge(Request { genesis, rollup, l1, batch }: Request) -> Result<Value> {
    let rules = configuration::rules(&genesis, &rollup, &l1)?;
    let Some(batch) = batch else { return Ok(json!({})) };
    let mut witness = unhex(&batch.witness)?;
    if let Some(parts) = batch.parts {
        let parts = parts.iter().map(|part| unhex(part)).collect::<Result<Vec<_>>>()?;
        let parts: Vec<_> = parts.iter().map(Vec::as_slice).collect();
        let (completed, missing) =
            op_evm_dry_run::complete(&rules, &witness, &parts).map_err(Error::msg)?;
        if !missing.is_empty() {
            return Ok(json!({ "missing": Vec::from_iter(missing.into_iter().map(Hex)) }));
        }
        witness = completed;
    }
    if let Some(headers) = &batch.leaf {
        leaf::check(headers, &rules, &witness, |block, _| op_evm::range(block))?;
        return Ok(json!({ "accepted": true }));
    }
    let parent = Header {
        state_root: batch.parent_root.0,
        transactions_root: batch.parent_hash.0,
        ..Header::default()
    };
    let block = Block { rules: &rules, parent: &parent, witness: &witness };
    let outcome = op_evm::range(&block).map_err(Error::msg)?;
    Ok(json!({
        "hash": Hex(outcome.transactions_root),
        "stateRoot": Hex(outcome.state_root),
        "inbox": Hex(outcome.inbox),
        "gas": outcome.gas,
    }))
}

fn main() -> Result<()> {
    for line in std::io::stdin().lines() {
        let answer = judge(serde_json::from_str(&line?)?);
        println!("{}", answer.unwrap_or_else(|error| json!({ "invalid": format!("{error:#}") })));
    }
    Ok(())
}
