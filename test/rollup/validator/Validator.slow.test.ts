// @module-tag realtime
/** `deploy`, validators and `post` in one process, with real contracts and a source behind a command. */
import { assert } from "@effect/vitest"
import { Effect, Schedule, Stream } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { readFileSync, renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { toHex } from "viem/utils"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { provePossession } from "../../../src/domain/QuorumCertificate.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { streamLimits } from "../../../src/platform/net/JsonAnswers.ts"
import { deployRollup, postRollup, startValidator } from "../../../src/rollup/index.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import { provideValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { live } from "../deploying.ts"

const chainIn = (at) => ({
  command: `"${process.execPath}" "${join(import.meta.dirname, "chain.mjs")}" "${at("chain.json")}"`,
  set: (state) => {
    writeFileSync(at("next.json"), JSON.stringify(state))
    renameSync(at("next.json"), at("chain.json"))
  }
})

const refusal = (effect) => Effect.map(Effect.flip(Effect.scoped(effect)), ({ message }) => message)

/** Asks until the answer has a text. */
const answerWith = (url, wanted) =>
  Effect.promise(async () => (await fetch(url)).text()).pipe(
    Effect.repeat({ until: (text) => text.includes(wanted), schedule: Schedule.spaced("200 millis") }),
    Effect.timeout("2 minutes")
  )

live(
  "a source says what is wrong with its node, and works again afterwards",
  ({ at, chain, url }) =>
    Effect.gen(function*() {
      const { command, set } = chainIn(at)
      const source = yield* openSource({ kind: "command" }, command)
      for (
        const [state, code, reason] of [
          [{ exit: 3 }, "SourceDown", /code 3/],
          [{ answer: "starting up" }, "SourceDown", /no JSON: starting up/],
          [{ answer: `{"height": 4}` }, "SourceDown", /height/],
          [{ answer: `{"error": "gone", "pruned": true}` }, "SourcePruned", /says: gone/]
        ]
      ) {
        set(state)
        const fault = yield* Effect.flip(source.block(5))
        assert.match(fault.reason, reason)
        assert.strictEqual(fault.code, code)
        set({})
        assert.include(yield* source.block(5), { height: 5, gas: 100n, timestamp: 30n })
      }

      const replacement = yield* openSource({ kind: "cometbft" }, `command:${command}`)
      assert.deepStrictEqual(yield* replacement.block(5), yield* source.block(5))

      yield* Effect.promise(() => chain.mine({ blocks: 70 }))
      const finalBy = (rules) => Effect.flatMap(openSource(rules, url), ({ finalHeight }) => finalHeight)
      assert.deepStrictEqual(
        yield* Effect.forEach([undefined, "safe", 10], (finality) => finalBy({ kind: "evm", finality })),
        [6, 38, 60]
      )
      assert.match(yield* refusal(finalBy({ kind: "cometbft" })), /status failed/)
    })
)

live(
  "a chain behind a command gets checkpoints, and a mirror has the same ledger",
  ({ at, configuration, configure, url: l1 }) =>
    Effect.gen(function*() {
      const { command: source, set } = chainIn(at)
      const [port] = yield* freePorts(1)
      const pair = yield* provideValidatorKey(at("validator.key"))
      const validators = [{
        publicKey: pair.publicKey,
        possession: provePossession(pair),
        url: `http://127.0.0.1:${port}`
      }]
      writeStandIn(at("keys"))
      const file = {
        genesis: undefined,
        ledger: undefined,
        source: { kind: "command" },
        validators,
        proofSystems: [{ keys: "keys" }]
      }
      const deploy = (changes, node) =>
        Effect.suspend(() => (configure({ ...file, ...changes }), deployRollup(at("rollup.json"), false, node)))
      set({ final: 3e11 })
      assert.include(yield* refusal(deploy({}, source)), "must be in seconds")
      set({ final: 100 })
      const twins = [...validators, { ...configuration.validators[0], url: `${validators[0].url}/` }]
      assert.include(yield* refusal(deploy({ validators: twins }, source)), "the `url` of another one")
      assert.include(yield* refusal(deploy({}, l1)), "give a program")
      assert.include(yield* refusal(deploy({})), "--source COMMAND")
      assert.include(yield* refusal(deploy({ genesis: configuration.genesis }, source)), "remove `genesis`")
      assert.include(yield* refusal(deploy({ price: { backlog: true } }, source)), "remove `price.backlog`")
      assert.include(yield* refusal(deploy({ validators: configuration.validators }, source)), "has no `url`")
      assert.include(yield* refusal(deploy({ proofSystems: configuration.proofSystems }, source)), "keccak256")
      assert.include(yield* refusal(deploy({ "source.height": 101 }, source)), "the newest final block is 100")
      assert.isFalse((yield* deploy({}, source)).rollup.price.demand)

      set({ final: 180 })
      assert.include(yield* refusal(deploy({ blockTime: "24 seconds" })), "`blockTime` was 12 seconds")
      assert.strictEqual((yield* deploy({}, source)).source.start.height, 100)
      const joined = JSON.parse(readFileSync(at("join.json"), "utf8"))
      assert.isTrue(joined.source.closeOnPause)
      // As version 0.4.0 has written it.
      writeFileSync(
        at("join.json"),
        JSON.stringify({ ...joined, source: { ...joined.source, closeOnPause: undefined } })
      )
      assert.notProperty((yield* deploy({}, source)).source, "closeOnPause")

      const options = { join: at("join.json"), source, l1, listen: { host: "127.0.0.1", port: 0 } }
      const own = yield* startValidator({
        ...options,
        data: at("own"),
        keyFile: at("validator.key"),
        listen: { ...options.listen, port }
      })
      const mirror = yield* startValidator({ ...options, data: at("mirror") })
      assert.include(yield* refusal(startValidator({ ...options, data: at("own") })), "another process uses it")
      assert.include(yield* refusal(startValidator({ ...options, data: at("join.json") })), "it is no folder")
      assert.include(yield* refusal(startValidator({ ...options, join: at("rollup.json") })), "Use the join.json")
      const witness = yield* answerWith(`${own}/witness?block=40`, "sha256")
      assert.strictEqual(yield* answerWith(`${mirror}/witness?block=40`, "sha256"), witness)
      assert.deepStrictEqual(JSON.parse(witness).data, { source: "command", from: 179, to: 180 })
      assert.strictEqual(yield* answerWith(`${mirror}/witness-file?block=40`, ""), "blocks 179 to 180")
      assert.include(yield* answerWith(`${mirror}/offer`, ""), "signs nothing")

      const post = yield* postRollup(at("rollup.json"), options.listen)
      const posted = yield* Stream.runHead(
        Stream.filter(post.view.changes, ({ beyond }) => beyond.at(-1)?.checkpoint.number === 40)
      )
      assert.deepStrictEqual(posted.value.beyond.map(({ checkpoint }) => checkpoint.number), [16, 32, 40])
      assert.strictEqual(posted.value.own.funded, 80n * 100n * 20n * 10n ** 9n)

      set({ answer: `{"error": "the disk is full"}` })
      yield* answerWith(`${own}/readyz`, "the L2 node is down")
      assert.include(yield* answerWith(`${post.url}/status`, "QuorumMissing"), "the disk is full")
    })
)

/** The chain of `chain.mjs` as an EVM node, which gives block 107 in a form that lignum cannot read. */
const oddNode = (state) =>
  HttpRouter.add(
    "POST",
    "/",
    Effect.gen(function*() {
      const { id, method, params } = yield* (yield* HttpServerRequest.HttpServerRequest).json
      if (method !== "eth_getBlockByNumber")
        return HttpServerResponse.jsonUnsafe({ id, error: { message: "Method not found" } })
      const height = Number(params[0]) || state.final
      const [hash, parentHash, stateRoot] = [height, height - 1, 7 * height].map((word) => toHex(word, { size: 32 }))
      const gasUsed = height === 107 ? { execution: "0x64" } : "0x64"
      const result = { number: toHex(height), hash, parentHash, stateRoot, gasUsed, timestamp: toHex(6 * height) }
      return HttpServerResponse.jsonUnsafe({ id, result })
    })
  )

live(
  "a block that cannot be read: a program replaces the reader, and checkpoints go on",
  ({ at, configure, url: l1 }) =>
    Effect.gen(function*() {
      const { command, set } = chainIn(at)
      const state = { final: 100 }
      const host = "127.0.0.1"
      const node = yield* listenHttp(oddNode(state), { host, port: 0 }, streamLimits)
      const [port] = yield* freePorts(1)
      const pair = yield* provideValidatorKey(at("validator.key"))
      const validators = [{
        publicKey: pair.publicKey,
        possession: provePossession(pair),
        url: `http://${host}:${port}`
      }]
      writeStandIn(at("keys"))
      configure({
        genesis: undefined,
        ledger: undefined,
        source: { kind: "evm" },
        validators,
        proofSystems: [{ keys: "keys" }]
      })
      set(state)
      yield* deployRollup(at("rollup.json"), false, `command:${command}`)
      set(Object.assign(state, { final: 116 }))

      const start = (source) =>
        startValidator({
          join: at("join.json"),
          source,
          l1,
          data: at("own"),
          keyFile: at("validator.key"),
          listen: { host, port }
        })
      yield* Effect.scoped(Effect.gen(function*() {
        const own = yield* start(node)
        assert.include(yield* answerWith(`${own}/status`, "SourceDown"), "A block that cannot be read")
        assert.include(yield* answerWith(`${own}/offer`, ""), `"newest":3`)
      }))
      yield* start(`command:${command}`)
      const post = yield* postRollup(at("rollup.json"), { host, port: 0 })
      yield* Stream.runHead(Stream.filter(post.view.changes, ({ beyond }) => beyond.at(-1)?.checkpoint.number === 8))
    })
)
