//! A program whose leaf builds a batch of an OP Stack chain.
#![no_main]

fn range(
    batch: &statement::Block,
    _: &mut dyn statement::Vm,
) -> statement::Result<statement::Outcome> {
    op_evm::crypto::install();
    op_evm::range(batch)
}

guest::program!(range);
