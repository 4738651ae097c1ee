//! Takes the rules of the program `op-evm` from the files with which an OP Stack chain runs.
//!
//! The rules are final at deployment. A chain that the program cannot follow is refused here, and
//! not by the first proof.

use crate::genesis;
use crate::messages::Hex;
use anyhow::{Context, Result, bail, ensure};
use serde_json::{Map, Value, json};
use std::time::UNIX_EPOCH;

pub const DRY_RUN: &str = "op-evm-dry-run";

const ONLY_JOVIAN: &str = "The program knows only the fork Jovian";

/// The forks that Jovian includes, as op-node or op-geth names them.
const FORKS: &str = "regolith canyon ecotone fjord granite holocene isthmus jovian \
                     shanghai cancun prague delta pectra_blob_schedule";
/// The other fields of op-node's file and of the genesis that the program reads, or that change no block.
const FIELDS: &str = "genesis block_time max_sequencer_drift seq_window_size channel_timeout \
    l1_chain_id l2_chain_id batch_inbox_address deposit_contract_address l1_system_config_address \
    protocol_versions_address chain_op_config \
    chainId optimism terminalTotalDifficulty terminalTotalDifficultyPassed depositContractAddress \
    homesteadBlock daoForkBlock daoForkSupport eip150Block eip150Hash eip155Block eip158Block \
    byzantiumBlock constantinopleBlock petersburgBlock istanbulBlock muirGlacierBlock berlinBlock \
    londonBlock arrowGlacierBlock grayGlacierBlock mergeNetsplitBlock bedrockBlock";
/// The forks of L1 whose blob schedules op-node follows, in order.
const L1_FORKS: &str = "cancun prague osaka bpo1 bpo2 bpo3 bpo4 bpo5";

const L1_BLOCK: &str = "4200000000000000000000000000000000000015";

/// `genesis` is op-geth's file, `rollup` is op-node's, and `l1` is L1's genesis or its `config`.
pub fn rules(genesis: &Value, rollup: &Value, l1: &Value) -> Result<Vec<u8>> {
    let config = &genesis["config"];
    let l1 = l1.get("config").unwrap_or(l1);
    ensure!(
        rollup.get("config").is_none(),
        "--op-node-config names a genesis. Name the file of op-node's --rollup.config"
    );
    ensure!(
        config["optimism"].is_object(),
        "--genesis has no `config.optimism`. Name op-geth's genesis"
    );
    check_forks(rollup, "_time").context("in --op-node-config")?;
    check_forks(config, "Time").and_then(|()| check_accounts(genesis)).context("in --genesis")?;

    let of_rollup = |name| number(rollup, name).context("in --op-node-config");
    let of_market = |name| number(&config["optimism"], name).context("in --genesis");
    let address = |name: &str| {
        let address = rollup[name].as_str().and_then(|text| text.parse::<Hex<20>>().ok());
        let address = address.filter(|address| address.0 != [0; 20]);
        address.with_context(|| format!("in --op-node-config: `{name}` is no contract's address"))
    };
    let chain_id = of_rollup("l2_chain_id")?;
    ensure!(config["chainId"] == chain_id, "--genesis is not that of the chain {chain_id}");
    let l1_id = of_rollup("l1_chain_id")?;
    ensure!(l1["chainId"] == l1_id, "--l1-genesis is not that of the chain {l1_id}");
    Ok(serde_json::to_vec(&json!({
        "chainId": chain_id,
        "blockTime": of_rollup("block_time")?,
        "portal": address("deposit_contract_address")?,
        "systemConfig": address("l1_system_config_address")?,
        "defaultFeeMarket": [of_market("eip1559DenominatorCanyon")?, of_market("eip1559Elasticity")?],
        "blobFractions": blob_fractions(l1).context("in --l1-genesis")?,
    }))?)
}

/// An ELF file does not name its program. But one that reads these rules has their fields' names.
pub fn reads_these_rules(elf: &[u8]) -> bool {
    let field = b"defaultFeeMarket";
    elf.windows(field.len()).any(|bytes| bytes == field)
}

/// A fork's field is its name with `suffix`.
fn check_forks(config: &Value, suffix: &str) -> Result<()> {
    let jovian = config[format!("jovian{suffix}")].as_u64();
    let jovian = jovian.with_context(|| format!("`jovian{suffix}` is not set. {ONLY_JOVIAN}"))?;
    let now = UNIX_EPOCH.elapsed()?.as_secs();
    ensure!(jovian <= now, "`jovian{suffix}` is in the future. {ONLY_JOVIAN}, so wait until then");
    for (name, value) in fields(config) {
        match name.strip_suffix(suffix).filter(|_| !has(FIELDS, name)) {
            Some(fork) if has(FORKS, fork) => {
                let is_earlier = value.as_u64().is_some_and(|time| time <= jovian);
                ensure!(is_earlier, "`{name}` is no time before Jovian. {ONLY_JOVIAN}")
            }
            Some(fork) => bail!(
                "the chain has or schedules the fork {fork}. {ONLY_JOVIAN}, so settlement would \
                 stop there. Such a chain needs a range program, behind the program op-stack"
            ),
            None => ensure!(
                has(FIELDS, name),
                "`{name}` is unknown, and the program proves only Optimism's unchanged rules. If \
                 that field changes no block, remove it from a copy of the file"
            ),
        }
    }
    Ok(())
}

fn check_accounts(genesis: &Value) -> Result<()> {
    // op-geth reads one setting from the block's first transaction, and revm from this contract.
    let l1_block = fields(&genesis["alloc"]).find(|(address, _)| address.ends_with(L1_BLOCK));
    let code = l1_block.and_then(|(_, account)| account["code"].as_str());
    ensure!(
        code.is_some_and(|code| code.len() > 2),
        "the contract L1Block, 0x{L1_BLOCK}, is missing"
    );
    genesis::check_accounts(genesis)
}

/// A block's first transaction has L1's price of blobs, which depends on the fork of L1.
fn blob_fractions(l1: &Value) -> Result<Vec<(u64, u64)>> {
    let schedule = &l1["blobSchedule"];
    let time_of = |fork: &str| l1[format!("{fork}Time")].as_u64();
    if let Some((fork, _)) =
        fields(schedule).find(|(it, _)| !has(L1_FORKS, it) && time_of(it).is_some())
    {
        bail!(
            "`blobSchedule.{fork}` is unknown. If its `baseFeeUpdateFraction` is that of the fork \
             before it, remove it from a copy of the file"
        );
    }
    let mut fractions = Vec::new();
    for fork in L1_FORKS.split(' ').filter(|fork| !schedule[fork].is_null()) {
        let fraction = number(&schedule[fork], "baseFeeUpdateFraction")?;
        fractions.extend(time_of(fork).map(|time| (time, fraction)));
    }
    ensure!(!fractions.is_empty(), "no fork has both a time and a `blobSchedule`");
    ensure!(
        fractions.is_sorted_by_key(|(time, _)| time),
        "the times of the forks are not in order"
    );
    Ok(fractions)
}

fn number(section: &Value, name: &str) -> Result<u64> {
    let number = section[name].as_u64().filter(|&number| number > 0);
    number.with_context(|| format!("`{name}` is no positive number"))
}

fn fields(section: &Value) -> impl Iterator<Item = (&String, &Value)> {
    section.as_object().into_iter().flat_map(Map::iter).filter(|(_, value)| !value.is_null())
}

fn has(names: &str, name: &str) -> bool {
    names.split(' ').any(|each| each == name)
}
