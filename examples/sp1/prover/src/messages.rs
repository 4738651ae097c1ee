//! The lines of lignum's command protocol 2 (`docs/rollup/prover-protocol.md`).

use anyhow::{Result, ensure};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use statement::{Claim, Header};
use std::path::PathBuf;

/// The node's first line.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Start {
    pub role: Role,
    pub workers: usize,
    /// Whether the node can store purchases.
    pub purchases: bool,
    /// The MiB of the machine, or of its container.
    pub memory: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    #[default]
    Prove,
    Verify,
}

/// The MiB that each kind of request needs on this host.
#[derive(Default, Serialize)]
pub struct Memory {
    /// What the command keeps for as long as it runs. The other amounts come on top of it.
    pub resident: u64,
    pub prove: u64,
    pub merge: u64,
    pub encode: u64,
}

#[derive(Deserialize)]
#[serde(tag = "request", rename_all = "lowercase")]
pub enum Request {
    Prove { statement: Statement, witness: Box<Witness>, output: PathBuf },
    Merge { statement: Statement, left: Part, right: Part, merger: Hex<20>, output: PathBuf },
    Encode { submitter: Hex<20>, parts: Vec<Part>, ancestry: Vec<JsonHeader>, output: PathBuf },
    Verify(Part),
}

#[derive(Deserialize)]
pub struct Part {
    pub statement: Statement,
    pub proof: PathBuf,
}

#[derive(Deserialize)]
pub struct Statement {
    from: Hex<32>,
    to: Hex<32>,
    work: Hex<32>,
    pub leaves: Vec<Leaf>,
}

impl Statement {
    pub fn claim(&self) -> Claim {
        Claim { from: self.from.0, to: self.to.0, work: self.work.0 }
    }
}

#[derive(Deserialize)]
pub struct Leaf {
    pub prover: Hex<20>,
}

#[derive(Deserialize)]
pub struct Witness {
    pub parent: JsonHeader,
    pub header: JsonHeader,
    #[serde(default)]
    pub data: serde_json::Value,
    pub file: Option<PathBuf>,
    /// Absent if the node cannot fetch missing parts.
    pub parts: Option<PathBuf>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct JsonHeader {
    hashing: Option<String>,
    parent_hash: Hex<32>,
    number: u64,
    state_root: Hex<32>,
    transactions_root: Hex<32>,
    inbox: Hex<32>,
    prover_gas_used: String,
    prover_price: String,
    prover_fees: String,
    signal_multiplier: String,
    timestamp: String,
}

impl JsonHeader {
    pub fn parse(&self) -> Result<Header> {
        ensure!(
            self.hashing.as_deref() == Some("keccak256"),
            r#"the program takes only headers with "hashing": "keccak256""#
        );
        Ok(Header {
            parent_hash: self.parent_hash.0,
            number: self.number,
            state_root: self.state_root.0,
            transactions_root: self.transactions_root.0,
            inbox: self.inbox.0,
            prover_gas_used: self.prover_gas_used.parse()?,
            prover_price: self.prover_price.parse()?,
            prover_fees: self.prover_fees.parse()?,
            signal_multiplier: self.signal_multiplier.parse()?,
            timestamp: self.timestamp.parse()?,
        })
    }
}

/// So many bytes, written as `0x` and hexadecimal digits.
#[derive(Clone, Copy)]
pub struct Hex<const N: usize>(pub [u8; N]);

impl<const N: usize> std::str::FromStr for Hex<N> {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let bytes = unhex(text).ok().and_then(|bytes| bytes.try_into().ok());
        bytes.map(Self).ok_or(format!("expected 0x and {} hexadecimal digits", 2 * N))
    }
}

impl<const N: usize> std::fmt::Display for Hex<N> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        write!(formatter, "0x{}", hex::encode(self.0))
    }
}

impl<'de, const N: usize> Deserialize<'de> for Hex<N> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

impl<const N: usize> Serialize for Hex<N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

pub fn unhex(text: &str) -> Result<Vec<u8>> {
    let bytes = text.strip_prefix("0x").and_then(|digits| hex::decode(digits).ok());
    bytes.ok_or_else(|| anyhow::anyhow!("expected 0x and pairs of hexadecimal digits"))
}
