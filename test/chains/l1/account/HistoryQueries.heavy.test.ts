// @module-tag realtime
/**
 * The sequencer and the commands on a real chain, behind a provider that has deleted old logs.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Schema } from "effect"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { pad, toHex } from "viem"
import { findUpdate } from "../../../../src/chains/l1/account/HistoryQueries.ts"
import { Deployment } from "../../../../src/chains/l1/contracts/Deployment.ts"
import { L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import * as RemoteLedger from "../../../../src/chains/ledger/RemoteLedger.ts"
import { l1Account } from "../../../../src/devnet/Chain.ts"
import { validatorKeyPairFrom } from "../../../../src/domain/QuorumCertificate.ts"
import { layerView } from "../../../../src/chains/l1/view/ViewLayer.ts"
import { type SequencerOptions, startSequencer } from "../../../../src/rollup/sequencer/Sequencer.ts"
import { lignumHere } from "../../../cli/lignum.ts"
import { prunedAnswers, startPrunedProvider } from "../prunedProvider.ts"
import { deployCounter, price, stateRoot, validators } from "../../../rollup/counter.ts"

const successors = ["a", "b"].map((name) => validatorKeyPairFrom(`next/${name}`))

/** Makes a block for each input. */
const counter: SequencerOptions<bigint, bigint, never, never> = {
  state: Schema.BigInt,
  input: Schema.BigInt,
  genesisState: 0n,
  stateRoot,
  execute: (before, [increments]) =>
    Effect.succeed(
      increments === undefined
        ? undefined
        : {
          state: before + increments,
          proverGas: increments,
          data: { counter: String(before), increments: String(increments) },
          used: 1
        }
    ),
  validators: [...validators, ...successors],
  listen: { host: "127.0.0.1", port: 0 }
}

type Rollup = Effect.Success<ReturnType<typeof deployCounter>>

const live = (name: string, test: (rollup: Rollup) => Effect.Effect<void, unknown, never>) =>
  it.live(name, () =>
    Effect.flatMap(deployCounter("http://127.0.0.1:1"), test).pipe(
      Effect.scoped,
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis")
    ), 240_000)

/** Runs the sequencer until L1 has a checkpoint of some more inputs, and the counter's value after them. */
const sequence = ({ config, registers }: Rollup, inputs: ReadonlyArray<bigint>, value: bigint, after = 0) =>
  Effect.scoped(Effect.gen(function*() {
    yield* Effect.forEach(inputs, (yield* startSequencer(config, counter)).submit)
    yield* registers(value, { after })
  }))

/** Starts a provider that has no logs of all that has happened. */
const prune = Effect.fnUntraced(function*({ chain, l1 }: Rollup, answer: typeof prunedAnswers[number]) {
  const oldest = Number(yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))) + 1
  yield* Effect.promise(() => chain.mine({ blocks: 200, interval: 0 }))
  return yield* startPrunedProvider(l1, answer, oldest)
})

const useProvider = ({ config }: Rollup, url: string) => {
  const file = JSON.parse(readFileSync(config, "utf8"))
  writeFileSync(config, JSON.stringify({ ...file, l1: { ...file.l1, url } }))
}

for (const answer of prunedAnswers) {
  describe(`behind a provider that answers for old logs with ${answer}`, () => {
    live(
      "CP-3, CP-4: a sequencer goes on after a hand-over, follows a revert that it missed, and pays nothing twice",
      (rollup) =>
        Effect.gen(function*() {
          yield* sequence(rollup, [3n, 4n], 7n)
          yield* rollup.handOver(successors)
          useProvider(rollup, (yield* prune(rollup, answer)).url)
          rmSync(join(dirname(rollup.config), "l1-view.json"), { force: true })
          yield* sequence(rollup, [1n, 2n], 10n)
          assert.strictEqual(yield* rollup.paid, 10n * price)

          yield* rollup.revert
          useProvider(rollup, (yield* prune(rollup, answer)).url)
          yield* sequence(rollup, [], 10n, (yield* rollup.registered).length)
          assert.strictEqual(yield* rollup.paid, 10n * price)
        })
    )

    live(
      "commands say which logs are missing, and answer for those that are there",
      (rollup) =>
        Effect.gen(function*() {
          const { chain, config, deployment, l1 } = rollup
          const at = (name: string) => join(dirname(config), name)
          const run = (...args: ReadonlyArray<string>) =>
            Effect.promise(() => lignumHere([...args, "--config", at("prover.json")]))
          const days = (count: number) =>
            Effect.promise(() => chain.increaseTime({ seconds: count * 86_400 }).then(() => chain.mine({ blocks: 1 })))
          yield* sequence(rollup, [3n, 4n], 7n)
          yield* days(5)
          const { url } = yield* prune(rollup, answer)
          yield* sequence(rollup, [1n, 2n], 10n)
          yield* days(2.5)
          yield* run("init", "--join", at("join.json"), "--l1-key-file", at("l1.key"), "--l1", url)

          const month = yield* run("rewards")
          assert.deepStrictEqual([month.code, month.stdout], [2, ""])
          assert.match(
            month.stderr,
            answer === "an error"
              ? /lacks old logs: it has those from block \d+ on .* --from [\d-]{10}$/m
              : /lacks old logs/
          )
          const recent = yield* run("rewards", "--days", "1")
          assert.match(recent.stdout, /credited nothing from /, recent.stderr)
          assert.match((yield* run("rewards", "--l1-url", l1)).stdout, /credited nothing from /)
          assert.match((yield* run("doctor")).stdout, /✓ the logs on L1: the L1 provider lacks old logs/)
          assert.match((yield* run("doctor", "--l1-url", l1)).stdout, /✓ the logs on L1$/m)

          // A stand-in for an update: the tip's number is written into the contract's storage.
          assert.isUndefined(yield* findUpdate({ deployment, url }, 1, 0n))
          yield* Effect.promise(() =>
            chain.setStorageAt({ address: deployment.stateUpdate, index: 1, value: pad(toHex(2)) })
          )
          assert.match(
            (yield* Effect.flip(findUpdate({ deployment, url }, 1, 0n))).message,
            /^cannot read how block 1 was settled: .* lacks old logs/
          )
        })
    )
  })
}

describe("the first start on a rollup that is a year old", () => {
  live("takes few requests, also from a provider that has all logs", (rollup) =>
    Effect.gen(function*() {
      const { ledger, submit } = yield* startSequencer(rollup.config, counter)
      yield* Effect.forEach([1n, 2n, 3n, 4n], submit)
      yield* rollup.registers(10n)
      yield* Effect.promise(() => rollup.chain.mine({ blocks: 400, interval: 0 }))
      const provider = yield* startPrunedProvider(rollup.l1, "an error", 0)
      // Mining a year would take too long, so the addresses file dates the deployment back.
      const deployment = new Deployment({ ...rollup.deployment, block: -365 * 7_200 })
      const view = yield* Layer.build(
        Layer.provide(layerView({ deployment, url: provider.url }, l1Account(7).account), RemoteLedger.layer(ledger))
      )
      const { checkpoints } = yield* Context.get(view, RollupView).present
      const requests = [...provider.asked.values()].reduce((sum, count) => sum + count, 0)
      assert.deepStrictEqual(checkpoints.map(({ checkpoint }) => checkpoint.number), [2, 4])
      assert.isAtMost(requests, 40)
    }))
})
