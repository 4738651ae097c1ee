//! Parses the files that people edit. lignum reads them too, so what it accepts must not stop a prover here.

use anyhow::Result;
use serde::de::DeserializeOwned;

/// Takes UTF-8 and UTF-16, comments, trailing commas, and the spaces of a text that was copied from a web page.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    let mut text: String = decode(bytes).replace("\r\n", "\n").chars().map(plain_space).collect();
    json_strip_comments::strip(&mut text)?;
    Ok(serde_json::from_str(&text)?)
}

fn plain_space(character: char) -> char {
    match character {
        '\r' | '\n' => '\n',
        _ if character.is_whitespace() || character == '\u{feff}' => ' ',
        _ => character,
    }
}

/// UTF-16 begins with its byte order mark, or with a letter of ASCII, of which one byte is 0.
fn decode(bytes: &[u8]) -> String {
    let unit = match bytes {
        [0xfe, 0xff, ..] | [0, ..] => u16::from_be_bytes,
        [0xff, 0xfe, ..] | [_, 0, ..] => u16::from_le_bytes,
        _ => return String::from_utf8_lossy(bytes).into_owned(),
    };
    let units: Vec<u16> = bytes.chunks_exact(2).map(|pair| unit([pair[0], pair[1]])).collect();
    String::from_utf16_lossy(&units)
}
