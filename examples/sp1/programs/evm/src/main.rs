//! A program whose leaf executes a batch of the source `evm` with ethrex, from its witness alone.
#![no_main]

mod block;
mod bls12_381;
mod crypto;
#[cfg(not(feature = "plain"))]
mod precompiles;

use ethrex_common::types::ChainConfig;
use statement::{Block, Frames, Outcome, Result, Vm, ensure};

guest::program!(range);

/// The rules are the `config` of the chain's genesis. The witness has a frame for each EVM block.
fn range(batch: &Block, _: &mut dyn Vm) -> Result<Outcome> {
    let config: ChainConfig = serde_json::from_slice(batch.rules)
        .map_err(|error| format!("the rules are no configuration of an EVM chain: {error}"))?;
    let blocks = Frames(batch.witness).rest()?;
    ensure!(!blocks.is_empty(), "the batch has no EVM block");
    // A batch's `transactionsRoot` is the hash of its last EVM block.
    let mut chain = Outcome {
        state_root: batch.parent.state_root,
        transactions_root: batch.parent.transactions_root,
        inbox: batch.parent.inbox,
        gas: 0,
    };
    for frame in blocks {
        let header = block::execute(&config, frame, chain.transactions_root, chain.state_root)?;
        chain.state_root = header.state_root.0;
        chain.transactions_root = header.hash().0;
        chain.gas = chain.gas.checked_add(header.gas_used).ok_or("the gas exceeds 64 bits")?;
    }
    Ok(chain)
}
