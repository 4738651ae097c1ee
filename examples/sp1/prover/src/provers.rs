//! The ways to prove a run: not at all, on the CPU, or by another program on GPUs or at a service.

use crate::circuit;
use crate::gpu::Cards;
use crate::key_folder::KeyFolder;
use crate::messages::{Memory, Start};
use crate::service::{self, Service};
use crate::sp1::{self, Execution, Run, Verifier};
use crate::step::Step;
use crate::task::Task;
use anyhow::{Result, bail, ensure};
use serde::Serialize;
use sp1_verifier::ProofFromNetwork;
use statement::{Address, Hash, ProgramKey, sha256};

/// A run that has been executed without a panic.
pub struct Executed<'a> {
    pub run: Run,
    pub execution: Execution,
    pub verifying_key: &'a [u8],
    /// The account that the proof names, and that L1 pays for it. A range proof names none.
    pub account: Option<Address>,
}

/// What a prover tells the node in its answer to `start`.
#[derive(Default, Serialize)]
pub struct Offer {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workers: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<Memory>,
    /// Whether several requests may run at once. A proof on the CPU takes all cores.
    #[serde(skip)]
    pub is_concurrent: bool,
    /// Whether an execution must report the gas that SP1's own settings give.
    #[serde(skip)]
    pub needs_gas: bool,
}

pub trait Prover: Sync {
    fn offer(&self) -> Offer {
        Offer::default()
    }

    /// Makes a proof that other provers verify and merge.
    fn compress(&self, executed: Executed, task: &Task) -> Result<Vec<u8>>;

    /// Makes the bytes that SP1's verifier on L1 takes.
    fn for_l1(&self, executed: Executed, task: &Task) -> Result<Vec<u8>>;

    /// Fails unless the bytes are a compressed proof of this program with these values.
    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()>;
}

/// A variable that is empty counts as not set, as in a unit's file of variables.
pub fn variable(name: &str) -> Option<String> {
    let value = std::env::var_os(name)?.to_string_lossy().trim().to_owned();
    (!value.is_empty()).then_some(value)
}

/// The process that verifies needs no card and no key of a service.
pub fn verifier(keys: &KeyFolder) -> Box<dyn Prover> {
    match keys.circuit {
        Some(circuit) => Box::new(Cpu { circuit, verifier: Verifier::new() }),
        None => Box::new(Quick),
    }
}

/// The prover that the operator's variables choose.
pub fn of(keys: &KeyFolder, start: &Start) -> Result<Box<dyn Prover>> {
    let choices = ["SP1_GPU", service::NETWORK_URL, service::CLUSTER_URL];
    let chosen: Vec<_> = choices.into_iter().filter(|name| variable(name).is_some()).collect();
    ensure!(chosen.len() < 2, "{} are both set. Keep one of them", chosen[..2].join(" and "));
    let is_local = !chosen.iter().any(|name| name.ends_with("URL"));
    let stray = ["SP1_KEY_FILE", "SP1_MAX_PRICE", "SP1_CLUSTER_PRICE"];
    if let Some(name) = stray.into_iter().find(|name| is_local && variable(name).is_some()) {
        eprintln!("{name} is ignored, because neither {} nor {} is set", choices[1], choices[2]);
    }
    // A host without the circuit can still prove blocks and merges.
    if let Some(Err(reason)) = keys.circuit.filter(|_| is_local).as_ref().map(circuit::find) {
        eprintln!("this host cannot make a final proof: {reason:#}");
    }
    let Some(&choice) = chosen.first() else { return Ok(verifier(keys)) };
    match keys.circuit {
        Some(circuit) if circuit != circuit::official() => {
            bail!("{choice} needs SP1's official circuit, and this rollup has other Groth16 keys")
        }
        // A real engine would take money for proofs that the quick mode throws away.
        None if variable("SP1_STAND_IN").is_none() => {
            eprintln!("the quick mode makes no proofs, so it ignores {choice}");
            return Ok(Box::new(Quick));
        }
        _ => {}
    }
    let engine: Box<dyn Engine> = if is_local {
        Box::new(Cards::start(keys, start)?)
    } else {
        Box::new(Service::new(keys, start)?)
    };
    Ok(Box::new(Delegated { engine, verifier: keys.circuit.map(|_| Verifier::new()) }))
}

