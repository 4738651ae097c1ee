//! Executes one transaction as op-geth does, also where Optimism's executor would not.
//!
//! If revm cannot hold a transaction's amounts, it runs the transaction for a price of 0. This file
//! then checks the offer, moves the ether, and tells the contracts the true prices.

use crate::text;
use crate::wide::{Amounts, Transaction};
use alloy_consensus::Transaction as _;
use alloy_eips::eip2718::WithEncoded;
use alloy_evm::block::{BlockExecutor, StateDB};
use alloy_evm::{Evm as _, precompiles::PrecompilesMap};
use alloy_op_evm::{OpBlockExecutor, OpEvm, block::OpAlloyReceiptBuilder};
use alloy_op_hardforks::OpChainHardforks;
use alloy_primitives::{Address, U256};
use op_alloy_consensus::OpTxEnvelope;
use op_revm::{L1BlockInfo, constants::BASE_FEE_RECIPIENT};
use revm::Inspector;
use revm::bytecode::opcode;
use revm::context::{JournalTr, journaled_state::account::JournaledAccountTr};
use revm::interpreter::Interpreter;
use revm::interpreter::interpreter_types::{Jumps, StackTr};
use revm::primitives::eip3860::MAX_INITCODE_SIZE;
use statement::{Result, ensure};

type Evm<DB> = OpEvm<DB, TruePrices, PrecompilesMap>;
type Executor<DB> = OpBlockExecutor<Evm<DB>, OpAlloyReceiptBuilder, OpChainHardforks>;

pub fn execute(executor: &mut Executor<impl StateDB>, bytes: &[u8], base_fee: U256) -> Result<()> {
    let Transaction { mut narrow, withheld } = Transaction::decode(bytes, base_fee)?;
    fail_if_too_long(narrow.inner_mut());
    let (sender, gas_limit) = (narrow.signer(), U256::from(narrow.gas_limit()));

    let evm = &mut executor.evm;
    let gas_price = match withheld {
        None => U256::ZERO,
        Some(Amounts::Mint(mint)) => credit(evm, sender, mint).map(|()| U256::ZERO)?,
        Some(Amounts::Offer { max_priority_fee, max_fee }) => {
            ensure!(max_priority_fee <= max_fee, "a priority fee is greater than its fee cap");
            ensure!(base_fee <= max_fee, "a fee cap is less than the base fee");
            let besides_gas = [narrow.value(), fees_of_rollup(evm, bytes, gas_limit)?];
            let most = max_fee.checked_mul(gas_limit);
            let most =
                most.and_then(|most| besides_gas.into_iter().try_fold(most, U256::checked_add));
            let price = max_fee.min(base_fee.saturating_add(max_priority_fee));
            change_balance(evm, sender, |balance| {
                ensure!(most.is_some_and(|most| most <= balance), "a sender has a lack of funds");
                Ok(balance - price * gas_limit)
            })?;
            price
        }
    };
    evm.block.basefee = if withheld.is_some() { 0 } else { base_fee.to() };
    evm.set_inspector_enabled(withheld.is_some());
    *evm.inspector_mut() = TruePrices { base_fee, gas_price, answer: None };

    let gas_before = executor.gas_used;
    // The fee for L1's data depends on the true bytes.
    executor.execute_transaction(WithEncoded::new(bytes.to_vec().into(), narrow)).map_err(text)?;

    if let Some(Amounts::Offer { .. }) = withheld {
        let used = U256::from(executor.gas_used - gas_before);
        let evm = &mut executor.evm;
        credit(evm, sender, gas_price * (gas_limit - used))?;
        credit(evm, evm.block.beneficiary, (gas_price - base_fee) * used)?;
        credit(evm, BASE_FEE_RECIPIENT, base_fee * used)?;
        let changes = evm.journaled_state.finalize();
        evm.db_mut().commit(changes);
    }
    Ok(())
}

/// op-geth fails a deposit whose init code exceeds EIP-3860's limit, but op-revm checks that only
/// for signed transactions. Code that halts at once has op-geth's result.
fn fail_if_too_long(transaction: &mut OpTxEnvelope) {
    if let OpTxEnvelope::Deposit(deposit) = transaction
        && deposit.to.is_create()
        && deposit.input.len() > MAX_INITCODE_SIZE
    {
        deposit.inner_mut().input = [opcode::INVALID].into();
    }
}

/// The fee for L1's data and the operator's fee. revm charges both, even for a price of 0.
fn fees_of_rollup(evm: &mut Evm<impl StateDB>, bytes: &[u8], gas_limit: U256) -> Result<U256> {
    let (number, fork) = (evm.block.number, evm.cfg.spec);
    let mut info = L1BlockInfo::try_fetch(evm.db_mut(), number, fork).map_err(text)?;
    Ok(info.tx_cost(bytes, gas_limit, fork))
}

fn credit(evm: &mut Evm<impl StateDB>, address: Address, amount: U256) -> Result<()> {
    change_balance(evm, address, |balance| Ok(balance.wrapping_add(amount)))
}

/// The change is a transaction of its own in revm's journal, so a deposit that fails keeps its mint.
fn change_balance(
    evm: &mut Evm<impl StateDB>,
    address: Address,
    change: impl FnOnce(U256) -> Result<U256>,
) -> Result<()> {
    let journal = &mut evm.journaled_state;
    let mut account = journal.load_account_mut(address).map_err(text)?.data;
    account.set_balance(change(*account.balance())?);
    journal.commit_tx();
    Ok(())
}

/// Replaces the results of BASEFEE and GASPRICE.
#[derive(Default)]
pub struct TruePrices {
    base_fee: U256,
    gas_price: U256,
    /// The result of the present instruction, if it is one of those.
    answer: Option<U256>,
}

impl<Context> Inspector<Context> for TruePrices {
    fn step(&mut self, interpreter: &mut Interpreter, _: &mut Context) {
        self.answer = match interpreter.bytecode.opcode() {
            opcode::BASEFEE => Some(self.base_fee),
            opcode::GASPRICE => Some(self.gas_price),
            _ => None,
        };
    }

    /// If the instruction has failed, its frame has ended, and the stack no longer matters.
    fn step_end(&mut self, interpreter: &mut Interpreter, _: &mut Context) {
        if let Some((answer, top)) = self.answer.zip(interpreter.stack.top()) {
            *top = answer;
        }
    }
}
