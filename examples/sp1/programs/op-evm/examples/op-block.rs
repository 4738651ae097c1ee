//! For tests: executes a recorded block that comes without L1's data. It trusts the block's
//! attributes, so it must never prove a rollup.
#![no_main]

use op_evm::block::{Attributes, Chain, build};
use op_evm::{hash_parts, state::State, wide::Header};
use statement::{Block, Frames, Outcome, Result, Vm, ensure};

/// The rules have frames with the chain's id and the fork's name. A recording has only the block's
/// hash. So the outcome has nothing else, and a refusal tells the caller the block's gas.
fn range(batch: &Block, _: &mut dyn Vm) -> Result<Outcome> {
    op_evm::crypto::install();
    let mut rules = Frames(batch.rules);
    let id = u64::from_be_bytes(rules.array()?);
    let fork = String::from_utf8_lossy(rules.bytes()?).parse().or(Err("the fork is unknown"))?;
    let mut witness = Frames(batch.witness);
    let gas = u64::from_be_bytes(witness.array()?);
    let parent = Header::decode(witness.bytes()?)?;
    let attributes = Attributes {
        timestamp: u64::from_be_bytes(witness.array()?),
        randao: witness.array::<32>()?.into(),
        beacon_root: witness.array::<32>()?.into(),
        gas_limit: u64::from_be_bytes(witness.array()?),
        extra_data: witness.bytes()?.to_vec(),
        transactions: witness.list()?.into_iter().map(Vec::from).collect(),
    };
    let parts = hash_parts(&witness.rest()?);
    let built = build(&Chain { id, fork }, &parent, attributes, &mut State::after(&parent, &parts));
    let header = parts.unless_incomplete(built)?;
    ensure!(header.narrow.gas_used == gas, "the block has {} gas", header.narrow.gas_used);
    Ok(Outcome { state_root: [0; 32], transactions_root: header.hash.0, inbox: [0; 32], gas: 0 })
}

guest::program!(range);
