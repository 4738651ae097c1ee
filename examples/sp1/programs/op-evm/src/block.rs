//! Executes one block with Optimism's own executor, and computes its header.

use crate::transaction::{self, TruePrices};
use crate::{list_root, state::State, text, wide::Header};
use alloy_consensus::EMPTY_ROOT_HASH;
use alloy_consensus::proofs::calculate_receipt_root;
use alloy_eips::eip7685::EMPTY_REQUESTS_HASH;
use alloy_evm::{Evm, EvmFactory, block::BlockExecutor};
use alloy_op_evm::block::OpAlloyReceiptBuilder;
use alloy_op_evm::{
    OpBlockExecutionCtx, OpBlockExecutor, OpEvmFactory, OpTx, evm_env_for_op_block,
};
use alloy_op_hardforks::{ForkCondition, OpChainHardforks, OpHardfork};
use alloy_primitives::{Address, B256, U256, U512, address, logs_bloom};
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
    let base_fee = base_fee_after(parent)?;
    let mut header = alloy_consensus::Header {
        parent_hash: state.newest_hash(),
        number: parent.narrow.number + 1,
        timestamp: block.timestamp,
        beneficiary: FEE_VAULT,
        transactions_root: list_root(&block.transactions),
        gas_limit: block.gas_limit,
        extra_data: block.extra_data.into(),
        mix_hash: block.randao,
        base_fee_per_gas: Some(base_fee.saturating_to()),
        excess_blob_gas: Some(0),
        parent_beacon_block_root: Some(block.beacon_root),
        withdrawals_root: Some(EMPTY_ROOT_HASH),
        ..Default::default()
    };
    let forks = forks_up_to(chain.fork);
    let mut cache =
        revm::database::State::builder().with_database(&mut *state).with_bundle_update().build();
    let environment = evm_env_for_op_block(&header, &forks, chain.id);
    let factory = OpEvmFactory::<OpTx>::default();
    let mut evm = factory.create_evm_with_inspector(&mut cache, environment, TruePrices::default());
    evm.set_inspector_enabled(false);
    let context = OpBlockExecutionCtx {
        parent_hash: header.parent_hash,
        parent_beacon_block_root: header.parent_beacon_block_root,
        extra_data: header.extra_data.clone(),
    };
    let mut executor = OpBlockExecutor::new(evm, context, forks, OpAlloyReceiptBuilder::default());
    executor.apply_pre_execution_changes().map_err(text)?;
    for bytes in &block.transactions {
        transaction::execute(&mut executor, bytes, base_fee)?;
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
            false => parent.narrow.withdrawals_root,
        };
    }
    let header = Header::seal(header, base_fee)?;
    state.append(header.hash);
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
fn base_fee_after(Header { narrow: parent, base_fee, .. }: &Header) -> Result<U256> {
    let number = |bytes| {
        let bytes: &[u8] = parent.extra_data.get(bytes).unwrap_or_default();
        bytes.iter().fold(0, |high, &byte| high << 8 | u64::from(byte))
    };
    let (denominator, elasticity, lowest) = (number(1..5), number(5..9), number(9..17));
    let target = parent.gas_limit.checked_div(elasticity).unwrap_or(0);
    ensure!(target > 0 && denominator > 0, "its parent's parameters of EIP-1559 divide by 0");
    // Since Jovian, the field of the blobs has the size of the block's data, counted as gas.
    let used = parent.gas_used.max(parent.blob_gas_used.unwrap_or(0));
    let before = U512::from(*base_fee);
    let divisor = U512::from(target) * U512::from(denominator);
    let change = before * U512::from(used.abs_diff(target)) / divisor;
    let after = if used > target { before + change.max(U512::ONE) } else { before - change };
    ensure!(after.bit_len() <= 256, "its base fee exceeds 256 bits");
    Ok(after.max(U512::from(lowest)).to())
}
