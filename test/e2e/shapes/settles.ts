/** The kinds of proof systems, and how a node settles an update with one. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync } from "node:fs"
import { join } from "node:path"
import { withFile } from "../../../bench/rig/LargeWitness.ts"
import { startProcess } from "../../../bench/rig/NodeProcess.ts"
import { startRig } from "../../../bench/rig/Rig.ts"
import { prepareUltraHonk } from "../../../src/devnet/DevnetProofs.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetKeysDirectory } from "../../../src/proofs/keys/CircuitManifest.ts"
import { payments } from "./payments.ts"
import { bundledMain } from "../../support/command.ts"
import { databaseFlags } from "../../support/postgres.ts"

const lignum = bundledMain()
const withFiles = (block: number) => withFile(String(block), 20_000_000)

/**
 * Each row has the options of its rig, its blocks, and the program of its nodes. Commands and the library are
 * stand-ins.
 */
export const systems = {
  "Groth16": Effect.sync(() => ({ ...payments(2), blocks: 2, prover: devnetKeysDirectory })),
  "UltraHonk": Effect.map(prepareUltraHonk(new DevnetLedgerConfig({})), ({ keys, setup }) => ({
    ...payments(1),
    blocks: 1,
    prover: keys,
    setup
  })),
  "a command of protocol 1": Effect.succeed({ blocks: 2, contentOf: withFiles, prover: { protocol: 1 } }),
  "a command of protocol 2": Effect.succeed({
    blocks: 2,
    contentOf: withFiles,
    prover: { protocol: 2, merges: true, proofBytes: 1_272_621 }
  }),
  "a library": Effect.succeed({
    blocks: 2,
    contentOf: withFiles,
    prover: { protocol: 1, manifest: { command: undefined } },
    main: join(import.meta.dirname, "library.ts")
  })
}

/** On several hosts, the first one only controls. So all proofs cross Postgres. */
export const settles = Effect.fnUntraced(
  function*(system, onSeveralHosts: boolean) {
    const { blocks, contentOf, main = lignum, prover, rollup, setup } = yield* system
    const rig = yield* startRig({
      prover,
      rollup: { ...rollup, checkpointInterval: blocks, settling: { blocksPerUpdate: blocks, maxBlocks: blocks } }
    })
    const proving = { keys: main === lignum ? rig.keys : [], setup }
    const config = {
      proving,
      settling: { profitableOnly: false, maxLoss: "100 ETH" },
      ...(onSeveralHosts && { cluster: { roles: ["control"] } })
    }
    const [node] = yield* rig.startNodes(1, { main, config, database: onSeveralHosts ? "postgres" : "sqlite" })
    const data = onSeveralHosts ? join(rig.folder, "second") : node.data
    const host = !onSeveralHosts ? node : yield* startProcess({
      name: "second",
      main,
      flags: [...databaseFlags(node.database, rig.folder), "--name", "second", "--data", data, "--keys", rig.keys],
      variables: setup === undefined ? {} : { CRS_PATH: setup },
      logFile: `${data}.log`,
      nodeFlags: []
    })

    yield* rig.addBlocks(blocks, contentOf)
    yield* Effect.onError(rig.settled(blocks, "20 minutes"), () => Effect.sync(() => console.error(host.log)))

    const updates = (yield* rig.updates).map(({ from, submitter, to }) => ({ from, to, submitter }))
    assert.deepStrictEqual(updates, [{ from: 0, to: blocks, submitter: node.account }])
    assert.isTrue((yield* rig.credits).some(({ account, amount }) => account === node.account && amount > 0n))
    assert.isAtLeast(host.log.filter(({ message }) => message === "job is done").length, blocks)
    const files = readdirSync(data, { recursive: true, encoding: "utf8" })
    assert.deepStrictEqual(files.filter((name) => name.includes("witness-")), [])
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)
