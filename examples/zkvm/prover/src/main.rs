//! A lignum prover around Miden VM, and the hashes that its rollup's sequencer needs.

mod block;
mod guest;
mod protocol;
mod rollup;

use std::{env, error::Error, io, process::ExitCode};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const USAGE: &str = "usage:
  miden-rollup serve    proves and verifies blocks by lignum's command protocol 2
  miden-rollup roots    reads {balances, transfers} as JSON, and prints their roots";

fn print_roots() -> Result<()> {
    let data: rollup::Data = serde_json::from_reader(io::stdin().lock())?;
    let roots = serde_json::json!({
        "stateRoot": rollup::to_hex(data.state()?.root()),
        "transactionsRoot": rollup::to_hex(data.transactions_root()?),
    });
    println!("{roots}");
    Ok(())
}

fn main() -> ExitCode {
    let result = match env::args().nth(1).as_deref() {
        Some("serve") => protocol::serve(),
        Some("roots") => print_roots(),
        _ => Err(USAGE.into()),
    };
    if let Err(error) = result {
        eprintln!("{error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
