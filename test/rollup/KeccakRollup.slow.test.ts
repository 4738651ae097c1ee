// @module-tag realtime
/** A rollup with keccak headers, roots of 256 bits and a first block that is not 0, on the real contracts. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Schedule, Schema } from "effect"
import { join } from "node:path"
import { runChecks } from "../../src/cli/check/Findings.ts"
import { ledgerChecks } from "../../src/cli/check/LedgerChecks.ts"
import { Header } from "../../src/domain/Block.ts"
import { toHex32 } from "../../src/domain/Hash.ts"
import { L1PollInterval } from "../../src/chains/l1/view/Follower.ts"
import * as RemoteLedger from "../../src/chains/ledger/RemoteLedger.ts"
import { ledgerCheck } from "../../src/prover/checks/NetworkChecks.ts"
import { readCertification } from "../../src/rollup/sequencer/Certification.ts"
import { startSequencer } from "../../src/rollup/sequencer/Sequencer.ts"
import { deployCounter, genesis, validators } from "./counter.ts"

const stateRoot = (counter: bigint) => 2n ** 256n - 1n - counter
const first = new Header({ ...genesis, hashing: "keccak256", number: 24_628_607, stateRoot: toHex32(stateRoot(0n)) })
/** A proof system that is a command. No block is proven here. */
const keys = join(import.meta.dirname, "../../examples/python/keys")

const counter = {
  state: Schema.BigInt,
  input: Schema.BigInt,
  genesisState: 0n,
  stateRoot,
  execute: (before: bigint, [increments = 0n]) =>
    Effect.succeed({ state: before + increments, proverGas: increments, data: null, used: 1, inbox: 2n ** 255n }),
  validators,
  listen: { host: "127.0.0.1", port: 0 }
}

const live = (name: string, test) =>
  it.live(name, () =>
    Effect.gen(test).pipe(
      Effect.scoped,
      Effect.provide([NodeServices.layer, RemoteLedger.layerHttp, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis")
    ))

describe("a rollup with keccak headers", () => {
  live("brings its checkpoints to L1, passes the checks, and goes on after a restart and a revert", function*() {
    const { config, deployment, registered, revert } = yield* deployCounter("http://ledger.example", { first, keys })
    const registers = (sum: bigint, after = 0) =>
      Effect.repeat(registered, {
        schedule: Schedule.spaced("100 millis"),
        until: (all) => all.length > after && all.at(-1)!.stateRoot === toHex32(stateRoot(sum))
      })

    yield* Effect.scoped(Effect.gen(function*() {
      const { ledger, submit } = yield* startSequencer(config, counter)
      yield* Effect.forEach([3n, 4n], submit)
      const all = yield* registers(7n, 2)
      assert.deepStrictEqual(all.slice(0, 3).map(({ number }) => number), [24_628_607n, 24_628_608n, 24_628_610n])

      const checks = yield* ledgerChecks(ledger, { blocks: 3, deployed: yield* readCertification(config) })
      const results = yield* runChecks(checks)
      assert.deepStrictEqual(results.filter(({ result }) => result !== "ok").map(({ reason }) => reason), [
        "no witness names a file",
        "the ledger has replaced none meanwhile"
      ])

      assert.isUndefined(yield* ledgerCheck(ledger, deployment).look)
      const circuits = { ...deployment, proofSystems: { groth16: deployment.proofSystems.counter } }
      assert.deepStrictEqual(yield* ledgerCheck(ledger, circuits).look, {
        _tag: "HashingUnprovable",
        systems: ["groth16"]
      })
    }))

    const { present, submit } = yield* startSequencer(config, { ...counter, isProvable: () => Effect.succeed(false) })
    yield* submit(5n)
    const before = yield* registers(12n)
    yield* revert
    const after = (yield* registered).length
    const replacement = (yield* registers(12n, after))[after]!
    assert.deepStrictEqual([replacement.parentId, replacement.number], [deployment.genesis, 24_628_608n])
    assert.notStrictEqual(replacement.blockHash, before[1]!.blockHash)
    assert.include((yield* present).header, { hashing: "keccak256", inbox: toHex32(2n ** 255n) })
  })

  live("is not deployed with a circuit's keys", function*() {
    const { message } = yield* Effect.flip(deployCounter("http://ledger.example", { first }))
    assert.include(message, "groth16 proves only Poseidon2 headers")
  })
})
