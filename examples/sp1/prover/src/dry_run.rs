//! Completes a witness with the proving-key folder's dry run, before SP1 sees it.
//!
//! A dry run is the rollup's program, compiled for this machine. It is a binary of its own, because
//! an EVM needs optimised code and this command has little. Its input has frames with the rules, the
//! witness and each fetched part. Its output has frames with the new witness and each missing hash.

use crate::messages::{Hex, unhex};
use crate::read;
use crate::task::Stop;
use anyhow::{Context, Error, Result, ensure};
use statement::{Frames, frames, write_frame};
use std::io::{Seek, Write};
use std::path::Path;
use std::process::{Command, Stdio};

/// A line to the node has at most 1 MiB. The next answer names the rest.
const MOST_HASHES: usize = 10_000;

/// A proving-key folder can name only a program beside this command, and only one that is meant for
/// this.
pub fn check_name(name: &str) -> Result<String> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    ensure!(
        is_plain && name.ends_with("-dry-run"),
        "a dry run has a name like evm-dry-run, without a folder"
    );
    Ok(name.into())
}

/// `parts` is the node's file of what it has fetched. Stops the request if more is missing.
pub fn complete(name: &str, rules: &[u8], witness: Vec<u8>, parts: &Path) -> Result<Vec<u8>> {
    let lines = String::from_utf8(read(parts)?)?;
    let parts = lines.lines().map(unhex).collect::<Result<Vec<_>>>()?;
    let mut input = tempfile::tempfile()?;
    [rules, &witness].iter().try_for_each(|part| write_frame(&mut input, part))?;
    input.write_all(&frames(parts))?;
    input.rewind()?;
    // The dry run needs the memory.
    drop(witness);

    let program = std::env::current_exe()?.with_file_name(name);
    let run = Command::new(&program).stdin(input).stderr(Stdio::inherit()).output();
    let run =
        run.with_context(|| format!("cannot run {}. build.sh builds it", program.display()))?;
    ensure!(run.status.success(), "{name} has ended with {}", run.status);

    let mut output = Frames(&run.stdout);
    let length = output.bytes().map_err(Error::msg)?.len();
    let hashes = std::iter::from_fn(|| output.array().ok().map(|hash| Hex::<32>(hash).to_string()));
    let missing: Vec<_> = hashes.take(MOST_HASHES).collect();
    ensure!(missing.is_empty(), Stop::Missing(missing));
    let mut witness = run.stdout;
    witness.truncate(4 + length);
    witness.drain(..4);
    Ok(witness)
}
