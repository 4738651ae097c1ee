//! The calls that make Rust compile SP1's generic prover.
//!
//! Generic code is compiled in the crate that calls it, and SP1's prover takes ten minutes. So
//! these calls have a crate of their own, with blocking functions that cannot be inlined. A change
//! to the command then builds in seconds.

use anyhow::Result;
use sp1_core_executor::{ExecutionReport, SP1Context};
use sp1_core_machine::io::SP1Stdin;
use sp1_hypercube::{SP1PcsProofOuter, SP1VerifyingKey, SP1WrapProof};
use sp1_primitives::SP1OuterGlobalContext;
use sp1_prover::worker::{
    SP1LightNode, SP1LocalNode, SP1LocalNodeBuilder, SP1WorkerConfig, cpu_worker_builder,
};
use sp1_prover_types::network_base_types::ProofMode;
use sp1_verifier::SP1Proof;
use tokio::runtime::Runtime;

/// A proof over BN254, which SP1's Groth16 circuit verifies.
pub type Wrapped = SP1WrapProof<SP1OuterGlobalContext, SP1PcsProofOuter>;

/// SP1 builds its recursion programs by deep recursion, which overflows the default stack.
pub fn runtime() -> Result<Runtime> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    Ok(builder.enable_all().thread_stack_size(64 << 20).build()?)
}

/// Computes the key against which the proofs of a program are verified.
#[inline(never)]
pub fn setup(elf: &[u8]) -> Result<SP1VerifyingKey> {
    runtime()?.block_on(async { SP1LightNode::new().await.setup(elf).await })
}

/// Runs a program without proving it. Returns its public values.
#[inline(never)]
pub fn execute(
    elf: &[u8],
    stdin: SP1Stdin,
    context: SP1Context<'static>,
) -> Result<(Vec<u8>, ExecutionReport)> {
    runtime()?.block_on(async {
        let (values, _, report) = SP1LightNode::new().await.execute(elf, stdin, context).await?;
        Ok((values.to_vec(), report))
    })
}

/// SP1's prover on the CPU. Its start takes a minute and several GiB.
pub struct CpuProver {
    node: SP1LocalNode,
    runtime: Runtime,
}

impl CpuProver {
    #[inline(never)]
    pub fn start(configure: &dyn Fn(&mut SP1WorkerConfig)) -> Result<Self> {
        let runtime = runtime()?;
        let workers = cpu_worker_builder().with_config(configure);
        let build =
            async { SP1LocalNodeBuilder::from_worker_client_builder(workers).build().await };
        Ok(Self { node: runtime.block_on(build)?, runtime })
    }

    #[inline(never)]
    pub fn compress(&self, elf: &[u8], stdin: SP1Stdin) -> Result<SP1Proof> {
        let (context, mode) = (SP1Context::default(), ProofMode::Compressed);
        Ok(self.runtime.block_on(self.node.prove_with_mode(elf, stdin, context, mode))?.proof)
    }

    #[inline(never)]
    pub fn wrap(&self, compressed: &SP1Proof) -> Result<Wrapped> {
        self.runtime.block_on(self.node.shrink_wrap(compressed))
    }
}
