//! Completes an EVM chain's witness with the program `evm-dry-run`, before SP1 sees it.
//! That is a binary of its own, because ethrex needs optimised code and this command has little.

use crate::messages::{Hex, unhex};
use crate::read;
use crate::task::Stop;
use anyhow::{Context, Error, Result, ensure};
use statement::{Frames, frames};
use std::io::{Seek, Write};
use std::path::Path;
use std::process::{Command, Stdio};

/// A line to the node has at most 1 MiB. The next answer names the rest.
const MOST_HASHES: usize = 10_000;

/// `parts` is the node's file of what it has fetched. Stops the request if more is missing.
pub fn complete(rules: &[u8], witness: &[u8], parts: &Path) -> Result<Vec<u8>> {
    let lines = String::from_utf8(read(parts)?)?;
    let parts = lines.lines().map(unhex).collect::<Result<Vec<_>>>()?;
    let mut input = tempfile::tempfile()?;
    input.write_all(&[frames([rules, witness]), frames(parts)].concat())?;
    input.rewind()?;

    let program = std::env::current_exe()?.with_file_name("evm-dry-run");
    let run = Command::new(&program).stdin(input).stderr(Stdio::inherit()).output();
    let run =
        run.with_context(|| format!("cannot run {}. build.sh builds it", program.display()))?;
    ensure!(run.status.success(), "evm-dry-run has ended with {}", run.status);

    let mut output = Frames(&run.stdout);
    let witness = output.bytes().map_err(Error::msg)?;
    let hashes = std::iter::from_fn(|| output.array().ok().map(|hash| Hex::<32>(hash).to_string()));
    let missing: Vec<_> = hashes.take(MOST_HASHES).collect();
    if missing.is_empty() { Ok(witness.to_vec()) } else { Err(Stop::Missing(missing).into()) }
}
