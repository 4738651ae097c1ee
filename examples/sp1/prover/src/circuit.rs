//! The folder of SP1's Groth16 circuit: the official one, or one with keys for development.

use crate::{read, sp1, write};
use anyhow::{Context, Result, ensure};
use statement::{Hash, sha256};
use std::path::{Path, PathBuf};

#[derive(clap::Subcommand)]
pub enum Command {
    /// Writes the circuit's constraints, by the shape of SP1's sample of a wrapped proof
    Constraints { folder: PathBuf, sample: PathBuf },
    /// Writes SP1's verifier for the keys in the folder
    Contract { folder: PathBuf },
}

/// SP1's verifier calls this `VERIFIER_HASH`.
pub fn hash_of(folder: &Path) -> Result<Hash> {
    Ok(sha256(&read(&folder.join("groth16_vk.bin"))?))
}

pub fn official() -> Hash {
    sha256(&sp1_verifier::GROTH16_VK_BYTES)
}

/// Finds the circuit that L1 verifies with. By default it is where SP1's own tools put theirs.
pub fn find(wanted: &Hash) -> Result<PathBuf> {
    let usual = || std::env::home_dir().unwrap_or_default().join(".sp1/circuits/groth16/v6.1.0");
    let folder = std::env::var_os("SP1_CIRCUIT").map_or_else(usual, PathBuf::from);
    let remedy = "A final proof needs the Groth16 circuit. Set SP1_CIRCUIT to its folder";
    for name in ["groth16_vk.bin", "groth16_pk.bin", "groth16_circuit.bin"] {
        ensure!(folder.join(name).is_file(), "{} has no {name}. {remedy}", folder.display());
    }
    ensure!(
        hash_of(&folder)? == *wanted,
        "{} has other keys than the rollup's verifier on L1. {remedy}",
        folder.display()
    );
    Ok(folder)
}

pub fn run(command: Command) -> Result<()> {
    match command {
        Command::Constraints { folder, sample } => {
            std::fs::create_dir_all(&folder)?;
            let (constraints, witness) = sp1::circuit_of_sample(&read(&sample)?)?;
            write(&folder.join("constraints.json"), constraints)?;
            write(&folder.join("groth16_witness.json"), witness)
        }
        Command::Contract { folder } => {
            sp1_prover::build::build_groth16_bn254_contracts(&folder)?;
            let file = folder.join("SP1VerifierGroth16.sol");
            write(&file, mend(String::from_utf8(read(&file)?)?)?)
        }
    }
}

/// SP1's generated contract does not compile as it is. This also keeps it off real chains.
fn mend(mut source: String) -> Result<String> {
    let root = hex::encode(*sp1_verifier::VK_ROOT_BYTES);
    let changes = [
        (
            r#"import {ISP1Verifier, ISP1VerifierWithHash} from "../ISP1Verifier.sol";"#,
            r#"import {DevelopmentOnly} from "lignum/contracts/src/DevelopmentOnly.sol";"#,
        ),
        (
            "SP1Verifier is Groth16Verifier, ISP1VerifierWithHash",
            "SP1VerifierGroth16 is Groth16Verifier, DevelopmentOnly",
        ),
        ("/// @inheritdoc ISP1VerifierWithHash", ""),
        (&format!("0x00{root}"), &format!("0x{root}")),
    ];
    for (old, new) in changes {
        let at = source.find(old).with_context(|| format!("SP1's contract has no `{old}`"))?;
        source.replace_range(at..at + old.len(), new);
    }
    Ok(source)
}
