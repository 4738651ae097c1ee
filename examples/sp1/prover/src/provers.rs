//! The ways to prove a run: not at all, on the CPU, or on a GPU.

use crate::circuit;
use crate::key_folder::KeyFolder;
use crate::sp1::{Run, Verifier};
use crate::step::Step;
use crate::task::Task;
use anyhow::{Result, ensure};
use statement::{Hash, ProgramKey, sha256};

/// Each run has been executed before, without a panic and with these public values.
pub trait Prover {
    /// Makes a proof that other provers verify and merge.
    fn compress(&self, run: Run, public_values: &[u8], task: &Task) -> Result<Vec<u8>>;

    /// Makes the bytes that SP1's verifier on L1 takes.
    fn for_l1(&self, run: Run, public_values: &[u8], task: &Task) -> Result<Vec<u8>>;

    /// Fails unless the bytes are a compressed proof of this program with these values.
    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()>;
}

pub fn of(keys: &KeyFolder) -> Result<Box<dyn Prover>> {
    let Some(circuit) = keys.circuit else { return Ok(Box::new(Quick)) };
    match std::env::var("SP1_GPU") {
        Err(_) => {
            // A host without the circuit can still prove blocks and merges.
            if let Err(reason) = circuit::find(&circuit) {
                eprintln!("this host cannot make a proof for L1: {reason:#}");
            }
            Ok(Box::new(Cpu { circuit, verifier: Verifier::new() }))
        }
        #[cfg(feature = "cuda")]
        Ok(device) => {
            ensure!(circuit == circuit::official(), "SP1's GPU prover has only the official keys");
            let device = anyhow::Context::context(device.parse(), "SP1_GPU is no number")?;
            Ok(Box::new(Gpu { device, verifier: Verifier::new() }))
        }
        #[cfg(not(feature = "cuda"))]
        Ok(_) => anyhow::bail!("SP1_GPU needs the command that `build.sh cuda` builds"),
    }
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
    fn compress(&self, _: Run, public_values: &[u8], _: &Task) -> Result<Vec<u8>> {
        Ok(Self::proof(public_values))
    }

    fn for_l1(&self, _: Run, public_values: &[u8], _: &Task) -> Result<Vec<u8>> {
        Ok(Self::proof(public_values))
    }

    fn verify(&self, proof: &[u8], _: &ProgramKey, public_values: &[u8]) -> Result<()> {
        ensure!(proof == Self::proof(public_values), "it is not the stand-in for this statement");
        Ok(())
    }
}

struct Cpu {
    circuit: Hash,
    verifier: Verifier,
}

impl Prover for Cpu {
    fn compress(&self, run: Run, _: &[u8], task: &Task) -> Result<Vec<u8>> {
        Step::Compress(run).run(task)
    }

    fn for_l1(&self, run: Run, _: &[u8], task: &Task) -> Result<Vec<u8>> {
        // A missing circuit fails the request now, and not after an hour.
        let circuit = circuit::find(&self.circuit)?;
        let wrapped = Step::Wrap(Step::Compress(run).run(task)?).run(task)?;
        Step::Groth16 { wrapped, circuit, keys: self.circuit }.run(task)
    }

    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        self.verifier.verify(proof, key, public_values)
    }
}

/// SP1's prover for CUDA. It has never run behind lignum.
#[cfg(feature = "cuda")]
struct Gpu {
    device: u32,
    verifier: Verifier,
}

#[cfg(feature = "cuda")]
impl Prover for Gpu {
    fn compress(&self, run: Run, _: &[u8], task: &Task) -> Result<Vec<u8>> {
        Step::Cuda { run, device: self.device, for_l1: false }.run(task)
    }

    fn for_l1(&self, run: Run, _: &[u8], task: &Task) -> Result<Vec<u8>> {
        Step::Cuda { run, device: self.device, for_l1: true }.run(task)
    }

    fn verify(&self, proof: &[u8], key: &ProgramKey, public_values: &[u8]) -> Result<()> {
        self.verifier.verify(proof, key, public_values)
    }
}
