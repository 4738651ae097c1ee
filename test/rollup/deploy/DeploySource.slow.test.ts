// @module-tag realtime
/** What `deploy` writes for a rollup with a source, and how a node compares its keys with it. */
import { assert } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { toHex } from "viem/utils"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { expectKeysOf } from "../../../src/prover/node/ProofPorts.ts"
import { ShowPreview } from "../../../src/rollup/deploy/Preview.ts"
import { live } from "../deploying.ts"

const word = (number) => toHex(number, { size: 32 })

const source = {
  kind: "evm",
  start: { height: 5, hash: word(5), parentHash: word(4), stateRoot: word(7), gas: "0", timestamp: "30" },
  traffic: { blockTime: "2 seconds", gas: 1_000_000 }
}

const configureSource = ({ at, configuration, configure }, changes = {}) => {
  writeStandIn(at("keys"))
  const validators = configuration.validators.map((each, i) => ({ ...each, url: `http://127.0.0.1:${4_600 + i}` }))
  const own = {
    source: { ...source, ...changes },
    validators,
    proofSystems: [{ keys: "keys" }],
    settleWithin: "1 hour"
  }
  const leftOut = {
    blockGas: undefined,
    blockTime: undefined,
    checkpointInterval: undefined,
    genesis: undefined,
    ledger: undefined
  }
  configure({ ...leftOut, ...own })
}

live(
  "a new join.json has `closeOnPause` and `settleWithin`, and one of 0.4.0 gets `closeOnPause` only on request",
  (its) =>
    Effect.gen(function*() {
      const deployed = Effect.map(its.deploy, () => JSON.parse(readFileSync(its.at("join.json"), "utf8")))
      configureSource(its)
      const fresh = yield* deployed
      const { settleWithin, source: { closeOnPause, ...rules }, ...rest } = fresh
      assert.deepStrictEqual([closeOnPause, settleWithin], [true, "1 hour"])
      assert.deepStrictEqual(yield* deployed, fresh)

      const old = { ...rest, source: rules }
      writeFileSync(its.at("join.json"), JSON.stringify(old))
      assert.deepStrictEqual(yield* deployed, { ...old, settleWithin, earlier: [{ payer: old.payer }] })

      configureSource(its, { closeOnPause: true })
      assert.deepStrictEqual(yield* deployed, { ...fresh, earlier: [{ payer: old.payer }] })

      configureSource(its, { closeOnPause: false })
      const warned = Effect.provideService(ShowPreview, ({ warnings }) => Effect.die(warnings.join()))
      assert.include(yield* Effect.catchDefect(warned(deployed), Effect.succeed), "turns `source.closeOnPause` off")
    })
)

live(
  "writes a lost join.json again, and warns if the release of the deployment has recorded no values",
  (its) =>
    Effect.gen(function*() {
      const lines: Array<string> = []
      const deploy = Effect.provide(
        its.deploy,
        Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
      )
      configureSource(its)
      yield* deploy
      assert.notInclude(lines.join(), "join.json is missing")
      const before = readFileSync(its.at("join.json"), "utf8")
      rmSync(its.at("join.json"))
      yield* deploy
      assert.strictEqual(readFileSync(its.at("join.json"), "utf8"), before)
      assert.notInclude(lines.join(), "join.json is missing")

      rmSync(its.at("join.json"))
      const addresses = JSON.parse(readFileSync(its.at("addresses.json"), "utf8"))
      writeFileSync(its.at("addresses.json"), JSON.stringify({ ...addresses, values: undefined, defaults: 2 }))
      yield* Effect.ignore(deploy)
      assert.match(lines.join(), /join\.json is missing, .* copy it from a validator or a prover/)
    })
)

live(
  "where a node's keys differ from those in its file, L1 decides, and the node waits for it",
  (its) =>
    Effect.gen(function*() {
      configureSource(its)
      const join = yield* its.deploy
      const outdated = {
        ...join,
        proofSystems: { "stand-in": { ...join.proofSystems["stand-in"], verifyingKeys: word(2) } }
      }
      const proving = { keys: its.at("keys"), developmentKeys: false }
      const startWith = (url) => expectKeysOf(outdated, { contracts: "join.json", url, waits: true }, proving)
      yield* startWith(its.url)

      const [closed] = yield* freePorts(1)
      const warning = Promise.withResolvers()
      const logged = Effect.provide(Logger.layer([Logger.make(({ message }) => warning.resolve(String(message)))]))
      const first = yield* Effect.raceFirst(
        logged(startWith(`http://127.0.0.1:${closed}`)),
        Effect.promise(() => warning.promise)
      )
      assert.include(first, "keeps trying")

      const manifest = its.at("keys/manifest.json")
      writeFileSync(manifest, JSON.stringify({ ...JSON.parse(readFileSync(manifest, "utf8")), verifyingKeys: word(3) }))
      assert.include((yield* Effect.flip(startWith(its.url))).message, "do not match the contracts")
    })
)
