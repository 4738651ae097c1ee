//! STAND-INS for the tests in `test/e2e/sp1`: SP1's server for a GPU, and a proving service.
//!
//! Both execute each program in SP1's VM, and return a mock with its public values. Files in the
//! folder `STAND_IN` make them misbehave, and they write what happens to the file `events` there.

mod card;
mod files;
mod gpu;
mod network;
mod sdk;
mod unused;

use anyhow::{Result, ensure};
use serde_json::Value;
use sp1_core_executor::{ExecutionReport, SP1Context};
use sp1_core_machine::io::SP1Stdin;
use sp1_primitives::io::SP1PublicValues;
use sp1_verifier::{ProofFromNetwork, SP1Proof};
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

const STACK: usize = 256 << 20;

fn main() -> Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let run = move || match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => gpu::serve(),
        ["--version"] => Ok(println!("{}", sp1_primitives::SP1_CRATE_VERSION)),
        ["executor", trace] => card::Executor::run(trace.as_ref()),
        [kind, port] => network::serve(kind == "network", port.parse()?),
        ["sdk", kind, url, elf] => sdk::request(kind == "network", url, &std::fs::read(elf)?),
        _ => anyhow::bail!("usage: stand-in [network PORT | cluster PORT | sdk KIND URL ELF]"),
    };
    std::thread::Builder::new().stack_size(STACK).spawn(run)?.join().expect("no panic")
}

fn at(name: &str) -> PathBuf {
    PathBuf::from(std::env::var_os("STAND_IN").expect("STAND_IN is set")).join(name)
}

fn note(event: Value) {
    let mut file = std::fs::File::options().create(true).append(true).open(at("events")).unwrap();
    file.write_all(format!("{event}\n").as_bytes()).unwrap();
}

fn wait_while(name: &str) {
    while at(name).exists() {
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// With the file `real`, SP1 proves on the CPU. Such a proof is kept, and used from then on.
fn prove(elf: &[u8], stdin: SP1Stdin) -> Result<(ProofFromNetwork, ExecutionReport)> {
    let (mut values, report) = engine::execute(elf, stdin.clone(), SP1Context::default())?;
    ensure!(report.exit_code == 0, "the program has panicked");
    let kept = at(&format!("proofs/{}", hex::encode(statement::sha256(&values))));
    if at("real").exists() && !kept.exists() {
        let prover = engine::CpuProver::start(&|_| {})?;
        std::fs::write(&kept, bincode::serialize(&prover.compress(elf, stdin)?)?)?;
    }
    let mock = |_| Ok(SP1Proof::Core(vec![]));
    let proof = std::fs::read(kept).map_or_else(mock, |bytes| bincode::deserialize(&bytes))?;
    if std::fs::remove_file(at("false-proof")).is_ok() {
        values[0] ^= 1;
    }
    let public_values = SP1PublicValues::from(&values);
    let sp1_version = sp1_prover::SP1_CIRCUIT_VERSION.into();
    Ok((ProofFromNetwork { proof, public_values, sp1_version }, report))
}
