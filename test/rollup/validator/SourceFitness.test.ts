import { assert, it } from "@effect/vitest"
import { Effect, Logger, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { keccak256 } from "viem/utils"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { down, unstorable } from "../../../src/rollup/sources/Source.ts"
import { keepCheckingSource } from "../../../src/rollup/validator/SourceFitness.ts"

/** Stands in for geth, which `SourceCheck`'s own tests run with both schemes. */
const node = { scheme: "path", isDown: false }

const answers = { eth_chainId: "0x7", web3_clientVersion: "Geth/v1.17.10", eth_getBlockByNumber: { parentBeaconBlockRoot: "0x01" } }

const source = {
  finalHeight: Effect.suspend(() => node.isDown ? down("ECONNREFUSED") : Effect.succeed(300)),
  block: (height) => Effect.succeed({ height, stateRoot: keccak256("0xc0"), timestamp: BigInt(height) }),
  witness: ([{ height }]) => node.scheme === "path" && height < 172 ? Stream.fail(down("state is not available")) : Stream.empty,
  evm: (_, method) => {
    if (method in answers) return Effect.succeed(answers[method])
    return node.scheme === "hash" ? Effect.succeed("0xc0") : down("pebble: not found")
  }
}

it.effect("a validator warns of a node with geth's default scheme, until another node answers", () =>
  Effect.gen(function*() {
    const { changes } = yield* Alarms
    const after = (time) => Effect.andThen(TestClock.adjust(time), Effect.map(Stream.runHead(changes), Option.getOrThrow))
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

it.effect("a full disk is no reason to sync another node", () =>
  Effect.gen(function*() {
    node.scheme = "hash"
    const witness = () => Stream.fail(unstorable({ reason: "the disk is nearly full" }))
    yield* Effect.forkChild(keepCheckingSource({ ...source, witness }, {}))
    yield* TestClock.adjust("10 seconds")
    assert.isEmpty(Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes)))
  }).pipe(Effect.provide([Alarms.layer, Logger.layer([])])))