/// A stand-in for development: the "proof" is the hash of the public values, as in `StandIn.sol`.
pub struct Quick;

impl Quick {
    /// It is as long as a proof for L1.
    fn proof(public_values: &[u8]) -> Vec<u8> {
        [&sha256(public_values)[..], &[0; 324]].concat()
    }
}

impl Prover for Quick {
    fn compress(&self, executed: Executed, _: &Task) -> Result<Vec<u8>> {
        Ok(Self::proof(&executed.execution.public_values))
    }

    fn for_l1(&self, executed: Executed, task: &Task) -> Result<Vec<u8>> {
        self.compress(executed, task)
    }

    fn verify(&self, proof: &[u8], _: &ProgramKey, public_values: &[u8]) -> Result<()> {
        ensure!(proof == Self::proof(public_values), "it is not the mock proof of this statement");
        Ok(())
    }
}

struct Cpu {
    circuit: Hash,
    verifier: Verifier,
}

impl Prover for Cpu {
    fn offer(&self) -> Offer {
        Offer { workers: Some(1), ..Offer::default() }
    }

    fn compress(&self, Executed { run, .. }: Executed, task: &Task) -> Result<Vec<u8>> {
        Step::Compress(run).run(task)
    }

    fn for_l1(&self, Executed { run, .. }: Executed, task: &Task) -> Result<Vec<u8>> {
        // A missing circuit fails the request now, and not after an hour.
        let circuit = circuit::find(&self.circuit)?;
        let wrapped = Step::Wrap(Step::Compress(run).run(task)?).run(task)?;
        Step::Groth16 { wrapped, circuit, keys: self.circuit }.run(task)
    }

    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        self.verifier.verify(proof, key, public_values)
    }
}

/// A proof that an engine is to make.
pub struct Wanted<'a> {
    pub executed: Executed<'a>,
    pub for_l1: bool,
    /// Absent in the quick mode.
    verifier: Option<&'a Verifier>,
}

impl Wanted<'_> {
    /// Verifies what an engine has returned, and gives the bytes for the node.
    pub fn accept(&self, made: &ProofFromNetwork) -> Result<Vec<u8>> {
        let values = &self.executed.execution.public_values;
        let Some(verifier) = self.verifier else {
            ensure!(made.public_values.as_slice() == values, "it has other public values");
            return Ok(Quick::proof(values));
        };
        let key = sp1::program_key(self.executed.verifying_key)?;
        if self.for_l1 {
            return sp1::verified_for_l1(&made.proof, &key, values);
        }
        let bytes = bincode::serialize(&made.proof)?;
        verifier.verify(&bytes, &key, values)?;
        Ok(bytes)
    }
}

/// Another program that proves. It returns only bytes that `Wanted::accept` has given it.
pub trait Engine: Sync {
    fn offer(&self) -> Offer;
    fn prove(&self, wanted: &Wanted, task: &Task) -> Result<Vec<u8>>;
}

struct Delegated {
    engine: Box<dyn Engine>,
    /// Absent in the quick mode.
    verifier: Option<Verifier>,
}

impl Delegated {
    fn prove(&self, mut executed: Executed, for_l1: bool, task: &Task) -> Result<Vec<u8>> {
        let verifier = self.verifier.as_ref();
        if verifier.is_none() {
            // The quick mode's inner proofs are no proofs of SP1.
            executed.run.inner.clear();
        }
        self.engine.prove(&Wanted { executed, for_l1, verifier }, task)
    }
}

impl Prover for Delegated {
    fn offer(&self) -> Offer {
        Offer { is_concurrent: true, ..self.engine.offer() }
    }

    fn compress(&self, executed: Executed, task: &Task) -> Result<Vec<u8>> {
        self.prove(executed, false, task)
    }

    fn for_l1(&self, executed: Executed, task: &Task) -> Result<Vec<u8>> {
        self.prove(executed, true, task)
    }

    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        match &self.verifier {
            Some(verifier) => verifier.verify(proof, key, public_values),
            None => Quick.verify(proof, key, public_values),
        }
    }
}
