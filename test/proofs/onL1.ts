/** What the verifier of a proving-key folder says on a real chain. */
import { Effect } from "effect"
import { createPublicClient, http } from "viem"
import { createVerifier } from "../../bench/L1World.ts"
import { l1ChainId } from "../../src/devnet/DevnetConfig.ts"
import type { HexBytes } from "../../src/domain/Hash.ts"
import { ultraHonkVerifierAbi } from "../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { readVerifierCode } from "../../src/rollup/creation/VerifierCode.ts"
import { ProofSystem, type Submission } from "../../src/proofs/ProofSystem.ts"

/** Deploys the verifier. Returns whether it accepts an update: it returns false or reverts if not. */
export const verifierOnL1 = Effect.fnUntraced(function*(keys: string) {
  const { mergersOf } = yield* ProofSystem
  const l1 = yield* Anvil.start({ port: 0, chainId: l1ChainId })
  const address = yield* createVerifier(l1, yield* readVerifierCode(keys))
  const client = createPublicClient({ transport: http(l1.url) })
  return ({ ancestry, proof, submitter }: Submission, bytes: HexBytes): Effect.Effect<boolean> => {
    const { from, leaves } = proof.statement
    const args = [
      submitter,
      from.hash,
      leaves,
      mergersOf(proof),
      ancestry === undefined ? [] : [ancestry.checkpointBlock],
      bytes
    ] as const
    return Effect.promise(() =>
      client.readContract({ address, abi: ultraHonkVerifierAbi, functionName: "verify", args }).catch(() => false)
    )
  }
})
