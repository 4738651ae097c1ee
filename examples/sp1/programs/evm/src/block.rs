//! Checks one EVM block as a full node would, on the part of the state that its witness has.

use crate::crypto::Sp1Crypto;
use bytes::Bytes;
use ethrex_common::types::block_execution_witness::{
    GuestProgramState, RpcExecutionWitness, decode_witness_headers,
};
use ethrex_common::types::{
    Block, BlockHeader, ChainConfig, ELASTICITY_MULTIPLIER, Fork, Transaction, validate_block_body,
};
use ethrex_common::validation::{
    validate_block_pre_execution, validate_gas_used, validate_receipts_root_and_logs_bloom,
    validate_requests_hash,
};
use ethrex_rlp::decode::RLPDecode;
use ethrex_vm::{Evm, GuestProgramStateWrapper as State, VmDatabase};
use statement::{Frames, Hash};
use std::sync::Arc;

type Result<T> = core::result::Result<T, Box<dyn core::error::Error>>;

/// Returns the block's header if the block is valid after the one with this hash and state root.
///
/// `frame` has the block's RLP, and lists of trie nodes, contracts and older headers. Nodes and
/// contracts are found by their hashes, so a changed one is a missing one.
pub fn execute(
    config: &ChainConfig,
    frame: &[u8],
    parent_hash: Hash,
    parent_root: Hash,
) -> statement::Result<BlockHeader> {
    let (block, witness) = decode(frame)?;
    open(config, witness, &block.header, parent_hash, parent_root)
        .and_then(|state| check(config, &block, state.clone(), state))
        .map_err(|reason| format!("EVM block {}: {reason}", block.header.number))?;
    Ok(block.header)
}

pub fn decode(frame: &[u8]) -> statement::Result<(Block, RpcExecutionWitness)> {
    let mut parts = Frames(frame);
    let block = Block::decode(parts.bytes()?)
        .map_err(|error| format!("an EVM block cannot be decoded: {error}"))?;
    let mut list = || -> statement::Result<_> {
        Ok(parts.list()?.into_iter().map(Bytes::copy_from_slice).collect())
    };
    let witness =
        RpcExecutionWitness { state: list()?, codes: list()?, headers: list()?, keys: vec![] };
    Ok((block, witness))
}

/// Builds the state before the block, and ties it and the older headers to the known parent.
pub fn open(
    config: &ChainConfig,
    witness: RpcExecutionWitness,
    header: &BlockHeader,
    parent_hash: Hash,
    parent_root: Hash,
) -> Result<State> {
    let headers = decode_witness_headers(&witness.headers)?;
    let witness = witness.into_execution_witness(*config, header.number, &headers, &Sp1Crypto)?;
    let state = GuestProgramState::from_witness(witness, &Sp1Crypto)?;
    let state = State::new(state, Arc::new(Sp1Crypto));
    let parent = state.get_block_parent_header(header.number)?;
    require(parent.hash().0 == parent_hash, "it does not follow the block before it")?;
    require(parent.state_root.0 == parent_root, "its parent has another state root")?;
    require(state.state_trie_root()?.0 == parent_root, "its witness is of another state")?;
    // BLOCKHASH reads these headers, and ethrex does not check them by itself.
    require(state.get_first_invalid_block_hash()?.is_none(), "its older headers are no chain")?;
    Ok(state)
}

/// Executes the block, and changes `state`. The EVM reads that state through `reader`.
pub fn check(
    config: &ChainConfig,
    block: &Block,
    reader: impl VmDatabase + 'static,
    mut state: State,
) -> Result<()> {
    let header = &block.header;
    // Later forks add parts to a block that nothing below checks, such as its access list.
    let known = (Fork::Cancun..Fork::Amsterdam).contains(&config.get_fork(header.timestamp));
    require(known, "the program knows only the forks from Cancun to Osaka")?;
    require(header.gas_limit < 1 << 63, "its gas limit is 2^63 or more")?;
    let signed = block.body.transactions.iter().all(is_ethereums);
    require(signed, "it has a type of transaction that Ethereum does not have")?;
    let parent = state.get_block_parent_header(header.number)?;
    validate_block_body(header, &block.body, &Sp1Crypto)?;
    validate_block_pre_execution(block, &parent, config, ELASTICITY_MULTIPLIER)?;

    let mut evm = Evm::new_for_l1(reader, Arc::new(Sp1Crypto));
    let (result, _) = evm.execute_block(block)?;
    // A removal that leaves a branch with one child needs that child. geth removes last, so its
    // witness lacks the child if the block also adds an account to that branch.
    let (removals, others): (Vec<_>, Vec<_>) =
        evm.get_state_transitions()?.into_iter().partition(|update| update.removed);
    state.apply_account_updates(&others)?;
    state.apply_account_updates(&removals)?;
    validate_gas_used(result.block_gas_used, header)?;
    validate_receipts_root_and_logs_bloom(header, &result.receipts, &Sp1Crypto)?;
    validate_requests_hash(header, config, &result.requests)?;
    require(state.state_trie_root()? == header.state_root, "it leads to another state root")
}

/// ethrex also decodes the transactions of its own L2. One of those has a sender without a
/// signature, and only ethrex's node refuses it, which this program does not use.
fn is_ethereums(transaction: &Transaction) -> bool {
    matches!(
        transaction,
        Transaction::LegacyTransaction(_)
            | Transaction::EIP2930Transaction(_)
            | Transaction::EIP1559Transaction(_)
            | Transaction::EIP4844Transaction(_)
            | Transaction::EIP7702Transaction(_)
    )
}

fn require(condition: bool, reason: &str) -> Result<()> {
    if condition { Ok(()) } else { Err(reason.into()) }
}
