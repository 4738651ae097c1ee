//! The smallest rollup: its state is a number, and each byte of a block's witness is added to it.
#![no_main]

use statement::{Block, Outcome, Result, Vm, keccak256};

guest::program!(range);

fn range(block: &Block, _: &mut dyn Vm) -> Result<Outcome> {
    let mut state_root = block.parent.state_root;
    let counter = state_root.last_chunk_mut().expect("a root has 32 bytes");
    let added: u64 = block.witness.iter().map(|&byte| u64::from(byte)).sum();
    let sum = u64::from_be_bytes(*counter).checked_add(added);
    *counter = sum.ok_or("the counter overflows")?.to_be_bytes();
    Ok(Outcome {
        state_root,
        transactions_root: keccak256(block.witness),
        inbox: block.parent.inbox,
        gas: block.witness.len() as u64,
    })
}
