/**
 * What a block proof costs in UltraHonk and in Groth16: CPU time of witness, proof and check, for the same blocks in
 * the same run. What lignum adds to the `bb` commands that a shell script would run. And the gas of verifying a merged
 * proof on L1.
 */
import { findBbBinary } from "@aztec/bb.js/platform"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Result } from "effect"
import { execFileSync } from "node:child_process"
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { l1ChainId } from "../src/devnet/DevnetConfig.ts"
import type { Address, HexBytes } from "../src/domain/Hash.ts"
import type { Leaf } from "../src/domain/Proof.ts"
import { ultraHonkVerifierAbi } from "../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../src/devnet/anvil/Anvil.ts"
import { blockInput } from "../src/proofs/circom/CircuitInputs.ts"
import { loadKeys } from "../src/proofs/keys/CircuitKeys.ts"
import { paymentParametersOf } from "../src/proofs/keys/CircuitManifest.ts"
import { publicInputNames } from "../src/proofs/circom/CircuitParameters.ts"
import * as Groth16 from "../src/proofs/groth16/Groth16.ts"
import { makeBlockProver } from "../src/proofs/honk/HonkProver.ts"
import { trustedSetup } from "../src/proofs/honk/Setup.ts"
import { withProcessorTime } from "../src/platform/process/ProcessorTime.ts"
import { ProofSystem } from "../src/proofs/ProofSystem.ts"
import { fullBlocks } from "./Blocks.ts"
import { createVerifier, send } from "./L1World.ts"
import { acceptingAll, asIfMerged, mergeTwo, prover } from "./MergedProof.ts"
import { type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"

const blockCount = 4

const cpuOf = <E, R>(work: Effect.Effect<unknown, E, R>): Effect.Effect<number, E, R> =>
  Effect.map(withProcessorTime(work), ({ cpu }) => cpu)

/** The same proofs and checks without lignum. */
const script = `set -e
for witness in "$4"/*.gz; do
  "$1" prove -b "$2" -w "$witness" -k "$3" -o "$4" -t noir-recursive-no-zk
  "$1" verify -k "$3" -p "$4/proof" -i "$4/public_inputs" -t noir-recursive-no-zk
done
`

/** Gas of verifying two merged blocks on L1, and of each further block. */
const verificationGas = Effect.fnUntraced(
  function*(seed: number) {
    const merged = yield* mergeTwo(seed)
    const { statement, verifier } = merged
    const l1 = yield* Anvil.start({ port: 0, chainId: l1ChainId })
    const gasOf = (address: Address, leaves: ReadonlyArray<Leaf>, mergers: ReadonlyArray<Address>, proof: HexBytes) =>
      send(l1, {
        address,
        abi: ultraHonkVerifierAbi,
        functionName: "verify",
        args: [prover, statement.from.hash, leaves, mergers, [], proof]
      })
    const two = yield* gasOf(yield* createVerifier(l1, verifier), statement.leaves, merged.mergers, merged.bytes)

    const plain = yield* createVerifier(l1, acceptingAll(verifier))
    const many = 64
    const row = (count: number) => {
      const { bytes, mergers } = asIfMerged(count, merged, [prover])
      return gasOf(plain, Array.from({ length: count }, (_, i) => statement.leaves[i % 2]!), mergers, bytes)
    }
    return { two, further: Math.ceil(((yield* row(many)) - (yield* row(2))) / (many - 2)) }
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)

const rounded = (value: number) => Number(value.toPrecision(3))

const program = ({ progress, runs, seed }: BenchOptions): Effect.Effect<Measurements, unknown> =>
  Effect.gen(function*() {
    const keys = yield* loadKeys()
    const parameters = yield* paymentParametersOf(keys.manifest)
    const blocks = fullBlocks(`bench/${seed}`, blockCount).blocks.map(({ witness: { sealed } }) => {
      const input = Result.getOrThrow(blockInput(sealed, prover))
      return { witness: sealed, input, signals: publicInputNames.block.map((name) => input[name] as bigint) }
    })

    return yield* Effect.gen(function*() {
      const { proveBlock } = yield* ProofSystem
      const honk = yield* makeBlockProver(parameters)
      const folder = yield* Effect.acquireRelease(
        Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-bench-"))),
        (made) => Effect.sync(() => rmSync(made, { recursive: true }))
      )
      const witnesses = yield* Effect.forEach(blocks, ({ input }) => honk.witness(input))
      for (const [index, witness] of witnesses.entries()) writeFileSync(join(folder, `${index}.gz`), witness)
      // `bb` writes into the setup's folder.
      cpSync(trustedSetup, join(folder, "setup"), { recursive: true })

      const groth16 = Effect.forEach(blocks, ({ witness }) => proveBlock(witness, prover, () => Effect.void))
      const proveAndVerify = (witness: Uint8Array, signals: ReadonlyArray<bigint>) =>
        Effect.flatMap(honk.prove(witness), (proof) => honk.verify(signals, proof))
      const ultraHonk = Effect.forEach(
        blocks,
        ({ input, signals }) => Effect.flatMap(honk.witness(input), (witness) => proveAndVerify(witness, signals))
      )
      const withoutWitness = Effect.forEach(blocks, ({ signals }, index) => proveAndVerify(witnesses[index]!, signals))
      const shell = Effect.sync(() =>
        execFileSync("sh", ["-c", script, "sh", findBbBinary()!, honk.block.program, honk.block.key, folder], {
          env: { ...process.env, CRS_PATH: join(folder, "setup"), HARDWARE_CONCURRENCY: "1" },
          stdio: "ignore"
        })
      )

      // The first proofs run code that is not optimised yet.
      yield* groth16
      yield* ultraHonk
      const measured: Array<
        {
          readonly groth16: number
          readonly ultraHonk: number
          readonly withoutWitness: number
          readonly shell: number
        }
      > = []
      for (let run = 1; run <= runs; run++) {
        const seconds = yield* Effect.all({
          groth16: cpuOf(groth16),
          ultraHonk: cpuOf(ultraHonk),
          withoutWitness: cpuOf(withoutWitness),
          shell: cpuOf(shell)
        })
        measured.push(seconds)
        progress(
          `run ${run} of ${runs}: Groth16 ${(seconds.groth16 / blockCount).toFixed(2)} s of CPU a block, UltraHonk ${
            (seconds.ultraHonk / blockCount).toFixed(2)
          } s`
        )
      }
      progress("a merge and its final proof")
      const gas = yield* verificationGas(seed)
      const middle = (ratio: (run: typeof measured[number]) => number) => rounded(median(measured.map(ratio)))
      return {
        bars: [
          {
            id: "ultrahonk-over-groth16",
            value: middle((run) => run.ultraHonk / run.groth16),
            unit: "x CPU",
            atMost: 0.35
          },
          {
            id: "over-shell-script",
            value: middle((run) => run.withoutWitness / run.shell),
            unit: "x CPU",
            atMost: 1.05
          },
          { id: "verification-of-two-blocks", value: gas.two, unit: "gas", atMost: 830_000 + 2 * 4_100 },
          { id: "verification-of-a-further-block", value: gas.further, unit: "gas", atMost: 4_100 }
        ],
        details: {
          blocks: blockCount,
          groth16: middle((run) => run.groth16 / blockCount),
          ultraHonk: middle((run) => run.ultraHonk / blockCount),
          unit: "s of CPU a block",
          measured
        }
      }
    }).pipe(Effect.provide(Groth16.layer({ keys, workers: 1 })), Effect.scoped)
  })

export const bench: Bench = {
  runs: 3,
  measure: (options) => Effect.runPromise(program(options))
}
