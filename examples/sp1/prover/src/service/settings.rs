//! The operator's variables for a proving service, and its prices.

use crate::provers::variable;
use alloy_primitives::U256;
use anyhow::{Context, Result, bail, ensure};
use reqwest::Url;
use sp1_sdk::network::signer::NetworkSigner;
use std::os::unix::fs::PermissionsExt;

pub const NETWORK_URL: &str = "SP1_NETWORK_URL";
pub const CLUSTER_URL: &str = "SP1_CLUSTER_URL";

/// Prices are stated for so many units of SP1's prover gas.
const BILLION: u128 = 1_000_000_000;

/// Ether and PROVE both have 18 decimals.
const ONE: u128 = BILLION * BILLION;

pub struct Settings {
    pub url: Url,
    /// True for Succinct's network, and false for a cluster.
    pub has_auctions: bool,
    pub signer: NetworkSigner,
    /// The most to pay for one unit of prover gas, in the smallest unit of the service's money.
    pub highest_price: u128,
    /// What one coin of that money is worth, in wei.
    rate: u128,
}

impl Settings {
    pub fn read() -> Result<Self> {
        let has_auctions = variable(NETWORK_URL).is_some();
        let (price, rate) = if has_auctions {
            let price =
                amount("SP1_MAX_PRICE", "the most PROVE for a billion prover gas, like 0.5")?;
            (price, amount("SP1_ETH_PER_PROVE", "what one PROVE costs you in ETH, like 0.0002")?)
        } else {
            let meaning = "the ETH that a billion prover gas cost you at the cluster, or 0";
            (amount("SP1_CLUSTER_PRICE", meaning)?, ONE)
        };
        ensure!(rate > 0, "SP1_ETH_PER_PROVE is 0, so the node could keep no budget");
        let url = url(if has_auctions { NETWORK_URL } else { CLUSTER_URL })?;
        Ok(Self { url, has_auctions, signer: signer()?, highest_price: price / BILLION, rate })
    }

    /// Succinct's reserved capacity speaks like a cluster, but is not the operator's own.
    pub fn is_public(&self) -> bool {
        self.has_auctions || self.url.host_str().is_some_and(|it| it.ends_with("succinct.xyz"))
    }

    /// Converts the service's money, and rounds up.
    pub fn in_wei(&self, amount: u128) -> u128 {
        (U256::from(amount) * U256::from(self.rate)).div_ceil(U256::from(ONE)).saturating_to()
    }
}

/// Writes an amount of the smallest unit in coins.
pub fn coins(amount: u128) -> String {
    let text = format!("{}.{:018}", amount / ONE, amount % ONE);
    text.trim_end_matches('0').trim_end_matches('.').into()
}

/// Writes a price as `SP1_MAX_PRICE` has it.
pub fn price_text(price: u128) -> String {
    format!("{} PROVE for a billion prover gas", coins(price.saturating_mul(BILLION)))
}

fn amount(name: &str, meaning: &str) -> Result<u128> {
    let Some(text) = variable(name) else { bail!("{name} is not set. Set it to {meaning}") };
    let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
    let digits = format!("{whole}{fraction:0<18}");
    let is_plain =
        text != "." && fraction.len() <= 18 && digits.bytes().all(|it| it.is_ascii_digit());
    let parsed = digits.parse().ok().filter(|_| is_plain);
    parsed.with_context(|| format!("{name} is \"{text}\". Set it to {meaning}, without a unit"))
}

fn url(name: &str) -> Result<Url> {
    let parsed = Url::parse(&variable(name).unwrap_or_default()).ok();
    let url = parsed.filter(|url| matches!(url.scheme(), "http" | "https"));
    let url = url.with_context(|| format!("{name} must begin with https:// or http://"))?;
    let is_local = matches!(url.host_str(), Some("127.0.0.1" | "localhost" | "[::1]"));
    let is_safe = url.scheme() == "https" || is_local || name == CLUSTER_URL;
    ensure!(is_safe, "{name} must begin with https://, because the network's answers set prices");
    Ok(url)
}

/// No message repeats the variable or the file, because either may be the key.
fn signer() -> Result<NetworkSigner> {
    let remedy = "Set it to the full path of a file of mode 600 with the service's private key";
    let file =
        variable("SP1_KEY_FILE").with_context(|| format!("SP1_KEY_FILE is not set. {remedy}"))?;
    let unreadable = || format!("SP1_KEY_FILE names no file that can be read. {remedy}");
    let mode = std::fs::metadata(&file).with_context(unreadable)?.permissions().mode();
    // systemd gives its credentials the mode 440.
    ensure!(
        mode & 0o027 == 0,
        "other users can read or change SP1_KEY_FILE. Run `chmod 600` on that file"
    );
    let bytes = std::fs::read(&file).with_context(unreadable)?;
    let text = String::from_utf8_lossy(&bytes);
    let signer = NetworkSigner::local(text.trim_start_matches('\u{feff}').trim()).ok();
    signer.context("SP1_KEY_FILE must contain a private key of 64 hexadecimal digits, in UTF-8")
}
