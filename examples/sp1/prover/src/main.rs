//! `lignum-sp1`: proves a rollup's blocks with SP1 for a lignum node.

mod circuit;
mod dry_run;
mod evm;
mod genesis;
mod gpu;
mod json;
mod key_folder;
mod make_keys;
mod memory;
mod messages;
mod op_evm;
mod provers;
mod requests;
mod schedule;
mod serve;
mod service;
mod sp1;
mod step;
mod task;

use anyhow::{Context, Result};
use clap::Parser;
use key_folder::KeyFolder;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// SP1 recurses too deeply for the usual stack of a thread.
const STACK: usize = 256 << 20;

#[derive(Parser)]
#[command(name = "lignum-sp1", about = "Proves a rollup's blocks with SP1 for a lignum node")]
enum Command {
    /// Writes the proving-key folder that `lignum deploy` and all nodes take
    Keys(make_keys::Options),
    /// Speaks lignum's command protocol 2. A node starts this in the proving-key folder
    Serve,
    /// Runs the program on one block without proving, and prints its cycles and SP1's prover gas
    Execute {
        /// The proving-key folder
        keys: PathBuf,
        /// A JSON file with `parent`, `header`, `data` and `file`, as in a request to prove
        witness: PathBuf,
    },
    /// The steps by which build.sh makes Groth16 keys for development
    #[command(subcommand, hide = true)]
    Circuit(circuit::Command),
    /// Does one step of a proof, in the process that `serve` starts for it
    #[command(hide = true)]
    Step { output: PathBuf },
}

fn main() -> ExitCode {
    let command = Command::parse();
    let thread = std::thread::Builder::new().stack_size(STACK).spawn(|| run(command));
    match thread.expect("a thread starts").join() {
        Ok(Ok(())) => ExitCode::SUCCESS,
        Ok(Err(error)) => {
            eprintln!("lignum-sp1: {error:#}");
            ExitCode::FAILURE
        }
        Err(_) => ExitCode::FAILURE,
    }
}

fn run(command: Command) -> Result<()> {
    match command {
        Command::Keys(options) => make_keys::make(&options),
        Command::Serve => serve::serve(&KeyFolder::read(Path::new("."))?),
        Command::Execute { keys, witness } => {
            let parsed = serde_json::from_slice(&read(&witness)?)
                .with_context(|| format!("{} is not a block's witness", witness.display()))?;
            let run = requests::execute(&KeyFolder::read(&keys)?, &parsed)?;
            println!(
                "{}",
                serde_json::json!({ "cycles": run.cycles, "proverGas": run.prover_gas })
            );
            Ok(())
        }
        Command::Circuit(command) => circuit::run(command),
        Command::Step { output } => write(&output, sp1::do_step()?),
    }
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    std::fs::write(path, content).with_context(|| format!("cannot write {}", path.display()))
}
