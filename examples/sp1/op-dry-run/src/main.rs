//! `lignum-sp1` runs this before each leaf of an OP Stack chain. `prover/src/dry_run.rs` has the format.

use statement::{Frames, frames, write_frame};
use std::io::{Read, Write};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut input = Vec::new();
    std::io::stdin().read_to_end(&mut input)?;
    let [rules, witness, ref parts @ ..] = Frames(&input).rest()?[..] else {
        return Err("the input has no witness. Only lignum-sp1 runs this program".into());
    };
    // The proving-key folder's own program says what is wrong with a witness that cannot be
    // decoded.
    let (witness, missing) = op_evm_dry_run::complete(rules, witness, parts)
        .unwrap_or_else(|_| (witness.to_vec(), Vec::new()));
    let output = &mut std::io::stdout().lock();
    write_frame(output, &witness)?;
    Ok(output.write_all(&frames(missing))?)
}
