/**
 * Three node processes settle recorded blocks of Ethereum's mainnet on anvil, with their own numbers, gas
 * and state roots. The prover of `examples/evm` executes each block from its witness. Its proofs and
 * their verifier are STAND-INS: this is re-execution, and no validity proof.
 */
import { Effect, References, Schema, Stream } from "effect"
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { mkdir } from "node:fs/promises"
import { basename, join } from "node:path"
import { plainLine } from "../src/cli/support/log.ts"
import { buildFolder, packageRoot } from "../src/platform/process/Folders.ts"
import { startSequencer } from "../src/rollup/index.ts"
import { readRoot } from "./ethereum/readRoot.ts"
import { readRecordedBlocks, type RecordedBlock } from "./ethereum/RecordedBlocks.ts"
import { BadInput, type Bench, type BenchOptions, type Measurements } from "./Report.ts"
import { rigValidator, startRig } from "./rig/Rig.ts"
import type { RigNode } from "./rig/RigNode.ts"

const example = join(packageRoot, "examples", "evm")
const keys = join(buildFolder, "ethereum")
const config = { l1: { pollInterval: "500 millis" }, settling: { patience: "5 seconds" } }

/** Builds the example's prover, and a proving-key folder that runs it with mainnet's rules. */
const buildKeys = async (): Promise<void> => {
  await mkdir(keys, { recursive: true })
  const { error, status } = spawnSync("go", ["build", "-o", join(keys, "prover"), "./prover"], {
    cwd: example,
    stdio: ["ignore", 2, 2]
  })
  if (status !== 0)
    throw new BadInput(`cannot build the prover, which needs Go 1.27 or newer: ${error?.message ?? "see above"}`)
  const manifest = JSON.parse(readFileSync(join(example, "keys", "manifest.json"), "utf8"))
  const verifier = join(example, "keys", manifest.verifier)
  writeFileSync(
    join(keys, "manifest.json"),
    JSON.stringify({ ...manifest, verifier, command: ["./prover", "mainnet", "--withdrawals=allow"] })
  )
}

/** Starts a rollup that continues mainnet with these blocks. Returns when its ledger has them all. */
const startRollup = Effect.fnUntraced(function*(
  blocks: ReadonlyArray<RecordedBlock>,
  fileOf: (block: RecordedBlock) => Uint8Array
) {
  const { hash, number, stateRoot } = blocks[0]!.parent
  const genesis = { hashing: "keccak256", number, stateRoot, transactionsRoot: hash }
  const settling = { blocksPerUpdate: Math.min(blocks.length, 8), maxBlocks: 16 }
  const rollup = { genesis, settling, checkpointInterval: 1, blockTime: "200 millis" }
  const rig = yield* startRig({ prover: keys, hasLedger: false, rollup })
  const { present } = yield* startSequencer(join(rig.folder, "rollup.json"), {
    state: Schema.String,
    input: Schema.Never,
    genesisState: stateRoot,
    stateRoot: BigInt,
    execute: (_state, _inputs, next) =>
      Effect.sync(() => {
        const block = blocks[next.number - number - 1]
        return block && {
          state: block.stateRoot,
          transactionsRoot: BigInt(block.hash),
          proverGas: block.gasUsed,
          data: "zisk",
          file: Stream.make(fileOf(block))
        }
      }),
    validators: [rigValidator]
  })
  const newest = Effect.map(present, ({ header }) => header)
  yield* rig.until(
    "the ledger has all blocks",
    Effect.map(newest, (header) => header.number === number + blocks.length)
  )
  return { rig, last: yield* newest }
})

const recorded = ({ path }: RecordedBlock): Buffer => readFileSync(path)

const withChangedByte = (block: RecordedBlock): Buffer => {
  const file = recorded(block)
  file[block.rootNodeAt]! ^= 1
  return file
}

const byProver = /the witness of batch (\d+) is refused/
const byNode = /WitnessFileDiffers/

/** The first warning of these nodes that matches. */
const warningOf = (nodes: ReadonlyArray<RigNode>, pattern: RegExp): string | undefined =>
  nodes.flatMap(({ log }) => log).filter(({ level }) => level !== "INFO").map(plainLine).find((line) =>
    pattern.test(line)
  )

