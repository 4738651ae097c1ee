//! The programs of key folders up to version 0.4.0 read a witness with ethrex's own trie, and share
//! the dry run. So a completed witness must be enough for that trie, too.

use anyhow::{Error, Result, ensure};
use ethrex_common::types::block_execution_witness::{
    GuestProgramState, RpcExecutionWitness, decode_witness_headers,
};
use ethrex_vm::{Evm, GuestProgramStateWrapper};
use evm::crypto::Sp1Crypto;
use std::sync::Arc;

pub fn execute(rules: &[u8], frame: &[u8]) -> Result<()> {
    let (block, lists) = evm::block::decode(frame).map_err(Error::msg)?;
    let ancestors = decode_witness_headers(&lists[2])?;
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
