//! Proves and verifies executions of `guest.masm`.

use std::sync::Arc;

use bincode::Options;
use miden_assembly::Assembler;
use miden_core::crypto::merkle::MerkleStore;
use miden_core::field::QuadFelt;
use miden_core::precompile::PrecompileVerifierRegistry;
use miden_core::program::{Program, StackInputs, StackOutputs};
use miden_core::proof::{ExecutionProof, HashFunction};
use miden_core::{Felt, Word, utils::bytes_to_packed_u32_elements as limbs};
use miden_core_lib::CoreLibrary;
use miden_core_lib::handlers::keccak256::{KECCAK_HASH_BYTES_EVENT_NAME, KeccakPrecompile};
use miden_crypto::stark::{StarkConfig, lmcs::Lmcs, proof::StarkProof};
use miden_processor::{DefaultHost, ExecutionOptions};
use miden_prover::{AdviceInputs, ProvingOptions, config};
use serde::{Deserialize, de::DeserializeOwned};

use crate::Result;
use crate::block::{Header, Statement};
use crate::rollup::{Data, element};

/// The hash of the STARK's commitments.
const HASH: HashFunction = HashFunction::Blake3_256;

#[derive(Deserialize)]
pub struct Witness {
    parent: Header,
    header: Header,
    data: Data,
}

pub struct Guest {
    program: Program,
    library: CoreLibrary,
}

impl Guest {
    pub fn assemble() -> Result<Self> {
        let library = CoreLibrary::default();
        let program = Assembler::default()
            .with_dynamic_library(&library)?
            .assemble_program(include_str!("guest.masm"))?;
        Ok(Self { program, library })
    }

    /// The program's identity, which the manifest has as `verifyingKeys`.
    pub fn hash(&self) -> Word {
        self.program.hash()
    }

    /// Fails if the block breaks a rule. Only the guest checks the rules.
    pub fn prove(&self, statement: &Statement, witness: &Witness) -> Result<Vec<u8>> {
        let (outputs, proof) = miden_prover::prove_sync(
            &self.program,
            public_inputs(statement)?,
            private_inputs(witness)?,
            &mut DefaultHost::default().with_library(&self.library)?,
            ExecutionOptions::default(),
            ProvingOptions::new(HASH),
        )?;
        if outputs != public_outputs(statement)? {
            return Err("the witness is of another block than the statement".into());
        }
        Ok(proof.to_bytes())
    }

    /// Miden VM leaves keccak to the verifier: the proof carries both headers, the STARK commits
    /// to them and to their hashes, and `KeccakPrecompile` hashes them again.
    pub fn verify(&self, statement: &Statement, bytes: &[u8]) -> Result<()> {
        let keccak = PrecompileVerifierRegistry::new()
            .with_verifier(&KECCAK_HASH_BYTES_EVENT_NAME, Arc::new(KeccakPrecompile));
        miden_verifier::verify_with_precompiles(
            self.program.to_info(),
            public_inputs(statement)?,
            public_outputs(statement)?,
            decode(bytes)?,
            &keccak,
        )?;
        Ok(())
    }
}

fn public_inputs(Statement { leaves: [leaf], .. }: &Statement) -> Result<StackInputs> {
    let money = vec![element(leaf.prover_gas)?, element(leaf.prover_fees)?];
    Ok(StackInputs::new(&[money, limbs(&leaf.prover.0)].concat())?)
}

fn public_outputs(Statement { from, leaves: [leaf] }: &Statement) -> Result<StackOutputs> {
    let hashes = [from.0, leaf.block_hash.0].concat();
    Ok(StackOutputs::new(&limbs(&hashes))?)
}

fn private_inputs(witness: &Witness) -> Result<AdviceInputs> {
    let mut stack = limbs(&[witness.parent.abi_encode(), witness.header.abi_encode()].concat());
    for transfer in &witness.data.transfers {
        stack.extend(transfer.elements()?.into_iter().rev());
    }
    let store = MerkleStore::from(&witness.data.state()?);
    Ok(AdviceInputs::default().with_stack(stack).with_merkle_store(store))
}

/// Miden's own decoders ignore bytes after the proof, and after the STARK in it.
fn decode(bytes: &[u8]) -> Result<ExecutionProof> {
    let proof = ExecutionProof::from_bytes(bytes)?;
    if proof.to_bytes() != bytes {
        return Err("the proof has surplus bytes".into());
    }
    if proof.hash_fn() != HASH {
        return Err("the proof does not use BLAKE3".into());
    }
    let config = config::blake3_256_config(config::pcs_params());
    require_exact_stark(&config, proof.stark_proof())?;
    Ok(proof)
}

fn require_exact_stark<Config>(_: &Config, bytes: &[u8]) -> Result<()>
where
    Config: StarkConfig<Felt, QuadFelt>,
    <Config::Lmcs as Lmcs>::Commitment: DeserializeOwned,
{
    bincode::options().with_fixint_encoding().reject_trailing_bytes().deserialize::<StarkProof<
        Felt,
        QuadFelt,
        Config,
    >>(bytes)?;
    Ok(())
}