const settle = Effect.fnUntraced(function*(blocks: ReadonlyArray<RecordedBlock>) {
  const { last, rig } = yield* startRollup(blocks, recorded)
  const nodes = yield* rig.startNodes(3, { config })
  const isOver = Effect.map(rig.tip, (tip) => tip === last.number || warningOf(nodes, byProver) !== undefined)
  yield* rig.until("L1 has all blocks", isOver, `${300 + 10 * blocks.length} seconds`)
  const refusal = warningOf(nodes, byProver)
  if (refusal !== undefined) {
    const { path } = blocks.find(({ number }) => number === Number(byProver.exec(refusal)![1]))!
    return yield* Effect.fail(new BadInput(`the prover refuses ${path}: ${refusal}`))
  }
  const credits = (yield* rig.credits).map(({ amount, ...credit }) => ({ ...credit, wei: String(amount) }))
  return { tip: yield* rig.tip, updates: yield* rig.updates, credits, ...yield* readRoot(rig, last) }
}, Effect.scoped)

/**
 * Gives a node a witness with one changed byte, and returns its refusal if that names the block.
 *
 * @param changed whether the byte changes before or after the ledger has hashed the file
 */
const refuse = Effect.fnUntraced(function*(block: RecordedBlock, changed: "before" | "after") {
  const { rig } = yield* startRollup([block], changed === "before" ? withChangedByte : recorded)
  if (changed === "after") writeFileSync(join(rig.folder, "witnesses", String(block.number)), withChangedByte(block))
  const nodes = yield* rig.startNodes(1, { config })
  const refusal = () => warningOf(nodes, changed === "before" ? byProver : byNode)
  const isOver = Effect.map(rig.tip, (tip) => tip === block.number || refusal() !== undefined)
  yield* rig.until("the node refuses the witness", isOver)
  return (yield* rig.tip) < block.number && refusal()!.includes(String(block.number)) ? refusal() : undefined
}, Effect.scoped)

const describe = ({ gasUsed, number, path, stateRoot }: RecordedBlock) => ({
  file: basename(path),
  number,
  gas: Number(gasUsed),
  stateRoot
})

const measure = async ({ flags: { inputs }, progress }: BenchOptions): Promise<Measurements> => {
  if (inputs === undefined) throw new BadInput("name the folder of the recorded blocks with --inputs")
  const blocks = readRecordedBlocks(inputs, progress)
  const first = blocks[0]!
  const last = blocks.at(-1)!
  progress("building the prover, which takes minutes the first time")
  await buildKeys()
  const run = <A, E>(effect: Effect.Effect<A, E>) =>
    Effect.runPromise(Effect.provideService(effect, References.MinimumLogLevel, "Error"))

  progress(`three nodes settle blocks ${first.number} to ${last.number}`)
  const { gas, root, tip, ...onL1 } = await run(settle(blocks))
  progress("a node gets a witness with one changed byte")
  const refusals = { node: await run(refuse(first, "after")), prover: await run(refuse(first, "before")) }
  return {
    bars: [
      { id: "blocks-settled", value: tip - first.parent.number, unit: "blocks", atLeast: blocks.length },
      { id: "read-root-is-mainnets", value: Number(root === last.stateRoot), unit: "roots", atLeast: 1 },
      { id: "gas-to-read-root", value: gas, unit: "gas", atMost: 15_000 },
      { id: "changed-byte-refused-by-node", value: Number(refusals.node !== undefined), unit: "refusals", atLeast: 1 },
      {
        id: "changed-byte-refused-by-prover",
        value: Number(refusals.prover !== undefined),
        unit: "refusals",
        atLeast: 1
      }
    ],
    details: {
      proofs: "stand-ins after re-execution, no validity proofs",
      blocks: blocks.map(describe),
      root,
      ...onL1,
      refusals
    }
  }
}

export const bench: Bench = {
  runs: 1,
  flags: { inputs: "the folder of recorded blocks, as examples/evm/README.md describes it" },
  measure
}
