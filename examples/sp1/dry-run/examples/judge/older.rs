//! The programs of proving-key folders up to version 0.4.0 read a witness with ethrex's own trie,
//! and share the dry run. So a completed witness must be enough for that trie, too.

use anyhow::{Error, Result, ensure};
use ethrex_common::types::Block;
use ethrex_common::types::block_execution_witness::{
    GuestProgramState, RpcExecutionWitness, decode_witness_headers,
};
use ethrex_rlp::decode::RLPDecode;
use ethrex_vm::{Evm, GuestProgramStateWrapper};
use evm::crypto::Sp1Crypto;
use statement::Frames;
use std::sync::Arc;

pub fn execute(rules: &[u8], frame: &[u8]) -> Result<()> {
    let (_, lists) = evm::block::decode(frame).map_err(Error::msg)?;
    let block = Block::decode(Frames(frame).bytes().map_err(Error::msg)?);
    // Those programs refuse fees of more than 64 bits, whatever the witness has.
    let (Ok(block), Ok(ancestors)) = (block, decode_witness_headers(&lists[2])) else {
        return Ok(());
    };
    // They also refuse Amsterdam.
    if block.header.slot_number.is_some() {
        return Ok(());
    }
    let base_fee = block.header.base_fee_per_gas.unwrap_or(0);
    let mut tips = block.body.transactions.iter().filter_map(|it| it.max_priority_fee());
    if tips.any(|tip| tip.checked_add(base_fee).is_none()) {
        return Ok(());
    }
    let [state, codes, headers] =
        lists.map(|list| list.iter().map(|it| it.to_vec().into()).collect());
    let config = serde_json::from_slice(rules)?;
    let witness = RpcExecutionWitness { state, codes, headers, keys: vec![] }
        .into_execution_witness(config, block.header.number, &ancestors, &Sp1Crypto)?;
    let state = GuestProgramState::from_witness(witness, &Sp1Crypto)?;
    let mut state = GuestProgramStateWrapper::new(state, Arc::new(Sp1Crypto));
    ensure!(state.get_first_invalid_block_hash()?.is_none(), "its older headers are no chain");

    let mut evm = Evm::new_for_l1(state.clone(), Arc::new(Sp1Crypto));
    evm.execute_block(&block)?;
    let (removals, others): (Vec<_>, Vec<_>) =
        evm.get_state_transitions()?.into_iter().partition(|update| update.removed);
    state.apply_account_updates(&others)?;
    state.apply_account_updates(&removals)?;
    ensure!(state.state_trie_root()? == block.header.state_root, "it leads to another state root");
    Ok(())
}
