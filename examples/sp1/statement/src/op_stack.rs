//! A worked case of a range program that stays as it is: OP Succinct's.
//!
//! That program commits an L1 head, two output roots, a block number and the hash of the chain's
//! configuration. It says nothing of gas or of the state root, and its proof is valid for any L1
//! history that the prover invents. So the leaf opens the output roots, adds up the gas of every
//! L2 header between them, and follows L1's headers back to the parent's `inbox`. A bridge then
//! compares only the newest `inbox` with L1's block hashes, which vouches for all earlier ones.

use crate::{Block, Frames, Hash, Outcome, ProgramKey, Result, Vm, ensure, keccak256};

/// The rules are two words: the range program's key, and the hash of the chain's configuration.
///
/// The witness has five frames: the range proof's public values, the preimages of both output
/// roots, the range's L2 headers, and the L1 headers after the parent's `inbox`. Headers are RLP,
/// oldest first.
pub fn range(block: &Block, vm: &mut dyn Vm) -> Result<Outcome> {
    let ([range_key, configuration], []) = block.rules.as_chunks() else {
        return Err("the rules must be the range program's key and a hash, 64 bytes".into());
    };
    let mut witness = Frames(block.witness);
    let outputs: [u8; 168] = witness.array()?;
    vm.verify(&ProgramKey(*range_key).words()?, &outputs);
    // The outputs are bincode: eight bytes of length precede each hash, and the number has eight.
    let hash_at = |offset: usize| -> Hash { core::array::from_fn(|i| outputs[offset + i]) };
    let [l1_head, root_before, root_after, chain] = [8, 48, 88, 136].map(hash_at);
    ensure!(chain == *configuration, "the range proof is of another chain");

    let before = Output::open(witness.array()?, root_before)?;
    let after = Output::open(witness.array()?, root_after)?;
    let parent = (block.parent.state_root, block.parent.transactions_root);
    ensure!((before.state_root, before.block) == parent, "the range starts at another block");

    let (l2_head, gas) = follow(before.block, &witness.list()?)?;
    ensure!(l2_head == after.block, "the L2 headers do not end at the range's last block");
    let (inbox, _) = follow(block.parent.inbox, &witness.list()?)?;
    ensure!(inbox == l1_head, "the range's L1 head does not descend from the parent's inbox");
    Ok(Outcome { state_root: after.state_root, transactions_root: after.block, inbox, gas })
}

/// An output root hashes a version, the state root, the withdrawals' root and the block's hash.
struct Output {
    state_root: Hash,
    block: Hash,
}

impl Output {
    fn open(preimage: [u8; 128], root: Hash) -> Result<Self> {
        let (words, _) = preimage.as_chunks::<32>();
        ensure!(keccak256(&preimage) == root, "an output root has another preimage");
        ensure!(words[0] == [0; 32], "an output root has an unknown version");
        Ok(Self { state_root: words[1], block: words[3] })
    }
}

/// Follows Ethereum headers from a block. Returns the last one's hash, and the gas of all.
fn follow(mut hash: Hash, headers: &[&[u8]]) -> Result<(Hash, u64)> {
    let mut gas = 0u64;
    for header in headers {
        let (parent, used) = parent_and_gas(header).ok_or("a header is not Ethereum's RLP")?;
        ensure!(parent == hash, "a header does not have the one before it as its parent");
        gas = gas.checked_add(used).ok_or("the gas exceeds 64 bits")?;
        hash = keccak256(header);
    }
    Ok((hash, gas))
}

/// The first and the eleventh field of a header.
fn parent_and_gas(header: &[u8]) -> Option<(Hash, u64)> {
    let (parent, mut rest) = rlp_item(rlp_item(header)?.0)?;
    for _ in 1..10 {
        rest = rlp_item(rest)?.1;
    }
    Some((parent.try_into().ok()?, big_endian(rlp_item(rest)?.0)?))
}

/// The content of the first item, and what follows that item.
fn rlp_item(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (&tag, rest) = bytes.split_first()?;
    let short = usize::from(tag & 0x3f);
    match tag {
        ..0x80 => bytes.split_at_checked(1),
        _ if short < 56 => rest.split_at_checked(short),
        _ => {
            let (length, rest) = rest.split_at_checked(short - 55)?;
            rest.split_at_checked(big_endian(length)?.try_into().ok()?)
        }
    }
}

fn big_endian(bytes: &[u8]) -> Option<u64> {
    (bytes.len() <= 8).then(|| bytes.iter().fold(0, |high, &byte| high << 8 | u64::from(byte)))
}
