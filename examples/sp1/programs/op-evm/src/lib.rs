//! Builds an OP Stack chain's blocks from their signed transactions and L1's receipts.
//!
//! The validators choose the signed transactions, and when the L1 origin moves on. The program
//! computes every other byte of a block. It does not show that the batcher has posted anything.

pub mod block;
#[cfg(target_os = "zkvm")]
pub mod crypto;
mod epoch;
mod l1;
mod rlp;
mod settings;
pub mod state;
mod transaction;
pub mod wide;

use alloy_consensus::proofs::ordered_trie_root_with_encoder;
use alloy_op_hardforks::OpHardfork;
use alloy_primitives::{Address, B256, keccak256};
use block::Chain;
use epoch::Epoch;
use state::State;
use statement::{Block, Frames, Outcome, Result, ensure};
use wide::Header;
use witness::Parts;

/// The first block of a fork has upgrade transactions, so each fork needs a program of its own.
const FORK: OpHardfork = OpHardfork::Jovian;

/// What `lignum-sp1 keys` takes from the chain's configuration.
#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Rules {
    chain_id: u64,
    block_time: u64,
    portal: Address,
    system_config: Address,
    /// The denominator and the elasticity that apply when L1 sets both to 0.
    default_fee_market: [u32; 2],
    /// The time of each fork of L1, and its `baseFeeUpdateFraction`, oldest first.
    blob_fractions: Vec<(u64, u64)>,
}

/// The frames of a witness. `examples/op-stack/witness.ts` writes them. Headers are RLP.
pub struct Witness<'a> {
    /// The last block before the batch: its header, its transactions, and its L1 origin's header.
    parent: Header,
    parent_transactions: Vec<&'a [u8]>,
    parent_origin: &'a [u8],
    /// Each has two lists. One has the signed transactions. If the block has a new L1 origin, the
    /// other has that block's header and its receipts.
    blocks: Vec<&'a [u8]>,
    /// L1's headers after the last block's origin, up to the batch's `inbox`.
    to_inbox: Vec<&'a [u8]>,
    /// All further frames: trie nodes, code and older headers, in any order.
    pub parts: Vec<&'a [u8]>,
}

impl<'a> Witness<'a> {
    pub fn read(bytes: &'a [u8]) -> Result<Self> {
        let mut frames = Frames(bytes);
        Ok(Self {
            parent: Header::decode(frames.bytes()?)
                .map_err(|error| format!("the parent's header: {error}"))?,
            parent_transactions: frames.list()?,
            parent_origin: frames.bytes()?,
            blocks: frames.list()?,
            to_inbox: frames.list()?,
            parts: frames.rest()?,
        })
    }
}

pub fn range(batch: &Block) -> Result<Outcome> {
    let witness = Witness::read(batch.witness)?;
    // A batch's `transactionsRoot` is the hash of its last block.
    let parent = (witness.parent.hash, witness.parent.narrow.state_root);
    let known = (batch.parent.transactions_root.into(), batch.parent.state_root.into());
    ensure!(parent == known, "the batch has another parent");
    let parts = hash_parts(&witness.parts);
    parts.unless_incomplete(follow(batch.rules, &witness, &parts))
}

pub fn hash_parts(parts: &[&[u8]]) -> Parts {
    Parts::new(parts, |part| keccak256(part).0)
}

/// Builds all blocks. The result is void if `parts` has lacked one.
pub fn follow(rules: &[u8], witness: &Witness, parts: &Parts) -> Result<Outcome> {
    let rules: Rules = serde_json::from_slice(rules)
        .map_err(|error| format!("the rules are not those of an OP Stack chain: {error}"))?;
    let chain = Chain { id: rules.chain_id, fork: FORK };
    let mut head = witness.parent.clone();
    let mut epoch = Epoch::of(&head.narrow, &witness.parent_transactions, witness.parent_origin)?;
    let mut state = State::after(&head, parts);

    ensure!(!witness.blocks.is_empty(), "the batch has no block");
    let mut gas = 0u64;
    for frame in &witness.blocks {
        let mut frame = Frames(frame);
        let (signed, l1_block) = (frame.list()?, frame.list()?);
        head = epoch
            .advance(&rules, &head.narrow, &l1_block, &signed)
            .and_then(|attributes| block::build(&chain, &head, attributes, &mut state))
            .map_err(|reason| format!("block {}: {reason}", head.narrow.number + 1))?;
        gas = gas.checked_add(head.narrow.gas_used).ok_or("the gas exceeds 64 bits")?;
    }

    // The portal's game compares `inbox` with L1. That vouches for every origin so far.
    let mut inbox = epoch.origin;
    for header in &witness.to_inbox {
        inbox = inbox.child(header)?;
    }
    let (state_root, transactions_root) = (head.narrow.state_root.0, head.hash.0);
    Ok(Outcome { state_root, transactions_root, inbox: inbox.hash.0, gas })
}

/// The root of a block's transactions or receipts.
fn list_root(items: &[impl AsRef<[u8]>]) -> B256 {
    ordered_trie_root_with_encoder(items, |item, out| out.extend_from_slice(item.as_ref()))
}

fn text(error: impl ToString) -> String {
    error.to_string()
}
