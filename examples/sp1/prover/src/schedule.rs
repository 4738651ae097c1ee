//! The file `schedule.json` of a proving-key folder: the surcharges that it proposes for costly
//! work.

use crate::json;
use crate::messages::Hex;
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use statement::{Program, surcharge};
use std::collections::BTreeMap;

/// `npm run -s sp1 -- --cycles` measures these.
const OF_EVM: &[u8] = include_bytes!("../../programs/evm/schedule.json");
const BEFORE_OSAKA: &[u8] = include_bytes!("../../programs/evm/schedule-before-osaka.json");
const AMSTERDAM: &[u8] = include_bytes!("../../programs/evm/schedule-amsterdam.json");
const OF_OP_EVM: &[u8] = include_bytes!("../../programs/op-evm/schedule.json");

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Schedule {
    /// A file of another proving-key folder has those of that folder.
    #[serde(default)]
    verifying_keys: Option<Hex<32>>,
    surcharges: BTreeMap<String, u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    costliest: Option<Costliest>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Costliest {
    gas: f64,
    prover_gas: f64,
}

impl Schedule {
    /// MODEXP takes far less gas before Osaka, so it needs a higher rate there. Amsterdam has
    /// its own measurements.
    pub fn measured_for(genesis: &Value) -> Result<Self> {
        let config = &genesis["config"];
        Self::parse(match (config.get("optimism"), config["osakaTime"].as_u64()) {
            (Some(_), _) => OF_OP_EVM,
            (None, _) if config["amsterdamTime"].is_u64() => AMSTERDAM,
            (None, Some(_)) => OF_EVM,
            (None, None) => BEFORE_OSAKA,
        })
    }

    pub fn parse(file: &[u8]) -> Result<Self> {
        let schedule: Self = json::parse(file)
            .context(r#"it must be JSON, such as { "surcharges": { "MODEXP": 20 } }"#)?;
        let rates = || schedule.surcharges.values();
        ensure!(
            rates().len() > 0 && rates().all(|rate| (1..=1_000_000).contains(rate)),
            "`surcharges` needs at least one counter, and each rate must be from 1 to 1,000,000"
        );
        Ok(schedule)
    }

    /// The file's text for a program, which lignum takes only beside that program's manifest.
    pub fn for_program(self, program: &Program) -> Result<String> {
        let verifying_keys = Some(Hex(program.verifying_keys()));
        Ok(serde_json::to_string_pretty(&Self { verifying_keys, ..self })?)
    }
}

/// A program from an older commit would take the mark for a part of its rules.
pub fn is_known_to(elf: &[u8]) -> bool {
    let words = surcharge::TOO_LITTLE.as_bytes();
    elf.windows(words.len()).any(|window| window == words)
}
