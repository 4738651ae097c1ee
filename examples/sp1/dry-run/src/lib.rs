//! Completes a batch's witness by running the program `evm` natively.
//!
//! A client's witness has what that client has read, and ethrex sometimes reads more. For example,
//! it loads the heir of a SELFDESTRUCT before it checks the gas. Each release can add such a case,
//! so only the program itself knows what it needs.
//!
//! Nothing here decides whether a block is valid. The program does that afterwards, in SP1.

use ethrex_common::types::ChainConfig;
use evm::block;
use evm::state::{State, Witness};
use evm::wide::{self, Block};
use statement::{Frames, Hash, Result, in_frame, keccak256, push_frames};
use std::collections::{BTreeSet, HashMap};

pub struct Completion {
    /// The witness, in which each block has the further parts that it reads.
    pub witness: Vec<u8>,
    /// The hashes of what is still missing. Those parts may lead to further ones.
    pub missing: BTreeSet<Hash>,
}

/// `parts` has trie nodes, code and headers in any order. Fails if the input cannot be decoded.
pub fn complete(rules: &[u8], witness: &[u8], parts: &[&[u8]]) -> Result<Completion> {
    let config: ChainConfig = serde_json::from_slice(rules).map_err(|error| error.to_string())?;
    let parts: HashMap<Hash, &[u8]> = parts.iter().map(|part| (keccak256(part), *part)).collect();
    let mut missing = BTreeSet::new();
    let mut bytes = Vec::new();
    for frame in Frames(witness).rest()? {
        let (block, mut witness) = block::decode(frame)?;
        missing.extend(fill(&config, &block, &mut witness, &parts));
        let [nodes, codes, headers] = witness;
        let rlp = Frames(frame).bytes()?;
        in_frame(&mut bytes, |bytes| {
            push_frames(bytes, [rlp]);
            for list in [nodes, codes, ancestors(&block, &headers)] {
                in_frame(bytes, |bytes| push_frames(bytes, list));
            }
        });
    }
    Ok(Completion { witness: bytes, missing })
}

/// Leaves out the headers beyond a gap, for which the programs of older proving-key folders refuse
/// a block.
fn ancestors<'a>(block: &Block, headers: &[&'a [u8]]) -> Vec<&'a [u8]> {
    let by_hash: HashMap<Hash, &[u8]> = headers.iter().map(|it| (keccak256(it), *it)).collect();
    let parent = by_hash.get(&block.narrow.header.parent_hash.0).copied();
    let next = |rlp: &&[u8]| by_hash.get(&wide::parent_hash(rlp).ok()?.0).copied();
    std::iter::successors(parent, next).collect()
}

/// Adds parts for as long as the block asks for known ones. Returns the hashes of the others.
fn fill<'a>(
    config: &ChainConfig,
    block: &Block,
    witness: &mut Witness<'a>,
    parts: &HashMap<Hash, &'a [u8]>,
) -> Vec<Hash> {
    loop {
        let gaps = gaps(config, block, witness);
        if !gaps.iter().flatten().any(|hash| parts.contains_key(hash)) {
            return gaps.into_iter().flatten().collect();
        }
        for (list, hashes) in witness.iter_mut().zip(gaps) {
            list.extend(hashes.iter().filter_map(|hash| parts.get(hash)));
        }
    }
}

/// Executes the block once, and returns what each list of the witness lacks.
///
/// What the chain's client did not read cannot change the block's course. So one execution finds
/// the next missing node of every path, and the depth of the trie bounds the executions.
fn gaps(config: &ChainConfig, block: &Block, witness: &Witness) -> [BTreeSet<Hash>; 3] {
    let parent_hash = block.narrow.header.parent_hash;
    let Some((state, parent)) = State::after(config, parent_hash, witness) else {
        // With other headers and not its parent's, the block is of another chain.
        let [.., headers] = witness;
        return [None, None, headers.is_empty().then_some(parent_hash.0)].map(BTreeSet::from_iter);
    };
    _ = block::check(config, block, &parent, &state);
    state.missing()
}
