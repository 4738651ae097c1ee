/**
 * What a transfer costs, by the size of blocks and updates, in both proof systems: gas on L1, and CPU time of proving.
 *
 * Gas depends on the number of blocks and not on what is in them. Updates with many merged blocks carry the real proof
 * of two blocks, and the gas of verifying that is added. CPU time comes from one proof of each kind, for each size of
 * blocks.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { prepareUltraHonk } from "../src/devnet/DevnetProofs.ts"
import type { Header } from "../src/domain/Block.ts"
import { type Address, toAddress } from "../src/domain/Hash.ts"
import { BlockRef } from "../src/domain/Block.ts"
import { Leaf, Statement } from "../src/domain/Proof.ts"
import { workOf } from "../src/domain/contracts/MergingPay.ts"
import { rewardVaultAbi } from "../src/chains/l1/contracts/abi.ts"
import type { Update } from "../src/chains/l1/L1.ts"
import type { VerifierCode } from "../src/rollup/creation/VerifierCode.ts"
import { DevnetLedgerConfig, ledgerWithBlocksOf } from "../src/devnet/ledger/DevnetLedgerConfig.ts"
import { loadKeys } from "../src/proofs/keys/CircuitKeys.ts"
import * as Groth16 from "../src/proofs/groth16/Groth16.ts"
import { measureMerging } from "../src/devnet/calibration/MergingCosts.ts"
import { withProcessorTime } from "../src/platform/process/ProcessorTime.ts"
import { ProofSystem } from "../src/proofs/ProofSystem.ts"
import { fullBlocks } from "./Blocks.ts"
import { freshWorld, mergeAll, registerChain, send, settle, settleTooLate, updateOf } from "./L1World.ts"
import { acceptingAll, asIfMerged, mergeTwo, prover } from "./MergedProof.ts"
import type { Bench, BenchOptions, Measurements } from "./Report.ts"

const blockSizes = [2, 16, 64] as const
const updateSizes = [4, 16, 64] as const

/** The provers of the blocks, in turn. The first of them also submits. */
const provers = [prover, ...[2, 3, 4].map((digit) => toAddress(`0x${String(digit).repeat(40)}`))]
const proverOf = (block: number): Address => provers[block % provers.length]!

/** Gas of an L1 transaction that only transfers ether. */
const l1Transfer = 21_000

/**
 * Constraints of the Groth16 block circuit for 16 transfers and a million accounts, over those for the devnet's blocks.
 * `lignum keys build` prints both. No keys of that size come with lignum, so its CPU time is computed.
 */
const sixteenOverTwo = 12

/**
 * Registers the checkpoint of a chain's last block, and settles the whole chain. Returns the gas of both transactions,
 * and of the same update by a prover that comes second.
 */
const settleChain = Effect.fnUntraced(function*<E, R>(
  seed: number,
  genesis: Header,
  headers: ReadonlyArray<Header>,
  verifier: VerifierCode | undefined,
  make: (checkpoints: Update["checkpoints"]) => Effect.Effect<Update, E, R>
) {
  const world = yield* freshWorld(`bench/${seed}`, genesis, 4, undefined, undefined, verifier)
  yield* send(world, {
    address: world.deployment.vault,
    abi: rewardVaultAbi,
    functionName: "fund",
    value: headers.reduce((sum, { proverFees }) => sum + proverFees, 0n)
  })
  const { checkpoints, gas } = yield* registerChain(world, genesis, headers.slice(-1))
  const update = yield* make(checkpoints)
  return { checkpoint: gas, update: yield* settle(world, update), lost: yield* settleTooLate(world, update) }
}, Effect.scoped)

const statementOf = (genesis: Header, headers: ReadonlyArray<Header>): Statement => {
  const [first, ...rest] = headers.map(({ hash, proverFees, proverGasUsed }, i) =>
    new Leaf({ blockHash: hash, prover: proverOf(i), proverFees, proverGas: proverGasUsed })
  )
  return new Statement({
    from: new BlockRef({ number: genesis.number, hash: genesis.hash }),
    leaves: [first!, ...rest]
  })
}

/** Gas of updates of merged blocks, with their checkpoint. */
const mergedGas = Effect.fnUntraced(function*(seed: number, merged: Effect.Success<ReturnType<typeof mergeTwo>>) {
  const { blocks, genesis } = fullBlocks(`bench/${seed}`, Math.max(...updateSizes))
  const headers = blocks.map(({ block }) => block.header)
  const settleMerged = (
    count: number,
    verifier: VerifierCode,
    given?: Pick<typeof merged, "bytes" | "mergers" | "statement">
  ) =>
    settleChain(seed, genesis, headers.slice(0, count), verifier, (checkpoints) => {
      const { bytes, mergers } = given ?? asIfMerged(count, merged, provers)
      return Effect.succeed({
        statement: given?.statement ?? statementOf(genesis, headers.slice(0, count)),
        submitter: prover,
        system: 1,
        tooFew: 0,
        mergers,
        checkpoints,
        ancestry: [],
        proof: bytes
      })
    })
  const real = yield* settleMerged(2, merged.verifier, merged)
  const unverified = yield* settleMerged(2, acceptingAll(merged.verifier), merged)
  const verification = real.update - unverified.update
  const rows = yield* Effect.forEach(updateSizes, (count) => settleMerged(count, acceptingAll(merged.verifier)))
  return {
    gas: rows.map(({ checkpoint, update }) => checkpoint + update + verification),
    lost: rows.map(({ lost }) => lost)
  }
})

