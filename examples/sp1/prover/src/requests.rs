//! Turns each request of the node into a run of the program.

use crate::key_folder::KeyFolder;
use crate::memory::{in_turn, spill};
use crate::messages::{JsonHeader, Part, Request, Witness, unhex};
use crate::provers::{self, Executed, Prover};
use crate::sp1::{Execution, Inner, Run};
use crate::step::Step;
use crate::task::{Task, invalid};
use crate::{dry_run, read, write};
use anyhow::{Context, Result};
use bytes::Bytes;
use statement::{Address, Claim, Frames, Header, Input, Mode, check_frame, frames, surcharge};
use std::fs::File;
use std::path::Path;

/// Returns the word of the answer.
pub fn answer(
    keys: &KeyFolder,
    prover: &dyn Prover,
    request: &Request,
    task: &Task,
) -> Result<&'static str> {
    let work = Work { keys, prover, task };
    match request {
        Request::Verify(part) => return work.inner(part).map(|_| "valid"),
        Request::Prove { statement, witness, output } => {
            let [leaf] = &statement.leaves[..] else { return Err(invalid("a leaf has one block")) };
            let run = work.leaf(witness, leaf.prover.0)?;
            write(output, work.compress(run, leaf.prover.0, statement.claim())?)?;
        }
        Request::Merge { statement, left, right, merger, output } => {
            let mode = Mode::Merge { left: left.statement.claim(), right: right.statement.claim() };
            let run = work.run(merger.0, mode, vec![work.inner(left)?, work.inner(right)?])?;
            write(output, work.compress(run, merger.0, statement.claim())?)?;
        }
        Request::Encode { submitter, parts, ancestry, output } => {
            let [part] = &parts[..] else { return Err(invalid("an update has one merged proof")) };
            let ancestry = ancestry.iter().map(header).collect::<Result<_>>()?;
            let mode = Mode::Settle { claim: part.statement.claim(), ancestry };
            let run = work.run(submitter.0, mode, vec![work.inner(part)?])?;
            let executed = work.execute(run, &keys.verifying_key, Some(submitter.0))?;
            write(output, prover.for_l1(executed, task)?)?;
        }
    }
    Ok("done")
}

/// Runs a block's leaf without proving it.
pub fn execute(keys: &KeyFolder, witness: &Witness) -> Result<Execution> {
    let work = Work { keys, prover: &provers::Quick, task: &Task::unattended() };
    let run = work.leaf(witness, Address::default())?;
    work.outcome_of(&Step::Measure(Run { inner: vec![], ..run }))
}

struct Work<'a> {
    keys: &'a KeyFolder,
    prover: &'a dyn Prover,
    task: &'a Task,
}

impl Work<'_> {
    fn run(&self, account: Address, mode: Mode, inner: Vec<Inner>) -> Result<Run> {
        let input = Input { program: self.keys.program, account, mode };
        let input = in_turn(self.task, || spill(input.encode()))?;
        Ok(Run { elf: self.keys.elf.clone().into(), input, inner })
    }

    fn inner(&self, part: &Part) -> Result<Inner> {
        let (proof, program) = (read(&part.proof)?, &self.keys.program);
        let public_values = part.statement.claim().public_values(program);
        self.prover.verify(&proof, &program.key, &public_values).map_err(invalid)?;
        Ok(Inner { proof, verifying_key: self.keys.verifying_key.clone() })
    }

    fn leaf(&self, witness: &Witness, prover: Address) -> Result<Run> {
        let (parent, header) = (header(&witness.parent)?, header(&witness.header)?);
        let bytes = in_turn(self.task, || spill(self.complete(witness)?))?;
        let (witness, inner) = self.prove_range(bytes)?;
        let mode = Mode::Leaf { rules: &self.keys.rules, parent, header, witness: &witness };
        self.run(prover, mode, inner)
    }

    fn complete(&self, witness: &Witness) -> Result<Vec<u8>> {
        let mut bytes = witness_bytes(witness)?;
        check_frame(bytes.len()).map_err(invalid)?;
        if let (Some(program), Some(parts)) = (&self.keys.dry_run, &witness.parts) {
            self.task.enter("completing the witness");
            let (rules, _) = surcharge::split(&self.keys.rules);
            bytes = dry_run::complete(program, rules, bytes, parts)?;
        }
        Ok(bytes)
    }

    /// If the rollup has a range program, the witness's first frame is that program's input. The
    /// leaf gets the public values in its place. The range proof names no prover, so it stays
    /// with the operator: a rival could put a leaf of its own around it, and be paid.
    fn prove_range(&self, witness: Bytes) -> Result<(Bytes, Vec<Inner>)> {
        let Some(range) = &self.keys.range else { return Ok((witness, vec![])) };
        let mut rest = Frames(&witness);
        let input = witness.slice_ref(rest.bytes().map_err(invalid)?);
        let run = Run { elf: range.elf.clone().into(), input, inner: vec![] };
        let executed = self.execute(run, &range.verifying_key, None)?;
        let outputs = executed.execution.public_values.clone();
        let proof = self.prover.compress(executed, self.task)?;
        let inner = Inner { proof, verifying_key: range.verifying_key.clone() };
        Ok(([&frames([outputs]), rest.0].concat().into(), vec![inner]))
    }

    /// SP1 would spend its half hour on a run that panics, too. An execution finds that in seconds.
    fn execute<'a>(
        &self,
        run: Run,
        verifying_key: &'a [u8],
        account: Option<Address>,
    ) -> Result<Executed<'a>> {
        let bare = Run { inner: vec![], ..run.clone() };
        let step = if self.prover.offer().needs_gas { Step::Measure } else { Step::Execute };
        let execution = in_turn(self.task, || self.outcome_of(&step(bare)))?;
        Ok(Executed { run, execution, verifying_key, account })
    }

    fn outcome_of(&self, step: &Step) -> Result<Execution> {
        let outcome: Result<Execution, String> = bincode::deserialize(&step.run(self.task)?)?;
        outcome.map_err(invalid)
    }

    fn compress(&self, run: Run, account: Address, claim: Claim) -> Result<Vec<u8>> {
        let executed = self.execute(run, &self.keys.verifying_key, Some(account))?;
        if executed.execution.public_values != claim.public_values(&self.keys.program) {
            return Err(invalid("the statement does not follow from the request's other fields"));
        }
        self.prover.compress(executed, self.task)
    }
}

fn header(json: &JsonHeader) -> Result<Header> {
    json.parse().map_err(invalid)
}

/// What the range function gets: the block's file, or else its `data`, which must be hexadecimal.
fn witness_bytes(Witness { data, file, .. }: &Witness) -> Result<Vec<u8>> {
    match file {
        Some(file) if data["source"] == "evm" => convert(file),
        Some(file) => read(file),
        None => unhex(data.as_str().unwrap_or_default())
            .context("the block has no witness file, and its `data` is no string of bytes")
            .map_err(invalid),
    }
}

/// A file that this host cannot read may still be valid.
fn convert(path: &Path) -> Result<Vec<u8>> {
    let unreadable = || format!("cannot read {}", path.display());
    let converted = evm_witness::convert(&mut File::open(path).with_context(unreadable)?);
    converted.map_err(|error| match error.is::<std::io::Error>() {
        true => error.context(unreadable()),
        false => invalid(error),
    })
}
