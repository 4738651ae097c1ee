//! `lignum-sp1 keys`: writes a proving-key folder.

use crate::key_folder::Settings;
use crate::messages::{Hex, unhex};
use crate::schedule::{self, Schedule};
use crate::{circuit, dry_run, evm, genesis, op_evm, read, sp1, write};
use anyhow::{Context, Result, ensure};
use clap::ArgGroup;
use serde_json::{Value, json};
use statement::{Hash, Program, keccak256, sha256, surcharge};
use std::path::{Path, PathBuf};

#[derive(clap::Args)]
#[command(group(ArgGroup::new("constants").required(true)))]
#[command(group(ArgGroup::new("verifier").required(true)))]
pub struct Options {
    /// The folder to make
    folder: PathBuf,
    /// A program that build.sh has built
    #[arg(long, value_name = "ELF")]
    program: PathBuf,
    /// For the programs `evm` and `op-evm`: the chain's genesis file, as geth reads it
    #[arg(long, value_name = "FILE", group = "constants")]
    genesis: Option<PathBuf>,
    /// For the program `op-evm`: the file that op-node reads with --rollup.config
    #[arg(long, value_name = "FILE", requires_all = ["genesis", "l1_genesis"])]
    #[arg(conflicts_with_all = ["rules", "allow_withdrawals"])]
    op_node_config: Option<PathBuf>,
    /// For the program `op-evm`: L1's genesis file, or its section `config`, for the price of blobs
    #[arg(long, value_name = "FILE", requires = "op_node_config")]
    #[arg(conflicts_with_all = ["rules", "allow_withdrawals"])]
    l1_genesis: Option<PathBuf>,
    /// For the program `evm`: accept withdrawals, with which validators can create ether
    #[arg(long, conflicts_with = "rules")]
    allow_withdrawals: bool,
    /// For other programs: the constants that the range function gets, in hexadecimal
    #[arg(long, value_name = "0x…", group = "constants")]
    rules: Option<String>,
    /// For other programs: the program beside this command that finds what a witness lacks
    #[arg(long, value_name = "NAME", conflicts_with = "genesis", value_parser = dry_run::check_name)]
    dry_run: Option<String>,
    /// A range program whose proof the leaf verifies. Its key is put before the rules
    #[arg(long, value_name = "ELF", conflicts_with = "genesis")]
    range: Option<PathBuf>,
    /// Allow surcharges for costly work, and propose these. Default with --genesis: the measured ones
    #[arg(long, value_name = "FILE")]
    schedule: Option<PathBuf>,
    /// Allow no surcharge: a batch's prover gas must equal its execution gas
    #[arg(long, conflicts_with = "schedule")]
    no_schedule: bool,
    /// The address of SP1's Groth16 verifier on L1, of version v6.1.0
    #[arg(long, value_name = "ADDRESS", group = "verifier", value_parser = address)]
    sp1_verifier: Option<Hex<20>>,
    /// The Keccak-256 of that verifier's code. The deployment fails for any other code
    #[arg(long, value_name = "HASH", conflicts_with = "quick")]
    sp1_code_hash: Option<Hex<32>>,
    /// The folder of that verifier's circuit, if it is not SP1's official one
    #[arg(long, value_name = "FOLDER", conflicts_with = "quick")]
    circuit: Option<PathBuf>,
    /// Execute the program without proving, under a mock verifier for development chains and testnets
    #[arg(long, group = "verifier")]
    quick: bool,
}

/// The most gas in a batch. Calls of large contracts fill its witness file to nearly 4 GiB, which is
/// the nodes' default limit. `evm` has Amsterdam's value under every fork, because a rollup's sizes
/// outlive its proving-key folder.
const MAX_GAS_OF_EVM: u64 = 95_000_000;
const MAX_GAS_OF_OP_EVM: u64 = 200_000_000;

/// The most batches in an update. Nodes cannot split a merged proof, so the update must fit one
/// transaction even if the vault records a debt for each batch.
const MAX_BATCHES: u64 = 128;

