//! Completes a batch's witness by running the program `evm` natively.
//!
//! A client's witness has what that client has read, and ethrex sometimes reads more. For example,
//! it loads the heir of a SELFDESTRUCT before it checks the gas. Each release can add such a case,
//! so only the program itself knows what it needs.
//!
//! Nothing here decides whether a block is valid. The program does that afterwards, in SP1.

mod reader;

use ethrex_common::H256;
use ethrex_common::types::block_execution_witness::{
    GuestProgramStateError, RpcExecutionWitness, decode_witness_headers,
};
use ethrex_common::types::{Block, ChainConfig};
use evm::block;
use reader::{Gaps, Kind, Reader, missing_node};
use statement::{Frames, Hash, Result, frames, keccak256};
use std::collections::{BTreeSet, HashMap, HashSet};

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
    let mut blocks = Vec::new();
    for frame in Frames(witness).rest()? {
        let (block, mut witness) = block::decode(frame)?;
        missing.extend(fill(&config, &block, &mut witness, &parts));
        let lists = [witness.state, witness.codes, witness.headers].map(frames);
        blocks.push([frames([Frames(frame).bytes()?]), frames(lists)].concat());
    }
    Ok(Completion { witness: frames(blocks), missing })
}

/// Adds parts for as long as the block asks for known ones. Returns the hashes of the others.
fn fill(
    config: &ChainConfig,
    block: &Block,
    witness: &mut RpcExecutionWitness,
    parts: &HashMap<Hash, &[u8]>,
) -> Vec<Hash> {
    let mut added = HashSet::new();
    loop {
        let (known, unknown): (Vec<_>, Vec<_>) = gaps(config, block, witness)
            .into_iter()
            .filter(|gap| !added.contains(gap))
            .partition(|(_, hash)| parts.contains_key(&hash.0));
        if known.is_empty() {
            return unknown.into_iter().map(|(_, hash)| hash.0).collect();
        }
        for (kind, hash) in known {
            let list = match kind {
                Kind::Node => &mut witness.state,
                Kind::Code => &mut witness.codes,
                Kind::Header => &mut witness.headers,
            };
            list.push(parts[&hash.0].to_vec().into());
            added.insert((kind, hash));
        }
    }
}

/// Executes the block once.
fn gaps(config: &ChainConfig, block: &Block, witness: &RpcExecutionWitness) -> Gaps {
    let Ok(headers) = decode_witness_headers(&witness.headers) else { return Gaps::new() };
    let find = |hash: H256| headers.iter().find(|header| header.hash() == hash);
    let parent_hash = block.header.parent_hash;
    let chain: Vec<_> =
        std::iter::successors(find(parent_hash), |it| find(it.parent_hash)).collect();
    let next_header = chain.last().map_or(parent_hash, |oldest| oldest.parent_hash);
    let Some(parent) = chain.first() else {
        // With other headers and not its parent's, the block is of another chain.
        return Gaps::from_iter(headers.is_empty().then_some((Kind::Header, parent_hash)));
    };

    let mut gaps = Gaps::new();
    let opened =
        block::open(config, witness.clone(), &block.header, parent_hash.0, parent.state_root.0);
    let outcome = opened.and_then(|state| {
        let reader = Reader::new(state.clone(), next_header);
        let outcome = block::check(config, block, reader.clone(), state);
        gaps = reader.gaps();
        outcome
    });
    // The EVM reads neither the trie's root, nor the sibling that a removal needs.
    match outcome.as_ref().err().and_then(|error| error.downcast_ref()) {
        Some(GuestProgramStateError::Trie(error)) => gaps.extend(missing_node(error)),
        Some(GuestProgramStateError::NoncontiguousBlockHeaders) => {
            gaps.insert((Kind::Header, next_header));
        }
        _ => {}
    }
    gaps
}
