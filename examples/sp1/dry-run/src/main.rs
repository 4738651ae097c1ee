//! `lignum-sp1` runs this before each leaf of an EVM chain. `prover/src/dry_run.rs` has the format.

use evm_dry_run::{Completion, complete};
use statement::{Frames, frames};
use std::io::{Read, Write};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut input = Vec::new();
    std::io::stdin().read_to_end(&mut input)?;
    let [rules, witness, ref parts @ ..] = Frames(&input).rest()?[..] else {
        return Err("the input has no witness. Only lignum-sp1 runs this program".into());
    };
    let output = match complete(rules, witness, parts) {
        Ok(Completion { witness, missing }) => [frames([witness]), frames(missing)].concat(),
        // The key folder's own program says what is wrong with such an input, or understands it.
        Err(_) => frames([witness]),
    };
    Ok(std::io::stdout().write_all(&output)?)
}