pub fn make(options: &Options) -> Result<()> {
    let folder = &options.folder;
    ensure!(!folder.exists(), "{} exists. Name a new folder", folder.display());
    let (mut rules, dry_run) = constants(options)?;
    if options.genesis.is_some() {
        ensure!(
            op_evm::reads_these_rules(&read(&options.program)?) == options.op_node_config.is_some(),
            "{} could not read these rules, and would refuse every batch. op-evm needs op-geth's \
             genesis, --op-node-config and --l1-genesis, and evm needs only --genesis",
            options.program.display()
        );
    }
    if let Some(file) = &options.genesis {
        let genesis = genesis::parse(&read(file)?)?;
        ensure!(
            !evm::stops_at_a_fork(&read(&options.program)?, &genesis),
            "{} would refuse every block of Amsterdam. Build it again from this commit",
            options.program.display()
        );
        for warning in genesis::warnings(&genesis) {
            eprintln!("Warning: {warning}");
        }
    }
    if options.allow_withdrawals {
        rules = evm::allow_withdrawals(&rules)?;
        eprintln!("Warning: with withdrawals, validators can create any amount of ether.");
    }
    if options.sp1_verifier.is_some() && options.sp1_code_hash.is_none() {
        eprintln!("Warning: without --sp1-code-hash, any contract can pose as SP1's verifier.");
    }
    let schedule = choose_schedule(options)?;
    let circuit = match &options.circuit {
        Some(folder) => Some(circuit::hash_of(folder)?),
        None => (!options.quick).then(circuit::official),
    };

    // The folder appears whole or not at all.
    let beside = std::path::absolute(folder)?.with_file_name("");
    std::fs::create_dir_all(&beside)?;
    let temporary = tempfile::tempdir_in(beside)?;
    let draft = &temporary.path().join("keys");
    std::fs::create_dir(draft)?;
    let (key, program) = add_program(draft, "program", &options.program)?;
    let range = options.range.as_ref().map(|elf| add_program(draft, "range", elf)).transpose()?;
    if let Some((key, _)) = range {
        rules.splice(..0, key.0);
    }
    let range = range.map(|(_, hash)| hash);
    ensure!(!surcharge::split(&rules).1, "--rules begins with lignum's mark. Use --schedule");
    let own_rules = String::from_utf8_lossy(&rules).into_owned();
    let rules = if schedule.is_some() { surcharge::mark(&rules) } else { rules };
    let settings = Settings { circuit: circuit.map(Hex), program, range, dry_run };
    let program = Program { key, rules: sha256(&rules) };
    let development = circuit != Some(circuit::official());
    let verifier = options.sp1_verifier.zip(circuit);
    let files = [
        ("sp1.json", serde_json::to_string_pretty(&settings)?),
        ("manifest.json", format!("{:#}", manifest(&program, options, development))),
        ("RollupVerifier.sol", contract(&program, verifier, options.sp1_code_hash, development)),
        ("Sp1WorkVerifier.sol", include_str!("../../contracts/Sp1WorkVerifier.sol").into()),
    ];
    files.iter().try_for_each(|(name, text)| write(&draft.join(name), text))?;
    if options.quick {
        write(&draft.join("StandIn.sol"), include_str!("../../contracts/StandIn.sol"))?;
    }
    if let Some(schedule) = schedule {
        write(&draft.join("schedule.json"), schedule.for_program(&program)?)?;
    }
    write(&draft.join("rules.bin"), rules)?;
    std::fs::rename(draft, folder)?;

    println!("Wrote {}. The program's key is {}.", folder.display(), Hex(key.0));
    if options.genesis.is_some() {
        println!("These rules cannot change after the deployment: {own_rules}");
    }
    if development {
        println!(
            "Its proofs can be forged, so it deploys only on development chains, Sepolia and Hoodi."
        );
    }
    Ok(())
}

/// Returns the rules, and the name of the program's dry run.
fn constants(options: &Options) -> Result<(Vec<u8>, Option<String>)> {
    let parse = |file: &PathBuf| {
        genesis::parse(&read(file)?).with_context(|| format!("cannot use {}", file.display()))
    };
    match (&options.genesis, &options.op_node_config, &options.l1_genesis) {
        (Some(genesis), Some(rollup), Some(l1)) => {
            let rules = op_evm::rules(&parse(genesis)?, &parse(rollup)?, &parse(l1)?);
            Ok((rules.context("op-evm cannot prove this chain")?, Some(op_evm::DRY_RUN.into())))
        }
        (Some(file), ..) => {
            let rules = evm::rules(&read(file)?).with_context(|| {
                format!("{} is not a genesis that can be proven", file.display())
            })?;
            Ok((rules, Some(evm::DRY_RUN.into())))
        }
        _ => {
            let rules = unhex(options.rules.as_deref().unwrap_or_default()).context("--rules")?;
            Ok((rules, options.dry_run.clone()))
        }
    }
}

