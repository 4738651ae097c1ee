// @module-tag realtime
/** Provers vote on a stored rollup of an earlier release, and the team does what the alarm says. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { walletActions } from "viem"
import { feeSignalAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { deployRollup, postRollup, startSequencer, startValidator } from "../../../src/rollup/index.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { counting, restoreRollup } from "../../e2e/promises/storedRollup.ts"
import { until } from "../../support/until.ts"

const floor = 20n * 10n ** 9n
const within = "2 minutes"
const jsonIn = (path) => JSON.parse(readFileSync(path, "utf8"))

/** The code of a contract that answers each call with two words of this value. */
const answering = (byte) => `0x60${byte}8060005260205260406000f3`

/** Two accounts flag in six epochs. Meanwhile, stand-ins tell the real signal that they have bonds and reputation. */
const vote = async ({ at, chain }) => {
  const signal = { address: jsonIn(at("join.json")).feeSignal, abi: feeSignalAbi }
  const wallet = chain.extend(walletActions)
  const replaced = []
  for (const [functionName, answer] of [["provers", "01"], ["reputation", "ff"]]) {
    const address = await chain.readContract({ ...signal, functionName })
    replaced.push({ address, bytecode: await chain.getCode({ address }) })
    await chain.setCode({ address, bytecode: answering(answer) })
  }
  for (let epoch = 0; epoch < 6; epoch++) {
    await chain.setNextBlockTimestamp({ timestamp: ((await chain.getBlock()).timestamp / 900n + 1n) * 900n })
    for (const account of (await wallet.getAddresses()).slice(-2)) {
      await wallet.writeContractSync({
        ...signal,
        functionName: "flag",
        account,
        chain: null,
        gas: 200_000n,
        pollingInterval: 50
      })
    }
  }
  for (const contract of replaced) await chain.setCode(contract)
  await chain.mine({ blocks: 70 })
  await chain.setIntervalMining({ interval: 1 })
  return Number((await chain.getBlock()).timestamp)
}

const alarmOf = ({ at, l1 }) =>
  Effect.promise(async () => {
    const { alarms } = lastLine(await lignumHere(["watch", "--join", at("join.json"), "--l1", l1, "--once", "--json"]))
    return alarms.find(({ code }) => code.startsWith("Price"))
  })

const priceOf = ({ ledger }, block) => {
  const asking = Effect.promise(() =>
    fetch(`${ledger}/witness?block=${block}`).then((answer) => answer.json()).catch(() => ({}))
  )
  return Effect.map(
    until(`block ${block}`, asking, { holds: ({ header }) => header !== undefined, within }),
    ({ header }) => {
      expect(Number(header.signalMultiplier)).toBeGreaterThan(1_000_000)
      return BigInt(header.proverPrice)
    }
  )
}

const test = (name, rollup, time, body) =>
  it.live(name, () =>
    Effect.gen(function*() {
      const stage = yield* restoreRollup(3, rollup, time)
      yield* body(stage, yield* Effect.promise(() => vote(stage)))
    }).pipe(Effect.provide([NodeServices.layer, Logger.layer([])])))

test("the printed command brings an existing L2's price back to the floor", "validator", "then", function*(stage, now) {
  const { at, l1, port, setHeight, source } = stage
  const growTo = (batch) => setHeight(102 + 2 * batch, undefined, { after: 110, seconds: now - 660 })
  const listen = { host: "127.0.0.1", port }
  growTo(8)
  yield* startValidator({ join: at("join.json"), source, l1, listen, data: at("data"), keyFile: at("validator.key") })
  yield* postRollup(at("rollup.json"), { ...listen, port: 0 })
  expect(yield* priceOf(stage, 8)).toBeGreaterThan(floor)

  const { cure } = yield* until("the cost", alarmOf(stage), {
    holds: ({ message }) => /adds about .* a day/.test(message),
    within
  })
  const words = /`lignum (.+?)`/.exec(cure)[1].match(/'.+?'|\S+/g).map((word) => word.replaceAll("'", ""))
  expect(yield* Effect.promise(() => lignumHere([...words, "--config", at("rollup.json")]))).toMatchObject({ code: 0 })
  const show = Effect.promise(() => lignumHere(["terms", "show", "--json", "--config", at("rollup.json")]))
  yield* until("the validator's consent", show, { holds: (shown) => lastLine(shown).agreeing === 1, within })
  const [{ fromBatch }] = jsonIn(at("terms.json")).changes
  growTo(fromBatch + 2)
  expect(yield* priceOf(stage, fromBatch)).toBe(floor)
  yield* until("the end of the cost", alarmOf(stage), {
    holds: ({ message }) => message.includes("costs nothing"),
    within
  })
})

test("the printed steps do so for a rollup with its own sequencer", "sequencer", "now", function*(stage) {
  const config = stage.at("rollup.json")
  const sequence = (block) =>
    Effect.scoped(Effect.gen(function*() {
      const { submit, view } = yield* startSequencer(config, counting)
      yield* view.present
      // Only the first block after a checkpoint takes a new multiplier.
      yield* Effect.forEach([1n, 1n, 1n, 1n], (input) => submit(input))
      return yield* priceOf(stage, block)
    }))
  expect(yield* sequence(10)).toBeGreaterThan(floor)
  const [, ceiling] = /set `price.ceiling` to "(.+?)"/.exec((yield* alarmOf(stage)).cure)
  writeFileSync(config, JSON.stringify({ ...jsonIn(config), price: { ceiling } }))
  yield* deployRollup(config)
  expect(yield* sequence(14)).toBe(floor)
  expect((yield* alarmOf(stage)).message).toContain("costs nothing")
})
