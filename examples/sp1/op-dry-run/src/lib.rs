//! Completes a batch's witness by running the program `op-evm` natively.
//!
//! op-geth leaves out the proof that an account is absent, and any user can read such an account.
//! Nothing here decides whether a block is valid. The program does that afterwards, in SP1.

use op_evm::{Witness, follow, hash_parts};
use statement::{Hash, Result, push_frames};

/// Returns the witness with the parts that the program uses, and the hashes of those that it lacks.
/// Fails if the witness cannot be decoded.
pub fn complete(rules: &[u8], bytes: &[u8], fetched: &[&[u8]]) -> Result<(Vec<u8>, Vec<Hash>)> {
    let witness = Witness::read(bytes)?;
    let parts = hash_parts(&[&witness.parts, fetched].concat());
    _ = follow(rules, &witness, &parts);
    // op-geth also sends the states between the batch's blocks, which SP1 would hash in vain.
    let length_of_parts: usize = witness.parts.iter().map(|part| 4 + part.len()).sum();
    let mut completed = bytes[..bytes.len() - length_of_parts].to_vec();
    push_frames(&mut completed, parts.used());
    Ok((completed, parts.missing().into_iter().collect()))
}
