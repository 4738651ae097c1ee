//! What both EVM programs ask of a genesis file.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

/// EIP-8282's contracts for the deposits and exits of builders.
const BUILDER_CONTRACTS: [&str; 2] =
    ["0x0000bff46984e3725691fa540a8c7589300d8282", "0x000064d678505ad48f8ccb093bc65613800e8282"];

/// Some editors begin a file with a mark.
pub fn parse(file: &[u8]) -> Result<Value> {
    let text = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    serde_json::from_slice(text).context("it is not JSON in UTF-8")
}

pub fn check_accounts(genesis: &Value) -> Result<()> {
    for (address, account) in genesis["alloc"].as_object().into_iter().flatten() {
        ensure!(
            !has_only_storage(account),
            "the account {address} has storage, but no code and no nonce. geth would let a \
             contract be created there, and the program would not (EIP-7610). Give it a nonce"
        );
    }
    Ok(())
}

fn has_only_storage(account: &Value) -> bool {
    let is_zero = |value: &Value| match value.as_str() {
        Some(text) => text.trim_start_matches("0x").bytes().all(|digit| digit == b'0'),
        None => value.is_null() || *value == 0,
    };
    let field = |name| field(account, name);
    let has_storage = field("storage").as_object().is_some_and(|it| !it.values().all(is_zero));
    has_storage && !has_code(account) && is_zero(field("nonce"))
}

fn has_code(account: &Value) -> bool {
    !matches!(field(account, "code").as_str(), None | Some("" | "0x"))
}

/// geth reads an address with or without `0x`.
fn has_code_at(genesis: &Value, address: &str) -> bool {
    [address, &address[2..]].iter().any(|key| has_code(field(&genesis["alloc"], key)))
}

/// geth reads a field's name in any case.
fn field<'a>(account: &'a Value, name: &str) -> &'a Value {
    let mut fields = account.as_object().into_iter().flatten();
    fields.find(|(key, _)| key.eq_ignore_ascii_case(name)).map_or(&Value::Null, |(_, it)| it)
}

/// What may stop the chain's settlement later, although the program can start it.
pub fn warnings(genesis: &Value) -> Vec<&'static str> {
    let accounts = || genesis["alloc"].as_object().into_iter().flat_map(|alloc| alloc.values());
    let numbers = |name| accounts().map(move |account| roughly(field(account, name)));
    let blobs = &genesis["config"]["blobSchedule"];
    let all = [
        (
            numbers("balance").sum::<f64>() >= 2f64.powi(200),
            "the accounts hold 2^200 wei or more in all. A balance or the price of blobs could then \
             overflow, and the program would refuse a valid block. Give the accounts less.",
        ),
        (
            numbers("nonce").any(|nonce| nonce >= 2f64.powi(63)),
            "an account has a nonce of 2^63 or more. If that overflows, the program may refuse a \
             valid block. Give the account a lower one.",
        ),
        (
            !blobs["osaka"].is_null() && blobs["osaka"] != blobs["prague"],
            "the program follows `blobSchedule.osaka`, but geth 1.17.12 keeps Prague's schedule. If \
             your node does that too, remove the field from a copy of the file.",
        ),
        (
            !blobs["amsterdam"].is_null(),
            "the program follows `blobSchedule.amsterdam`, but geth 1.17.12 keeps the previous \
             schedule. If your node does that too, remove the field from a copy of the file.",
        ),
        (
            genesis["config"]["amsterdamTime"].is_u64()
                && !BUILDER_CONTRACTS.iter().all(|address| has_code_at(genesis, address)),
            "the genesis lacks a system contract of EIP-8282, and no block of Amsterdam is valid \
             without both. Deploy them before the fork, unless the chain already has them.",
        ),
    ];
    all.into_iter().filter(|(applies, _)| *applies).map(|(_, warning)| warning).collect()
}

/// geth takes a number, or a text with decimal or hexadecimal digits.
fn roughly(number: &Value) -> f64 {
    let Some(text) = number.as_str() else { return number.as_f64().unwrap_or(0.0) };
    let radix = if text.to_lowercase().starts_with("0x") { 16 } else { 10 };
    let digits = text.chars().filter_map(|digit| digit.to_digit(radix));
    digits.fold(0.0, |high, digit| high * f64::from(radix) + f64::from(digit))
}
