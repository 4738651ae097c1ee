//! What both EVM programs ask of a genesis file.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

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
    // geth reads a field's name in any case.
    let field = |name: &str| {
        let mut fields = account.as_object().into_iter().flatten();
        fields.find(|(key, _)| key.eq_ignore_ascii_case(name)).map_or(&Value::Null, |(_, it)| it)
    };
    let has_code = !matches!(field("code").as_str(), None | Some("" | "0x"));
    let has_storage = field("storage").as_object().is_some_and(|it| !it.values().all(is_zero));
    has_storage && !has_code && is_zero(field("nonce"))
}
