//! Converts a witness file of the source `evm` into the frames that the program `evm` reads.
//!
//! Decoding hexadecimal JSON inside the VM would cost more than the block. The program trusts
//! nothing that this crate makes: it finds each part by its hash.
//!
//! A file can have gigabytes, so it is decoded while it is read. This is a crate of its own,
//! because that needs optimised code and the command has little.

mod header;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value;
use statement::{check_frame, in_frame, push_frames};
use std::io::{BufReader, Read};

#[derive(Deserialize)]
struct Answers {
    block: Bytes,
    witness: Parts,
}

#[derive(Deserialize)]
struct Parts {
    state: Vec<Bytes>,
    codes: Vec<Bytes>,
    headers: Vec<Value>,
}

#[derive(Deserialize)]
#[serde(try_from = "String")]
struct Bytes(Vec<u8>);

impl TryFrom<String> for Bytes {
    type Error = anyhow::Error;

    fn try_from(text: String) -> Result<Self> {
        unhex(&text).map(Self)
    }
}

/// If the reader fails, the error is an [`std::io::Error`].
#[inline(never)]
pub fn convert(file: &mut dyn Read) -> Result<Vec<u8>> {
    let blocks: Vec<Answers> = match serde_json::from_reader(BufReader::new(file)) {
        Err(error) if error.is_io() => return Err(std::io::Error::from(error).into()),
        parsed => parsed.context("the file is no witness of the source evm")?,
    };
    let mut bytes = Vec::new();
    for Answers { block, witness } in blocks {
        let headers = witness.headers.iter().map(|it| header::encode(it).map(Bytes));
        let headers =
            headers.collect::<Result<_>>().context("the file has an unreadable header")?;
        let lists = [witness.state, witness.codes, headers];
        let parts = lists.iter().flatten().chain([&block]).map(|part| 4 + part.0.len());
        check_frame(bytes.len() + 16 + parts.sum::<usize>()).map_err(anyhow::Error::msg)?;
        in_frame(&mut bytes, |bytes| {
            push_frames(bytes, [block.0]);
            for list in lists {
                in_frame(bytes, |bytes| push_frames(bytes, list.into_iter().map(|part| part.0)));
            }
        });
    }
    Ok(bytes)
}

fn unhex(text: &str) -> Result<Vec<u8>> {
    let decode = |digits: &str| {
        let mut bytes = vec![0; digits.len() / 2];
        faster_hex::hex_decode(digits.as_bytes(), &mut bytes).ok()?;
        Some(bytes)
    };
    text.strip_prefix("0x").and_then(decode).context("expected 0x and pairs of hexadecimal digits")
}