/**
 * Gas of updates with a Groth16 proof for each block, with their checkpoint. The largest update is computed from the
 * others.
 */
const groth16Gas = Effect.fnUntraced(function*(seed: number) {
  const system = yield* ProofSystem
  const [few, many, most] = updateSizes
  const { blocks, genesis } = fullBlocks(`bench/${seed}`, many)
  const { cpu, result: proofs } = yield* withProcessorTime(
    Effect.forEach(blocks, ({ witness }, i) => system.proveBlock(witness.sealed, proverOf(i), () => Effect.void))
  )
  const gasOf = Effect.fnUntraced(function*(count: number) {
    const [first, ...rest] = proofs.slice(0, count)
    const proof = yield* mergeAll(system, prover, [first!, ...rest])
    const { checkpoint, lost, update } = yield* settleChain(
      seed,
      genesis,
      blocks.slice(0, count).map(({ block }) => block.header),
      undefined,
      (checkpoints) => updateOf(system, prover, proof, checkpoints)
    )
    return { gas: checkpoint + update, lost }
  })
  const small = yield* gasOf(few)
  const large = yield* gasOf(many)
  return {
    cpu: cpu / many,
    gas: [small.gas, large.gas, large.gas + ((large.gas - small.gas) / (many - few)) * (most - many)],
    lost: [small.lost, large.lost]
  }
})

/**
 * Measures the CPU seconds of each kind of proof, for blocks of so many transfers. Builds the keys if there are none
 * yet.
 */
const mergedCpu = Effect.fnUntraced(function*(transfers: number, progress: BenchOptions["progress"]) {
  const { keys, setup } = yield* prepareUltraHonk(
    new DevnetLedgerConfig({ ...ledgerWithBlocksOf(transfers), seed: "bench" })
  )
  return yield* measureMerging({
    keys,
    setup,
    onStep: (_step, _steps, what) => Effect.sync(() => progress(`${transfers} transfers a block: ${what}`))
  })
})

const rounded = (value: number) => Number(value.toPrecision(3))

const program = ({ progress, seed }: BenchOptions) =>
  Effect.gen(function*() {
    progress("two merged blocks and their final proof")
    const merged = yield* mergeTwo(seed)
    const { gas, lost } = yield* mergedGas(seed, merged)
    const measured = yield* Effect.forEach(blockSizes, (transfers) => mergedCpu(transfers, progress))
    progress(`${updateSizes[1]} Groth16 proofs`)
    const keys = yield* loadKeys()
    const groth16 = yield* Effect.provide(groth16Gas(seed), Groth16.layer({ keys }))

    const table = blockSizes.flatMap((transfers, size) =>
      updateSizes.map((blocks, i) => {
        const all = transfers * blocks
        const { block, merging, settlement } = workOf(measured[size]!.costs, blocks)
        return {
          transfers,
          blocks,
          ultrahonk: { gas: Math.ceil(gas[i]! / all), cpu: rounded((block + merging + settlement) / transfers) },
          // Larger blocks would need a ceremony that no one has held.
          groth16: transfers > 16 ? null : {
            gas: Math.ceil(groth16.gas[i]! / all),
            cpu: rounded((groth16.cpu * (transfers === 2 ? 1 : sixteenOverTwo)) / transfers),
            computed: [...(blocks === updateSizes[2] ? ["gas"] : []), ...(transfers === 2 ? [] : ["cpu"])]
          }
        }
      })
    )
    for (const { blocks, groth16, transfers, ultrahonk } of table) {
      const other = groth16 === null
        ? ""
        : `; Groth16: ${groth16.gas} gas, ${groth16.cpu} s of CPU${
          groth16.computed.length === 0 ? "" : ` (${groth16.computed.join(" and ")} computed)`
        }`
      progress(
        `${transfers} transfers a block, ${blocks} blocks an update: UltraHonk: ${ultrahonk.gas} gas, ${ultrahonk.cpu} s of CPU${other}`
      )
    }
    const gasAt = (transfers: number, blocks: number) =>
      table.find((row) => row.transfers === transfers && row.blocks === blocks)!.ultrahonk.gas
    return {
      bars: [
        { id: "64-transfers-64-blocks", value: gasAt(64, 64), unit: "gas a transfer", atMost: 600 },
        { id: "16-transfers-64-blocks", value: gasAt(16, 64), unit: "gas a transfer", atMost: 2_400 }
      ],
      details: {
        table,
        l1Transfer,
        cpu: measured,
        lostRace: { blocks: updateSizes, ultrahonk: lost, groth16: groth16.lost }
      }
    } satisfies Measurements
  })

export const bench: Bench = {
  runs: 1,
  measure: (options) => Effect.runPromise(program(options).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
}