fn choose_schedule(options: &Options) -> Result<Option<Schedule>> {
    let is_known = schedule::is_known_to(&read(&options.program)?);
    let Some(file) = &options.schedule else {
        let genesis = options.genesis.as_ref().filter(|_| is_known && !options.no_schedule);
        return genesis.map(|it| Schedule::measured_for(&genesis::parse(&read(it)?)?)).transpose();
    };
    let program = options.program.display();
    ensure!(is_known, "{program} would refuse every surcharge. Build it again from this commit");
    let schedule = Schedule::parse(&read(file)?);
    Ok(Some(schedule.with_context(|| format!("cannot use {}", file.display()))?))
}

/// Returns SP1's key of the program, and the hash of its file.
fn add_program(draft: &Path, name: &str, file: &Path) -> Result<(statement::ProgramKey, Hex<32>)> {
    let elf = read(file)?;
    let verifying_key = sp1::verifying_key(&elf)
        .with_context(|| format!("{} is no program for SP1", file.display()))?;
    write(&draft.join(format!("{name}.elf")), &elf)?;
    write(&draft.join(format!("{name}.vk")), &verifying_key)?;
    Ok((sp1::program_key(&verifying_key)?, Hex(sha256(&elf))))
}

/// The memory was measured with small blocks on a CPU. The time limits only let a first proof finish
/// there, and lignum raises them by what `lignum check prover` measures.
fn manifest(program: &Program, options: &Options, development: bool) -> Value {
    let quick = options.quick;
    let mut manifest = json!({
        "system": if quick { "sp1-stand-in" } else { "sp1" },
        "command": ["lignum-sp1", "serve"],
        "protocol": 2,
        "merges": true,
        "verifier": "RollupVerifier.sol",
        "verifyingKeys": Hex(program.verifying_keys()),
        "developmentOnly": development,
        "maxBlocks": MAX_BATCHES,
        "maxHeaders": 256,
        "timeouts": { "silence": "2 minutes", "prove": "2 hours", "encode": "3 hours" },
    });
    if options.genesis.is_some() {
        let is_op_evm = options.op_node_config.is_some();
        manifest["maxBlockGas"] = json!(if is_op_evm { MAX_GAS_OF_OP_EVM } else { MAX_GAS_OF_EVM });
    }
    if !quick {
        manifest["maxProofBytes"] = json!(1_500_000);
        manifest["memory"] = json!({ "prove": 21_500, "merge": 20_000, "encode": 17_500 });
    }
    manifest
}

/// `lignum deploy` passes no arguments to a verifier, so this contract has them in its source.
fn contract(
    program: &Program,
    verifier: Option<(Hex<20>, Hash)>,
    code_hash: Option<Hex<32>>,
    development: bool,
) -> String {
    let mut imports =
        vec![r#"import {ISP1Verifier, Sp1WorkVerifier} from "./Sp1WorkVerifier.sol";"#];
    let (sp1, circuit) = match verifier {
        Some((address, circuit)) => (format!("ISP1Verifier({})", checksummed(address)), circuit),
        None => {
            imports.push(r#"import {StandIn} from "./StandIn.sol";"#);
            ("new StandIn()".into(), Hash::default())
        }
    };
    if development {
        imports
            .push(r#"import {DevelopmentOnly} from "lignum/contracts/src/DevelopmentOnly.sol";"#);
    }
    if code_hash.is_some() {
        imports.push(r#"import {PinnedCode} from "./Sp1WorkVerifier.sol";"#);
    }
    let pin = code_hash.map(|hash| format!("PinnedCode({sp1}, {hash}), ")).unwrap_or_default();
    let (imports, guard) = (imports.join("\n"), if development { "DevelopmentOnly, " } else { "" });
    let (circuit, key, rules) = (Hex(circuit), Hex(program.key.0), Hex(program.rules));
    format!(
        "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

{imports}

contract RollupVerifier is {guard}{pin}Sp1WorkVerifier(
    {sp1},
    {circuit}, // the circuit
    {key}, // the program
    {rules} // the rules
) {{}}
"
    )
}

fn address(text: &str) -> Result<Hex<20>> {
    let address: Hex<20> = text.parse().map_err(anyhow::Error::msg)?;
    let has_checksum = text.contains(char::is_uppercase);
    ensure!(!has_checksum || text == checksummed(address), "its checksum is wrong. Copy it again");
    ensure!(address.0 != [0; 20], "no contract has the zero address");
    Ok(address)
}

/// Solidity takes an address only with the capitals of EIP-55.
fn checksummed(address: Hex<20>) -> String {
    let digits = hex::encode(address.0);
    let hash = hex::encode(keccak256(digits.as_bytes()));
    let cased =
        |(digit, mark): (char, char)| if mark > '7' { digit.to_ascii_uppercase() } else { digit };
    format!("0x{}", digits.chars().zip(hash.chars()).map(cased).collect::<String>())
}
