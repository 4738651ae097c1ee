//! The calls to SP1, and the encodings of its proofs and keys.

use crate::step::Step;
use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::Bytes;
use engine::{CpuProver, Wrapped};
use serde::{Deserialize, Serialize};
use slop_algebra::AbstractField;
use sp1_core_executor::{OutputConsumers, Program, SP1Context, SP1CoreOpts};
use sp1_core_executor_runner::MinimalExecutorRunner;
use sp1_core_machine::io::SP1Stdin;
use sp1_hypercube::{HashableKey, SP1VerifyingKey};
use sp1_primitives::SP1Field;
use sp1_prover::build::build_constraints_and_witness;
use sp1_recursion_gnark_ffi::{GnarkWitness, Groth16Bn254Prover};
use sp1_verifier::compressed::SP1CompressedVerifier;
use sp1_verifier::{GROTH16_VK_BYTES, Groth16Bn254Proof, Groth16Verifier, SP1Proof};
use statement::ProgramKey;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::sync::watch;
use tracing_subscriber::filter::{LevelFilter, filter_fn};
use tracing_subscriber::{Layer, layer, prelude::*};

/// A program with its input, and the proofs that it verifies, in the order of its calls.
#[derive(Clone, Serialize, Deserialize)]
pub struct Run {
    pub elf: Bytes,
    /// It can have gigabytes, so clones share it.
    pub input: Bytes,
    pub inner: Vec<Inner>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Inner {
    pub proof: Vec<u8>,
    pub verifying_key: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
pub struct Execution {
    pub public_values: Vec<u8>,
    pub cycles: u64,
    /// SP1's estimate of the work of a proof. Unlike the cycles, it includes the precompiles.
    pub prover_gas: Option<u64>,
}

pub fn verifying_key(elf: &[u8]) -> Result<Vec<u8>> {
    Ok(bincode::serialize(&engine::setup(elf)?)?)
}

pub fn program_key(verifying_key: &[u8]) -> Result<ProgramKey> {
    let key: SP1VerifyingKey = bincode::deserialize(verifying_key)?;
    Ok(ProgramKey(crate::messages::unhex(&key.bytes32())?.try_into().expect("32 bytes")))
}

/// Verifies compressed proofs. It needs no proving keys, and starts within a second.
pub struct Verifier(SP1CompressedVerifier);

impl Verifier {
    pub fn new() -> Self {
        Self(SP1CompressedVerifier::new())
    }

    /// A stranger chooses the bytes, and SP1 panics on some.
    pub fn verify(&self, bytes: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        catch_unwind(AssertUnwindSafe(|| self.check(bytes, key, public_values)))
            .unwrap_or_else(|_| bail!("SP1's verifier panics on it"))
    }

    fn check(&self, bytes: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        let decoded: SP1Proof = bincode::deserialize(bytes).context("it is no proof of SP1")?;
        // The decoder ignores appended bytes, and reads some values in several forms.
        ensure!(bincode::serialize(&decoded)? == bytes, "it has appended or changed bytes");
        let SP1Proof::Compressed(proof) = decoded else { bail!("it is not a compressed proof") };
        let key = key.words().map_err(|reason| anyhow!(reason))?.map(SP1Field::from_canonical_u32);
        // This also refuses a run that panicked, as long as SP1's feature `experimental` is off.
        let verdict = self.0.verify_compressed_with_public_values(&proof, public_values, &key);
        verdict.map_err(|reason| anyhow!("SP1's verifier refuses it: {reason}"))
    }
}

/// The line by which a step's process says that it has come further.
pub const PHASE_MARK: &str = "lignum-sp1: a phase has ended";

/// Reads a step from standard input, and returns its result.
pub fn do_step() -> Result<Vec<u8>> {
    let step = bincode::deserialize_from(std::io::stdin().lock())?;
    report_phases();
    Ok(match step {
        Step::Execute(run) => bincode::serialize(&execute(run)?)?,
        Step::Measure(run) => bincode::serialize(&measure(run)?)?,
        Step::Compress(run) => {
            bincode::serialize(&start(4)?.compress(&run.elf.clone(), stdin(run)?)?)?
        }
        Step::Wrap(proof) => bincode::serialize(&start(1)?.wrap(&bincode::deserialize(&proof)?)?)?,
        Step::Groth16 { wrapped, circuit, .. } => {
            let wrapped: Wrapped = bincode::deserialize(&wrapped)?;
            let (_, witness) = build_constraints_and_witness(&wrapped.vk, &wrapped.proof)?;
            for_l1(&Groth16Bn254Prover::new().prove(witness, &circuit))?
        }
    })
}

/// `arity` is how many inner proofs SP1 joins at once. Each number up to it has a key in memory.
fn start(arity: usize) -> Result<CpuProver> {
    CpuProver::start(&|config| {
        config.prover_config.recursion_prover_config.max_compose_arity = arity;
        config.controller_config.max_reduce_arity = arity;
    })
}

/// Copies the input only if it is shared, or on disk.
pub fn stdin(run: Run) -> Result<SP1Stdin> {
    let mut stdin = SP1Stdin::new();
    stdin.write_vec(run.input.into());
    for Inner { proof, verifying_key } in &run.inner {
        let SP1Proof::Compressed(proof) = bincode::deserialize(proof)? else {
            bail!("an inner proof is not compressed")
        };
        stdin.write_proof(*proof, bincode::deserialize::<SP1VerifyingKey>(verifying_key)?.vk);
    }
    Ok(stdin)
}

/// The error is the message with which the program panicked.
type Outcome = Result<Execution, String>;

/// SP1's usual execution replays the whole trace to count gas. Without that, it tells no exit code.
fn execute(Run { elf, input, .. }: Run) -> Result<Outcome> {
    let program = Program::from(&elf).map_err(|error| anyhow!("SP1 cannot load it: {error}"))?;
    let memory_limit = SP1CoreOpts::default().memory_limit;
    let mut runner = MinimalExecutorRunner::new(program.into(), false, None, memory_limit, 0);
    let (sender, stderr) = watch::channel(String::new());
    runner.set_output_consumers(OutputConsumers { stdout: None, stderr: Some(sender) });
    runner.with_input(&input);
    drop(input);
    runner.try_execute_chunk()?;
    if runner.exit_code() != 0 {
        return Ok(Err(refusal(&stderr.borrow())));
    }
    let (cycles, public_values) = (runner.global_clk(), runner.into_public_values_stream());
    Ok(Ok(Execution { public_values, cycles, prover_gas: None }))
}

fn measure(run: Run) -> Result<Outcome> {
    let (sender, stderr) = watch::channel(String::new());
    let context = SP1Context::builder().stderr_channel(sender).build();
    let (public_values, report) = engine::execute(&run.elf.clone(), stdin(run)?, context)?;
    if report.exit_code != 0 {
        return Ok(Err(refusal(&stderr.borrow())));
    }
    let (cycles, prover_gas) = (report.total_instruction_count(), report.gas());
    Ok(Ok(Execution { public_values, cycles, prover_gas }))
}

fn refusal(stderr: &str) -> String {
    let is_message = |line: &&str| !line.contains("panicked at") && !line.starts_with("note:");
    let message = stderr.lines().filter(is_message).collect::<Vec<_>>().join(" ");
    format!("the program refuses it: {}", message.trim())
}

/// SP1's verifier on L1 wants four bytes of its own hash before the proof.
fn for_l1(proof: &Groth16Bn254Proof) -> Result<Vec<u8>> {
    Ok([&proof.groth16_vkey_hash[..4], &hex::decode(&proof.encoded_proof)?].concat())
}

/// Returns the bytes for L1, if SP1's official verifier accepts them.
pub fn verified_for_l1(proof: &SP1Proof, key: &ProgramKey, values: &[u8]) -> Result<Vec<u8>> {
    let SP1Proof::Groth16(proof) = proof else { bail!("it is not a Groth16 proof") };
    let (bytes, key) = (for_l1(proof)?, format!("0x{}", hex::encode(key.0)));
    ensure!(bytes.len() == 356, "it has {} bytes, and L1 takes 356", bytes.len());
    match catch_unwind(|| Groth16Verifier::verify(&bytes, values, &key, &GROTH16_VK_BYTES)) {
        Ok(Ok(())) => Ok(bytes),
        Ok(Err(reason)) => bail!("SP1's verifier refuses it: {reason}"),
        Err(_) => bail!("SP1's verifier panics on it"),
    }
}

/// The constraints of the Groth16 circuit and a witness of the right shape, both as gnark reads them.
pub fn circuit_of_sample(sample: &[u8]) -> Result<(String, String)> {
    let key = bincode::deserialize(sp1_prover::verify::WRAP_VK_BYTES)?;
    let (constraints, witness) =
        build_constraints_and_witness(&key, &bincode::deserialize(sample)?)?;
    Ok((serde_json::to_string(&constraints)?, serde_json::to_string(&GnarkWitness::new(witness))?))
}

/// SP1 has no callback for progress, but it traces the four phases of each inner proof.
fn report_phases() {
    struct Phases;
    impl<S: tracing::Subscriber> Layer<S> for Phases {
        fn on_close(&self, _: tracing::span::Id, _: layer::Context<S>) {
            println!("{PHASE_MARK}");
        }
    }
    let phases = ["commit traces", "logup gkr proof", "zerocheck", "prove evaluation claims"];
    let warnings = tracing_subscriber::fmt::layer().with_ansi(false).with_writer(std::io::stderr);
    tracing_subscriber::registry()
        .with(Phases.with_filter(filter_fn(move |span| phases.contains(&span.name()))))
        .with(warnings.with_filter(LevelFilter::WARN))
        .init();
}
