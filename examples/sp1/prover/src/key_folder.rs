//! The files of a proving-key folder that the command reads. `make_keys.rs` writes them.

use crate::messages::Hex;
use crate::{dry_run, evm, json, read, sp1};
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use statement::{Hash, Program, sha256};
use std::path::Path;

/// The file `sp1.json`.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Settings {
    /// SHA-256 of the Groth16 key that L1 verifies with. Absent in the quick mode.
    pub circuit: Option<Hex<32>>,
    /// SHA-256 of `program.elf`. SP1's own key of a program takes too long to compute at each start.
    pub program: Hex<32>,
    /// SHA-256 of `range.elf`, if the rollup has a range program.
    pub range: Option<Hex<32>>,
    /// The program beside this command that finds what a witness lacks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dry_run: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Manifest {
    verifying_keys: Hex<32>,
}

pub struct KeyFolder {
    pub program: Program,
    pub elf: Vec<u8>,
    pub verifying_key: Vec<u8>,
    pub rules: Vec<u8>,
    pub range: Option<Binary>,
    pub circuit: Option<Hash>,
    pub dry_run: Option<String>,
}

pub struct Binary {
    pub elf: Vec<u8>,
    pub verifying_key: Vec<u8>,
}

const REMEDY: &str = "Get the proving-key folder from the rollup again";

impl KeyFolder {
    pub fn read(folder: &Path) -> Result<Self> {
        let settings: Settings = read_json(&folder.join("sp1.json"))?;
        let manifest: Manifest = read_json(&folder.join("manifest.json"))?;
        let Binary { elf, verifying_key } = binary(folder, "program", settings.program)?;
        let range = settings.range.map(|hash| binary(folder, "range", hash)).transpose()?;
        let rules = read(&folder.join("rules.bin"))?;
        let key = sp1::program_key(&verifying_key).context("program.vk is damaged")?;
        let program = Program { key, rules: sha256(&rules) };
        ensure!(
            program.verifying_keys() == manifest.verifying_keys.0,
            "program.vk and rules.bin are not those that manifest.json names. {REMEDY}"
        );
        let circuit = settings.circuit.map(|hash| hash.0);
        let named = settings.dry_run.as_deref().map(dry_run::check_name).transpose()?;
        let dry_run = named.or_else(|| dry_run_until_0_4(&rules));
        Ok(Self { program, elf, verifying_key, rules, range, circuit, dry_run })
    }
}

/// Older proving-key folders name no dry run. Only those from a genesis had one, and their rules
/// show that.
fn dry_run_until_0_4(rules: &[u8]) -> Option<String> {
    let rules: serde_json::Value = serde_json::from_slice(rules).ok()?;
    rules.get("cancunTime").map(|_| evm::DRY_RUN.into())
}

fn binary(folder: &Path, name: &str, hash: Hex<32>) -> Result<Binary> {
    let elf = read(&folder.join(format!("{name}.elf")))?;
    ensure!(sha256(&elf) == hash.0, "{name}.elf is not the file that sp1.json names. {REMEDY}");
    Ok(Binary { elf, verifying_key: read(&folder.join(format!("{name}.vk")))? })
}

fn read_json<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T> {
    let bytes = read(path).context("this is no proving-key folder of `lignum-sp1 keys`")?;
    json::parse(&bytes).with_context(|| format!("cannot use {}", path.display()))
}
