//! For tests: the checks of a leaf, in a rollup that allows a surcharge.

use crate::messages::JsonHeader;
use anyhow::{Error, Result};
use statement::{Input, Mode, Program, ProgramKey, Range, Vm, sha256, surcharge};

#[derive(serde::Deserialize)]
pub struct Headers {
    parent: JsonHeader,
    header: JsonHeader,
}

pub struct NoInnerProofs;

impl Vm for NoInnerProofs {
    fn verify(&mut self, _: &[u32; 8], _: &[u8]) {
        unreachable!("a leaf of this program verifies no proof")
    }
}

pub fn check(headers: &Headers, rules: &[u8], witness: &[u8], range: Range) -> Result<()> {
    let rules = &surcharge::mark(rules);
    let (parent, header) = (headers.parent.parse()?, headers.header.parse()?);
    let input = Input {
        program: Program { key: ProgramKey([0; 32]), rules: sha256(rules) },
        account: [0; 20],
        mode: Mode::Leaf { rules, parent, header, witness },
    };
    statement::run(&input.encode(), range, &mut NoInnerProofs).map(drop).map_err(Error::msg)
}
