/**
 * Measures the proofs that an update of merged blocks takes (RW-2).
 */
import { Effect } from "effect"
import { toAddress } from "../../domain/Hash.ts"
import type { ProofCosts } from "../../domain/contracts/MergingPay.ts"
import { DevnetLedgerConfig } from "../ledger/DevnetLedgerConfig.ts"
import { sampleBlocks } from "../ledger/SampleBlocks.ts"
import { withProcessorTime } from "../../platform/process/ProcessorTime.ts"
import { KeysNotForPayments } from "../../proofs/keys/CircuitManifest.ts"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { readHonkManifest } from "../../proofs/honk/HonkManifest.ts"
import * as UltraHonk from "../../proofs/honk/UltraHonk.ts"

export interface MergingCostsOptions {
  /** Folder of the keys. */
  readonly keys: string
  /** Folder of the setup's points. */
  readonly setup?: string
  readonly onStep: (step: number, steps: number, what: string) => Effect.Effect<void>
}

/** Proofs are bound to an address. Any one takes the same time. */
const prover = toAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266")

/** Proves full blocks, merges as many as one proof can, and makes the final proof. Returns CPU seconds. */
export const measureMerging = Effect.fn("measureMerging")(function*({ onStep, ...options }: MergingCostsOptions) {
  const { blockGates, maxAppended, parameters } = yield* readHonkManifest(options.keys)
  if ("program" in parameters) return yield* new KeysNotForPayments(parameters)
  const { chainId, depth, slots } = parameters
  const blocksPerMerge = Math.max(maxAppended, 1)
  const { blocks } = sampleBlocks(
    new DevnetLedgerConfig({
      seed: "calibration",
      chainId,
      slots,
      depth,
      transfersPerBlock: 0,
      accounts: Math.min(4 ** depth, Math.max(2, slots))
    }),
    Array.from({ length: 1 + blocksPerMerge }, () => slots)
  )
  const quiet = () => Effect.void
  const costs: ProofCosts = yield* Effect.gen(function*() {
    const system = yield* ProofSystem
    const prove = (index: number) => system.proveBlock(blocks[index]!.witness.sealed, prover, quiet)
    yield* onStep(1, 4, "warming up")
    const first = yield* prove(0)
    yield* onStep(2, 4, `a block of ${slots} transfers`)
    const second = yield* withProcessorTime(prove(1))
    yield* onStep(3, 4, `a merge of ${1 + blocksPerMerge} blocks`)
    const merge = yield* withProcessorTime(
      system.append === undefined
        ? system.merge(first, second.result, prover, quiet)
        : system.append.prove(
          first,
          blocks.slice(1).map(({ witness }) => ({ witness: witness.sealed, prover })),
          prover,
          quiet
        )
    )
    yield* onStep(4, 4, "the final proof")
    const settlement = yield* withProcessorTime(
      system.proveForL1({ submitter: prover, proof: merge.result, ancestry: undefined }, quiet)
    )
    return { block: second.cpu, merge: merge.cpu, blocksPerMerge, settlement: settlement.cpu }
  }).pipe(Effect.provide(UltraHonk.layer({ ...options, workers: 1 })))
  return { transfers: slots, blockGates, costs }
})
