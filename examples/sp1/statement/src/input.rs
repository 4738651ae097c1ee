//! The program's input, which the command writes and the program reads.
//!
//! The prover chooses every byte of it. It is a list of frames, so that the program borrows a
//! witness of megabytes instead of copying it.

use crate::{Address, Claim, Hash, Header, Program, ProgramKey, Result, ensure};
use std::io;

#[derive(Clone, Debug, PartialEq)]
pub struct Input<'a> {
    pub program: Program,
    /// Whom L1 pays for this proof: the prover, the merger or the submitter.
    pub account: Address,
    pub mode: Mode<'a>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Mode<'a> {
    Leaf {
        rules: &'a [u8],
        parent: Header,
        header: Header,
        witness: &'a [u8],
    },
    Merge {
        left: Claim,
        right: Claim,
    },
    /// `ancestry` has the headers after the claim's last block, up to the checkpoint's.
    Settle {
        claim: Claim,
        ancestry: Vec<Header>,
    },
}

impl<'a> Input<'a> {
    pub fn encode(&self) -> Vec<u8> {
        let claim = |claim: &Claim| frames([claim.from, claim.to, claim.work]);
        let Program { key, rules } = &self.program;
        let head = |tag| frames([&key.0[..], rules, &self.account, &[tag]]);
        match &self.mode {
            Mode::Leaf { rules, parent, header, witness } => {
                let mut bytes = head(0);
                push_frames(&mut bytes, [*rules, &parent.encode(), &header.encode(), witness]);
                bytes
            }
            Mode::Merge { left, right } => [head(1), claim(left), claim(right)].concat(),
            Mode::Settle { claim: settled, ancestry } => {
                [head(2), claim(settled), frames(ancestry.iter().map(Header::encode))].concat()
            }
        }
    }

    pub fn decode(bytes: &'a [u8]) -> Result<Self> {
        let mut frames = Frames(bytes);
        let program = Program { key: ProgramKey(frames.array()?), rules: frames.array()? };
        let account = frames.array()?;
        let mode = match frames.array()? {
            [0] => Mode::Leaf {
                rules: frames.bytes()?,
                parent: Header::decode(frames.bytes()?)?,
                header: Header::decode(frames.bytes()?)?,
                witness: frames.bytes()?,
            },
            [1] => Mode::Merge { left: frames.claim()?, right: frames.claim()? },
            [2] => Mode::Settle {
                claim: frames.claim()?,
                ancestry: frames.rest()?.into_iter().map(Header::decode).collect::<Result<_>>()?,
            },
            [tag] => return Err(format!("the program has no mode {tag}")),
        };
        ensure!(frames.0.is_empty(), "the input goes on after its last part");
        Ok(Self { program, account, mode })
    }
}

/// Writes each part after its length, which has four bytes in little-endian order.
pub fn frames(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Vec<u8> {
    let mut bytes = Vec::new();
    push_frames(&mut bytes, parts);
    bytes
}

pub fn push_frames(bytes: &mut Vec<u8>, parts: impl IntoIterator<Item = impl AsRef<[u8]>>) {
    for part in parts {
        in_frame(bytes, |bytes| bytes.extend_from_slice(part.as_ref()));
    }
}

/// Appends one frame with what `write` appends, so that nested frames need no copy.
pub fn in_frame(bytes: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    bytes.extend_from_slice(&[0; 4]);
    let start = bytes.len();
    write(bytes);
    let length = u32::try_from(bytes.len() - start).expect("a frame is below 4 GiB");
    bytes[start - 4..start].copy_from_slice(&length.to_le_bytes());
}

pub fn write_frame(to: &mut impl io::Write, part: &[u8]) -> io::Result<()> {
    check_frame(part.len()).map_err(io::Error::other)?;
    to.write_all(&(part.len() as u32).to_le_bytes())?;
    to.write_all(part)
}

/// A leaf's witness is one frame, and writing a longer one would panic.
pub fn check_frame(length: usize) -> Result<()> {
    ensure!(
        u32::try_from(length).is_ok(),
        "the witness has 4 GiB or more, which the program cannot read. The rollup's team must \
         follow \"A batch is too large\" in docs/rollup/recovery.md"
    );
    Ok(())
}

/// Reads what [`frames`] wrote.
pub struct Frames<'a>(pub &'a [u8]);

impl<'a> Frames<'a> {
    pub fn bytes(&mut self) -> Result<&'a [u8]> {
        let split = self
            .0
            .split_first_chunk()
            .and_then(|(length, rest)| rest.split_at_checked(u32::from_le_bytes(*length) as usize));
        let (frame, rest) = split.ok_or("the input is cut short, or has another format")?;
        self.0 = rest;
        Ok(frame)
    }

    pub fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let frame = self.bytes()?;
        frame.try_into().map_err(|_| format!("a part has {} bytes, not {N}", frame.len()))
    }

    /// All frames that are left.
    pub fn rest(&mut self) -> Result<Vec<&'a [u8]>> {
        let mut parts = Vec::new();
        while !self.0.is_empty() {
            parts.push(self.bytes()?);
        }
        Ok(parts)
    }

    /// The frames inside the next frame.
    pub fn list(&mut self) -> Result<Vec<&'a [u8]>> {
        Frames(self.bytes()?).rest()
    }

    fn claim(&mut self) -> Result<Claim> {
        let [from, to, work]: [Hash; 3] = [self.array()?, self.array()?, self.array()?];
        Ok(Claim { from, to, work })
    }
}
