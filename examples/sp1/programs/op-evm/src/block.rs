//! Executes one block with Optimism's own executor, and computes its header.

use crate::{list_root, state::State, text};
use alloy_consensus::proofs::calculate_receipt_root;
use alloy_consensus::transaction::SignerRecoverable;
use alloy_consensus::{EMPTY_ROOT_HASH, Header};
use alloy_eips::eip1559::{BaseFeeParams, calc_next_block_base_fee};
use alloy_eips::{Decodable2718, Encodable2718, eip7685::EMPTY_REQUESTS_HASH};
use alloy_evm::{EvmFactory, block::BlockExecutor};
use alloy_op_evm::block::OpAlloyReceiptBuilder;
use alloy_op_evm::{
    OpBlockExecutionCtx, OpBlockExecutor, OpEvmFactory, OpTx, evm_env_for_op_block,
};
use alloy_op_hardforks::{ForkCondition, OpChainHardforks, OpHardfork};
use alloy_primitives::{Address, B256, address, logs_bloom};
use op_alloy_consensus::OpTxEnvelope;
use revm::database::states::bundle_state::BundleRetention;
use statement::{Result, ensure};

const FEE_VAULT: Address = address!("4200000000000000000000000000000000000011");
const MESSAGE_PASSER: Address = address!("4200000000000000000000000000000000000016");

pub struct Chain {
    pub id: u64,
    /// Holocene or a later one.
    pub fork: OpHardfork,
}

/// What op-node gives the execution node to build a block from.
pub struct Attributes {
    pub timestamp: u64,
    pub randao: B256,
    pub beacon_root: B256,
    pub gas_limit: u64,
    pub extra_data: Vec<u8>,
    pub transactions: Vec<Vec<u8>>,
}

/// Changes `state` from the parent's to the block's.
pub fn build(
    chain: &Chain,
    parent: &Header,
    block: Attributes,
    state: &mut State,
) -> Result<Header> {
    let mut header = Header {
        parent_hash: state.newest_hash(),
        number: parent.number + 1,
        timestamp: block.timestamp,
        beneficiary: FEE_VAULT,
        transactions_root: list_root(&block.transactions),
        gas_limit: block.gas_limit,
        extra_data: block.extra_data.into(),
        mix_hash: block.randao,
        base_fee_per_gas: Some(base_fee_after(parent)),
        excess_blob_gas: Some(0),
        parent_beacon_block_root: Some(block.beacon_root),
        withdrawals_root: Some(EMPTY_ROOT_HASH),
        ..Header::default()
    };
    let forks = forks_up_to(chain.fork);
    let mut cache =
        revm::database::State::builder().with_database(&mut *state).with_bundle_update().build();
    let environment = evm_env_for_op_block(&header, &forks, chain.id);
    let evm = OpEvmFactory::<OpTx>::default().create_evm(&mut cache, environment);
    let context = OpBlockExecutionCtx {
        parent_hash: header.parent_hash,
        parent_beacon_block_root: header.parent_beacon_block_root,
        extra_data: header.extra_data.clone(),
    };
    let mut executor = OpBlockExecutor::new(evm, context, &forks, OpAlloyReceiptBuilder::default());
    executor.apply_pre_execution_changes().map_err(text)?;
    for bytes in &block.transactions {
        let transaction = OpTxEnvelope::decode_2718_exact(bytes).map_err(text)?;
        ensure!(transaction.encoded_2718() == *bytes, "a transaction has an unusual encoding");
        let signed = transaction.try_into_recovered().or(Err("a signature is invalid"))?;
        executor.execute_transaction(&signed).map_err(text)?;
    }
    let result = executor.apply_post_execution_changes().map_err(text)?;
    cache.merge_transitions(BundleRetention::PlainState);
    let changes = cache.take_bundle();

    header.state_root = state.apply(&changes)?;
    header.receipts_root = calculate_receipt_root(&result.receipts);
    header.logs_bloom = logs_bloom(result.receipts.iter().flat_map(|receipt| receipt.logs()));
    header.gas_used = result.gas_used;
    header.blob_gas_used = Some(result.blob_gas_used);
    if chain.fork >= OpHardfork::Isthmus {
        header.requests_hash = Some(EMPTY_REQUESTS_HASH);
        // A witness need not have the message passer's account, unless the block has changed it.
        header.withdrawals_root = match changes.state.contains_key(&MESSAGE_PASSER) {
            true => Some(state.storage_root(MESSAGE_PASSER)?),
            false => parent.withdrawals_root,
        };
    }
    state.append(header.hash_slow());
    Ok(header)
}

fn forks_up_to(last: OpHardfork) -> OpChainHardforks {
    let forks = OpHardfork::VARIANTS.iter().filter(|fork| **fork <= last);
    OpChainHardforks::new(forks.map(|&fork| match fork {
        OpHardfork::Bedrock => (fork, ForkCondition::Block(0)),
        _ => (fork, ForkCondition::Timestamp(0)),
    }))
}

/// The extra data have a version, the denominator, the elasticity and, since Jovian, the lowest fee.
fn base_fee_after(parent: &Header) -> u64 {
    let number = |bytes| {
        let bytes: &[u8] = parent.extra_data.get(bytes).unwrap_or_default();
        bytes.iter().fold(0, |high, &byte| high << 8 | u64::from(byte))
    };
    let market = BaseFeeParams::new(number(1..5).into(), number(5..9).into());
    // Since Jovian, the field of the blobs has the size of the block's data, counted as gas.
    let used = parent.gas_used.max(parent.blob_gas_used.unwrap_or(0));
    let before = parent.base_fee_per_gas.unwrap_or(0);
    calc_next_block_base_fee(used, parent.gas_limit, before, market).max(number(9..17))
}
