//! Takes the rules of the program `evm` from an EVM chain's genesis.

use crate::genesis;
use crate::messages::unhex;
use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};

pub const DRY_RUN: &str = "evm-dry-run";

const FORKS: &str = "The program knows only the forks from Cancun to Amsterdam";

/// The program's rules: those fields of a genesis file's `config` that decide how a block executes.
///
/// The rules are final at deployment. A chain that the program cannot follow is refused here, and
/// not by the first proof.
pub fn rules(genesis: &[u8]) -> Result<Vec<u8>> {
    let genesis = genesis::parse(genesis)?;
    let config = genesis["config"].as_object().context("it has no section `config`")?;
    ensure!(
        !config.contains_key("optimism"),
        "it is an OP Stack chain's. Use the program op-evm, with --op-node-config and --l1-genesis"
    );
    ensure!(config.contains_key("chainId"), "it has no `config.chainId`");
    ensure!(config.contains_key("cancunTime"), "it has no `config.cancunTime`. {FORKS}");
    let forks = ["shanghaiTime", "cancunTime", "pragueTime", "osakaTime", "amsterdamTime"];
    let time = |name: &str| config.get(name).and_then(Value::as_u64).unwrap_or(u64::MAX);
    for (earlier, later) in forks.iter().zip(&forks[1..]) {
        ensure!(
            time(earlier) <= time(later),
            "its forks are not in order: `config.{earlier}` must be a number, and at most \
             `config.{later}`"
        );
    }
    let mut rules = json!({ "depositContractAddress": format!("0x{}", "00".repeat(20)) });
    for (name, value) in config.iter().filter(|(_, value)| !value.is_null()) {
        match name.as_str() {
            "shanghaiTime" | "cancunTime" | "pragueTime" | "osakaTime" | "bpo1Time"
            | "bpo2Time" | "bpo3Time" | "bpo4Time" | "bpo5Time" | "amsterdamTime" | "chainId" => {
                ensure!(value.is_u64(), "`config.{name}` is no number")
            }
            // geth ignores the case of names, so it may follow a misspelt fork.
            _ if name.to_lowercase().ends_with("time") => {
                bail!("`config.{name}` is unknown. {FORKS}: start the chain without that field")
            }
            "depositContractAddress" => {
                let address = unhex(value.as_str().unwrap_or_default());
                ensure!(address.is_ok_and(|it| it.len() == 20), "`config.{name}` is no address");
            }
            "blobSchedule" => ensure!(is_schedule(value), "`config.{name}` lacks a number"),
            // Forks by block number are older than Cancun. ethrex asks only whether they are past.
            "homesteadBlock"
            | "daoForkBlock"
            | "eip150Block"
            | "eip155Block"
            | "eip158Block"
            | "byzantiumBlock"
            | "constantinopleBlock"
            | "petersburgBlock"
            | "istanbulBlock"
            | "muirGlacierBlock"
            | "berlinBlock"
            | "londonBlock"
            | "arrowGlacierBlock"
            | "grayGlacierBlock"
            | "mergeNetsplitBlock" => {
                ensure!(value.is_u64(), "`config.{name}` is no number")
            }
            // ethrex has no such field, and always limits the size of code.
            "eip170Block" => {
                ensure!(
                    Some(value) == config.get("eip158Block"),
                    "`config.{name}` differs from `config.eip158Block`, unlike on Ethereum"
                );
                continue;
            }
            // These concern only blocks before the Merge.
            "daoForkSupport"
            | "eip150Hash"
            | "ethash"
            | "terminalTotalDifficulty"
            | "terminalTotalDifficultyPassed" => continue,
            _ => bail!(
                "`config.{name}` is unknown, and the program proves only Ethereum's unchanged \
                 rules. If that field changes no rule, remove it from a copy of the file"
            ),
        }
        rules[name] = value.clone();
    }
    // Without a blob schedule for Osaka, geth keeps Prague's, and ethrex would take mainnet's.
    let prague = rules["blobSchedule"]["prague"].clone();
    if !prague.is_null() && rules["blobSchedule"]["osaka"].is_null() {
        rules["blobSchedule"]["osaka"] = prague;
    }
    genesis::check_accounts(&genesis)?;
    Ok(serde_json::to_vec(&rules)?)
}

/// The program of version 0.6.0 or earlier reads `amsterdamTime`, but refuses each block from then on.
pub fn stops_at_a_fork(elf: &[u8], genesis: &Value) -> bool {
    let words = b"only the forks from Cancun to Osaka";
    genesis["config"]["amsterdamTime"].is_u64() && elf.windows(words.len()).any(|it| it == words)
}

/// The same rules for a chain whose blocks may create ether, as mainnet's do.
pub fn allow_withdrawals(rules: &[u8]) -> Result<Vec<u8>> {
    let mut rules: Value = serde_json::from_slice(rules)?;
    rules["allowWithdrawals"] = true.into();
    Ok(serde_json::to_vec(&rules)?)
}

fn is_schedule(schedule: &Value) -> bool {
    let complete = |fork: &Value| {
        ["target", "max", "baseFeeUpdateFraction"].iter().all(|field| fork[field].is_u64())
    };
    schedule.as_object().is_some_and(|forks| forks.values().all(complete))
}
