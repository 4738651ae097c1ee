import { assert, it } from "@effect/vitest"
import { Effect, Logger, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { keccak256 } from "viem/utils"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { down, unstorable } from "../../../src/rollup/sources/Source.ts"
import { keepCheckingSource } from "../../../src/rollup/validator/SourceFitness.ts"

/** Stands in for geth, which `SourceCheck`'s own tests run with both schemes. */
const node = { scheme: "path", isDown: false }

const answers = {
  eth_chainId: "0x7",
  web3_clientVersion: "Geth/v1.17.10",
  eth_getBlockByNumber: { parentBeaconBlockRoot: "0x01" }
}

const source = {
  finalHeight: Effect.suspend(() => node.isDown ? down("ECONNREFUSED") : Effect.succeed(300)),
  block: (height) => Effect.succeed({ height, stateRoot: keccak256("0xc0"), timestamp: BigInt(height) }),
  witness: ([{ height }]) =>
    node.scheme === "path" && height < 172 ? Stream.fail(down("state is not available")) : Stream.empty,
  evm: (_, method) => {
    if (method in answers) return Effect.succeed(answers[method])
    return node.scheme === "hash" ? Effect.succeed("0xc0") : down("pebble: not found")
  }
}

it.effect("a validator warns of a node with geth's default scheme, until another node answers", () =>
  Effect.gen(function*() {
    const { changes } = yield* Alarms
    const after = (time) =>
      Effect.andThen(TestClock.adjust(time), Effect.map(Stream.runHead(changes), Option.getOrThrow))
    yield* Effect.forkChild(keepCheckingSource(source, {}))
    const alarms = yield* after("10 seconds")
    assert.deepStrictEqual(alarms.map(({ cause, severity }) => [cause.subject, severity]), [
      ["old witnesses", "warning"],
      ["missing parts of witnesses", "warning"]
    ])
    assert.match(alarms[1].cure, /sync a second one .* empty `--datadir`/)
    node.isDown = true
    assert.lengthOf(yield* after("10 minutes"), 2)
    Object.assign(node, { scheme: "hash", isDown: false })
    assert.isEmpty(yield* after("5 minutes"))
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))

const alarmsAfter = (time) => Effect.andThen(TestClock.adjust(time), Alarms.use(({ active }) => active))

it.effect("a gas limit above the cap is an alarm until it is lowered, and so are larger batches", () =>
  Effect.gen(function*() {
    node.scheme = "hash"
    const now = { gasLimit: 30e6, blockGas: undefined }
    const gasLimit = Effect.sync(() => now.gasLimit)
    yield* Effect.forkChild(
      keepCheckingSource({ ...source, gasLimit }, { cap: 95e6 }, () => ({ blockGas: now.blockGas }))
    )
    assert.isEmpty(yield* alarmsAfter("1 minute"))
    now.gasLimit = 300e6
    assert.match((yield* alarmsAfter("6 minutes"))[0].message, /gas limit: the chain allows 300 million/)
    Object.assign(now, { gasLimit: 95e6, blockGas: 96e6 })
    assert.deepStrictEqual((yield* alarmsAfter("6 minutes")).map(({ cause }) => cause.subject), ["batches"])
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))

for (const [from, subjects] of [[200, ["rules"]], [0, []]]) {
  it.effect(`withdrawals from block ${from} on, in a rollup that starts at 100, give the alarms [${subjects}]`, () =>
    Effect.gen(function*() {
      node.scheme = "hash"
      const evm = (schema, method, [height]) =>
        method === "eth_getBlockByNumber" && Number(height) >= from
          ? Effect.succeed({ ...answers[method], withdrawals: [{}] })
          : source.evm(schema, method)
      yield* Effect.forkChild(keepCheckingSource({ ...source, evm }, { start: yield* source.block(100) }))
      assert.deepStrictEqual((yield* alarmsAfter("1 minute")).map(({ cause }) => cause.subject), subjects)
    }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))
}

it.effect("a full disk is no reason to sync another node", () =>
  Effect.gen(function*() {
    node.scheme = "hash"
    const witness = () => Stream.fail(unstorable({ reason: "the disk is nearly full" }))
    yield* Effect.forkChild(keepCheckingSource({ ...source, witness }, {}))
    yield* TestClock.adjust("10 seconds")
    assert.isEmpty(Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes)))
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))
