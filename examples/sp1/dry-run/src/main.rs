//! `lignum-sp1` runs this before each leaf of an EVM chain. `prover/src/dry_run.rs` has the format.

use evm_dry_run::{Completion, complete};
use statement::{Frames, frames, write_frame};
use std::io::{Read, Write};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut input = Vec::new();
    std::io::stdin().read_to_end(&mut input)?;
    let [rules, witness, ref parts @ ..] = Frames(&input).rest()?[..] else {
        return Err("the input has no witness. Only lignum-sp1 runs this program".into());
    };
    let output = &mut std::io::stdout().lock();
    // The proving-key folder's own program says what is wrong with an undecodable input, or
    // understands it.
    let Ok(Completion { witness, missing }) = complete(rules, witness, parts) else {
        return Ok(write_frame(output, witness)?);
    };
    write_frame(output, &witness)?;
    Ok(output.write_all(&frames(missing))?)
}
