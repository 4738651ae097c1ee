//! The rules of leaf, merge and settle.

use crate::{
    Address, Claim, Hash, Header, Input, Mode, Program, Result, ensure, leaf_work, merge_work,
    sha256, surcharge,
};

/// What the rules need of the zkVM.
pub trait Vm {
    /// The run can be proven only with a proof that this program committed these values.
    fn verify(&mut self, key: &[u32; 8], public_values: &[u8]);
}

/// What a rollup's own rules get. The prover chooses the witness, so nothing in it is true yet.
pub struct Block<'a> {
    /// The rollup's constants. L1's verifier has their hash.
    pub rules: &'a [u8],
    pub parent: &'a Header,
    pub witness: &'a [u8],
}

/// What a rollup's own rules have computed. The leaf compares each field with the block's header.
#[derive(Debug, PartialEq)]
pub struct Outcome {
    pub state_root: Hash,
    pub transactions_root: Hash,
    pub inbox: Hash,
    pub gas: u64,
}

/// A rollup's own rules: execute the witness on the parent's state, or verify a proof of that.
///
/// The function does not see the block's header, so it cannot trust one of its fields by mistake.
pub type Range = fn(&Block, &mut dyn Vm) -> Result<Outcome>;

/// Checks an input, and returns the public values of its proof.
pub fn run(input: &[u8], range: Range, vm: &mut dyn Vm) -> Result<Vec<u8>> {
    let Input { program, account, mode } = Input::decode(input)?;
    match mode {
        Mode::Leaf { rules, parent, header, witness } => {
            ensure!(sha256(rules) == program.rules, "the rules are not those of the program");
            let (rules, allows_surcharge) = surcharge::split(rules);
            let mut outcome = range(&Block { rules, parent: &parent, witness }, vm)?;
            if allows_surcharge {
                ensure!(header.prover_gas_used >= outcome.gas, "{}", surcharge::TOO_LITTLE);
                outcome.gas = header.prover_gas_used;
            }
            Ok(leaf(&parent, &header, &outcome, &account)?.public_values(&program))
        }
        Mode::Merge { left, right } => {
            verify(&program, &left, vm)?;
            verify(&program, &right, vm)?;
            ensure!(left.to == right.from, "the right proof does not start where the left ends");
            let work = merge_work(&left.work, &right.work, &account);
            Ok(Claim { from: left.from, to: right.to, work }.public_values(&program))
        }
        Mode::Settle { claim, ancestry } => {
            verify(&program, &claim, vm)?;
            Ok(claim.settled(&program, descend(claim.to, &ancestry)?, account))
        }
    }
}

fn leaf(parent: &Header, header: &Header, outcome: &Outcome, prover: &Address) -> Result<Claim> {
    let from = parent.hash();
    let fees = u128::from(outcome.gas) * u128::from(header.prover_price);
    let fields = [
        ("parentHash", header.parent_hash == from),
        ("number", Some(header.number) == parent.number.checked_add(1)),
        ("stateRoot", header.state_root == outcome.state_root),
        ("transactionsRoot", header.transactions_root == outcome.transactions_root),
        ("inbox", header.inbox == outcome.inbox),
        ("proverGasUsed", header.prover_gas_used == outcome.gas),
        ("proverFees", header.prover_fees == fees),
    ];
    for (field, follows) in fields {
        ensure!(follows, "the header's {field} does not follow from its parent and its witness");
    }
    Ok(Claim { from, to: header.hash(), work: leaf_work(header, prover) })
}

/// The inner proof must be of this program, and must itself name this program and these rules.
/// Otherwise a prover could hide the proof of any program one level further down.
fn verify(program: &Program, claim: &Claim, vm: &mut dyn Vm) -> Result<()> {
    vm.verify(&program.key.words()?, &claim.public_values(program));
    Ok(())
}

/// Follows the headers from a block to the checkpoint's block, and returns the hash of that one.
fn descend(block: Hash, ancestry: &[Header]) -> Result<Hash> {
    ancestry.iter().try_fold(block, |parent, header| {
        ensure!(header.parent_hash == parent, "header {} has another parent", header.number);
        Ok(header.hash())
    })
}
