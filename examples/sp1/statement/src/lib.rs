//! What the proofs of a lignum rollup state, as plain Rust that runs with or without a zkVM.
//!
//! One program has three modes. A *leaf* proves one block of lignum's ledger, a *merge* joins two
//! neighbouring proofs, and *settle* makes the public values that L1 computes from an update.
//! [`run`] has all their rules. A rollup's own rules enter through one function, its [`Range`].

mod claim;
mod header;
mod input;
mod modes;
pub mod op_stack;
pub mod surcharge;

pub use claim::{Claim, Program, ProgramKey, leaf_work, merge_work, sha256};
pub use header::Header;
pub use input::{Frames, Input, Mode, check_frame, frames, in_frame, push_frames, write_frame};
pub use modes::{Block, Outcome, Range, Vm, run};

pub type Hash = [u8; 32];
pub type Address = [u8; 20];

/// The error says which rule the input breaks.
pub type Result<T> = core::result::Result<T, String>;

/// Refuses the input unless the condition holds.
#[macro_export]
macro_rules! ensure {
    ($condition:expr, $($reason:tt)+) => {
        if !$condition {
            return Err(format!($($reason)+));
        }
    };
}

/// Keccak-256 without a precompile.
pub fn keccak256(message: &[u8]) -> Hash {
    use tiny_keccak::Hasher;
    let (mut hasher, mut hash) = (tiny_keccak::Keccak::v256(), [0; 32]);
    hasher.update(message);
    hasher.finalize(&mut hash);
    hash
}
