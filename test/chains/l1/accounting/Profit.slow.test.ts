// @module-tag realtime
/**
 * A real node on real contracts, and a command that uses its key. The verifier is a STAND-IN, and the test plays the
 * rival.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { privateKeyToAddress } from "viem/accounts"
import { l1Accounts } from "../../../../src/devnet/Chain.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { totalGas } from "../../../../src/domain/outbox/Profit.ts"
import { RewardAuditor } from "../../../../src/prover/index.ts"
import { lastLine, lignumHere } from "../../../cli/lignum.ts"
import { hashAndProver, systemOf } from "../../../laboratory/testKit.ts"
import { quietly } from "../../../prover/cluster/hosts.ts"
import { start } from "../../../prover/public/silentNode.ts"
import { playedRollup } from "../../../rollup/watch/playedRollup.ts"
import { until } from "../../../support/until.ts"

it.live("a node's profit has the gas of `lignum claim`, and is that of the statement", () =>
  Effect.gen(function*() {
    const { checkpoint, file, l1: url, provers, settle } = yield* playedRollup
    const at = (name) => join(dirname(file), name)
    const stated = JSON.parse(readFileSync(file, "utf8"))
    stated.proofSystems.groth16.verifyingKeys = toHex32(1n)
    writeFileSync(file, JSON.stringify(stated))
    const key = Redacted.value(l1Accounts.proverKey)
    writeFileSync(at("prover.key"), key, { mode: 0o600 })
    const config = {
      join: file,
      data: at("data"),
      l1: { url, keyFile: at("prover.key"), pollInterval: "200 millis", confirmations: 1 }
    }
    writeFileSync(at("prover.json"), JSON.stringify(config))
    const run = (command) =>
      Effect.promise(async () => lastLine(await lignumHere([command, "--config", at("prover.json"), "--json"])))
    const node = yield* start(
      { ...config, proving: { keys: [] }, api: { port: 0 } },
      systemOf(hashAndProver, { id: "groth16" })
    )
    const profit = Effect.map(node.get(RewardAuditor).state, ({ profit }) => profit)
    yield* until("the node counts", profit)

    yield* Effect.promise(() => checkpoint(2).then(() => settle([provers[5], privateKeyToAddress(key)])))
    const { gasCost } = yield* run("claim")
    yield* until("the node has the command's gas", profit, { holds: ({ gas }) => gas.commands !== undefined })
    const counted = yield* profit
    assert.deepStrictEqual([`${counted.gas.commands}`, counted.uncounted], [gasCost, 0])
    const books = yield* run("statement")
    assert.deepInclude(books, {
      reconciles: true,
      credited: `${counted.credited}`,
      profit: `${counted.credited - totalGas(counted)}`
    })
    assert.notStrictEqual(books.credited, "0")
  }).pipe(Effect.scoped, Effect.provide([NodeServices.layer, quietly])), 120_000)
