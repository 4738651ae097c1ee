// @module-tag realtime
/**
 * The folders of a rollup's team and of a validator, as `makeRollups.ts` stored them, with their deployed contracts.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createWalletClient, http } from "viem"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { openAllowance } from "../../../src/prover/roles/planner/StoredAllowance.ts"
import * as SqlStore from "../../../src/prover/store/SqlStore.ts"
import { deployRollup, postRollup, startSequencer, startValidator } from "../../../src/rollup/index.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { connectionsTo } from "../../prover/store/connections.ts"
import { execute } from "../../rollup/decisions/safe.ts"
import { until } from "../../support/until.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { impatientNode, runReleased } from "./released.ts"
import { hashesOf, querySqlite } from "./stored.ts"
import { addBuyer, counting, openStage, rehearsing, restoreFolder, restoreRollup, team } from "./storedRollup.ts"

const stored = (name, restore, test) =>
  it.live(name, () =>
    Effect.flatMap(restore, Effect.fnUntraced(test)).pipe(
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis")
    ))

const textAt = (url) => Effect.promise(async () => (await fetch(url)).text())

const checkpointsUpTo = (view, last) =>
  until(
    `L1 has checkpoint ${last}`,
    Effect.map(view.present, ({ beyond }) => beyond.map(({ checkpoint }) => checkpoint.number)),
    {
      holds: (numbers) => numbers.includes(last),
      within: "90 seconds"
    }
  )

const succeeding = (...words) => Effect.promise(async () => {
  const ended = await lignumHere(words)
  expect(ended).toMatchObject({ code: 0 })
  return ended
})

const passAWeek = (chain) => Effect.promise(async () => {
  await chain.increaseTime({ seconds: 7 * 86_400 + 60 })
  await chain.mine({ blocks: 1 })
})

const validating = ({ at, l1, port, source }, key = "validator.key", data = "data") => {
  const listen = { host: "127.0.0.1", port }
  return startValidator({ join: at("join.json"), source, l1, data: at(data), keyFile: at(key), listen })
}

const posting = ({ at }) => postRollup(at("rollup.json"), { host: "127.0.0.1", port: 0 })

/** The Safe's owners sign the hash that `review` shows. */
const govern = Effect.fnUntraced(function*({ at, chain, l1 }, file) {
  const { stderr, stdout } = yield* succeeding("review", at(file), "--join", at("join.json"), "--l1", l1)
  const wallet = createWalletClient({ account: team, transport: http(l1) })
  expect(stdout + stderr).toContain(`safeTxHash ${yield* Effect.promise(() => execute({ chain, wallet }, at(file)))}`)
  yield* succeeding("decide", at(file), "--config", at("rollup.json"))
})

/** The contracts that an earlier release has created, named or installed leave no doubt. */
const expectTrusted = Effect.fnUntraced(function*({ at, l1 }) {
  const flags = ["--l1", l1, "--keys", at("keys"), "--json"]
  const check = ["check", "deployment", at("join.json"), ...flags]
  yield* succeeding(...check, "--as-prover")
  const { checks } = lastLine(yield* Effect.promise(() => lignumHere(check)))
  const trust = checks.filter(({ subject }) => /their creation|the upgrades|the verifiers' code/.test(subject))
  expect(trust.map(({ reason, result, severity }) => result === "ok" && !severity || reason)).toEqual([
    true,
    true,
    true
  ])
  const failed = checks.filter(({ result, subject }) =>
    result === "missing" && !/price ceiling|age bonus/.test(subject)
  )
  expect(failed).toEqual([])
})

describe("format 3", () => {
  const allowances = ["allowance", "allowance-0.9.0", "allowance-0.10.0"]
  const names = [
    "sequencer",
    "validator",
    "terms",
    "governed",
    "cut",
    "led",
    "booked",
    "pending",
    ...allowances,
    "sequencer-0.10.0",
    "recommended"
  ]
  for (const name of names) {
    stored(`the rollup "${name}" passes the check of its deployment`, restoreRollup(3, name, "then"), function*(stage) {
      yield* expectTrusted(stage)
    })
  }

  stored(
    "the team's check of a sequencer without a ceiling fails, until the team takes the named step",
    restoreRollup(3, "sequencer-0.10.0"),
    function*({ at }) {
      const ceilingCheck = Effect.promise(async () => {
        const { checks } = lastLine(await lignumHere(["check", "deployment", "--config", at("rollup.json"), "--json"]))
        return checks.find(({ subject }) => subject === "the price ceiling")
      })
      const { cure, result } = yield* ceilingCheck
      expect(result).toBe("missing")
      const [, ceiling] = /`price.ceiling` "(.+?)"/.exec(cure)
      const file = JSON.parse(readFileSync(at("rollup.json"), "utf8"))
      writeFileSync(at("rollup.json"), JSON.stringify({ ...file, price: { ceiling } }))
      yield* deployRollup(at("rollup.json"))
      expect(yield* ceilingCheck).toBeUndefined()
    }
  )

  stored(
    "the defaults of 0.10.0's `configure` pass the team's check, and `deploy` changes nothing",
    restoreRollup(3, "recommended"),
    function*({ at }) {
      const before = readFileSync(at("join.json"), "utf8")
      yield* succeeding("check", "deployment", "--config", at("rollup.json"))
      yield* deployRollup(at("rollup.json"))
      expect(readFileSync(at("join.json"), "utf8")).toBe(before)
    }
  )

  stored(
    "a sequencer keeps its blocks, files and waiting input, and posts the next checkpoint",
    restoreRollup(3, "sequencer"),
    function*({ at, chain }) {
      const before = yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))
      yield* deployRollup(at("rollup.json"))
      expect(yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))).toBe(before)

      const { ledger, present, view } = yield* startSequencer(at("rollup.json"), counting)
      expect(yield* checkpointsUpTo(view, 6)).toEqual([2, 4, 6])
      expect((yield* present).state).toBe(3n + 4n + 5n + 6n + 7n + 8n)
      expect(yield* textAt(`${ledger}/witness-file?block=1`)).toBe("adds 3")
    }
  )

  stored(
    "a validator serves its batches and witnesses without its node, and then signs on",
    restoreRollup(3, "validator"),
    function*(stage) {
      const { ledger, setHeight } = stage
      yield* validating(stage)
      for (const batch of [1, 2, 3, 4, 5]) {
        expect(yield* textAt(`${ledger}/witness-file?block=${batch}`)).toBe(
          `blocks ${99 + 2 * batch} to ${100 + 2 * batch}`
        )
      }

      setHeight(112)
      const { view } = yield* posting(stage)
      expect(yield* checkpointsUpTo(view, 6)).toEqual([2, 4, 6])
    }
  )

  stored(
    "an approved upgrade is named and installed",
    restoreRollup(3, "validator", "then"),
    function*({ at, chain, l1 }) {
      const read = (name) => JSON.parse(readFileSync(at(name), "utf8"))
      const next = read("join.next.json")
      const decide = Effect.promise(() => lignumHere(["decide", at("approval.json"), "--config", at("rollup.json")]))
      expect(yield* decide).toMatchObject({ code: 0 })
      expect(read("join.json").rollup).not.toEqual(next.rollup)

      yield* passAWeek(chain)
      expect(yield* decide).toMatchObject({ code: 0 })
      expect(read("join.json").rollup).toEqual(next.rollup)
      yield* expectTrusted({ at, l1 })
    }
  )

  stored("a validator keeps its changed terms and compressed witnesses", restoreRollup(3, "terms"), function*(stage) {
    const { ledger, setHeight } = stage
    yield* validating(stage)
    expect(yield* textAt(`${ledger}/witness-file?block=2`)).toBe("blocks 103 to 104")
    expect(yield* textAt(`${ledger}/witness-file?block=5`)).toBe("blocks 113 to 116")

    setHeight(120)
    expect(yield* checkpointsUpTo((yield* posting(stage)).view, 6)).toEqual([2, 4, 6])
    expect(JSON.parse(
      yield* until("batch 6 has a witness", textAt(`${ledger}/witness?block=6`), {
        holds: (text) => text.includes("proverPrice")
      })
    )).toMatchObject({ header: { proverPrice: "200000000000" }, data: { from: 117, to: 120 } })
  })

  stored("a Safe's pending hand-over seats a new validator", restoreRollup(3, "governed", "then"), function*(stage) {
    const early = yield* Effect.promise(() =>
      lignumHere(["propose", "revert", "--config", stage.at("rollup.json"), "--out", stage.at("x.json")])
    )
    expect(early.stderr).toContain("get it with the next upgrade")
    yield* govern(stage, "hand-over.json")
    stage.setHeight(108)
    yield* validating(stage, "next.key", "next")
    expect(yield* checkpointsUpTo((yield* posting(stage)).view, 4)).toEqual([2, 4])
  })

  stored("BLS validators hand over to a new BLS key, and to no other", restoreRollup(3, "validator"), function*(stage) {
    const { at, l1, ledger } = stage
    const config = ["--config", at("rollup.json")]
    const proposing = ["propose", "hand-over", ...config, "--out", at("next.json")]
    const listNewKey = Effect.fnUntraced(function*(keyFile) {
      const { stdout } = yield* succeeding("validator", "create", "--key-file", keyFile, "--url", ledger)
      writeFileSync(at("validator.json"), stdout)
    })
    yield* listNewKey(`${yield* temporaryFolder}/elsewhere.key`)
    const { code, stderr } = yield* Effect.promise(() => lignumHere(proposing))
    expect([code, stderr]).toEqual([2, expect.stringMatching(/sign with BLS12-381[^]*join\.json/)])

    yield* listNewKey(at("next.key"))
    yield* succeeding(...proposing)
    const flags = ["--key-file", at("validator.key"), "--join", at("join.json"), "--l1", l1, "--yes"]
    writeFileSync(at("approved.json"), (yield* succeeding("validator", "approve", at("next.json"), ...flags)).stdout)
    stage.setHeight(112)
    yield* validating(stage, "next.key")
    yield* succeeding("decide", at("approved.json"), ...config)
    expect(yield* checkpointsUpTo((yield* posting(stage)).view, 6)).toEqual([2, 4, 6])
  })

  stored("a new validator of a sequencer gets the scheme from L1", restoreRollup(3, "sequencer"), function*({ at }) {
    const { stdout } = yield* succeeding("validator", "create", "--key-file", at("next.key"))
    expect(JSON.parse(stdout).publicKey).toHaveLength(514)
  })

  stored("a Safe's pending resumption is named and installed", restoreRollup(3, "governed", "then"), function*(stage) {
    const { at, chain, l1 } = stage
    yield* govern(stage, "resume.json")
    yield* passAWeek(chain)
    const { contract } = JSON.parse(readFileSync(at("resume.json"), "utf8")).proposal.decision
    yield* succeeding("decide", at("resume.json"), "--config", at("rollup.json"), "--yes", contract)
    const words = ["watch", "--join", at("join.json"), "--l1", l1, "--once", "--json"]
    const watched = yield* Effect.promise(() => lignumHere(words))
    expect(lastLine(watched).rollup.settling).toMatchObject({ settledBlock: 2 })
    yield* expectTrusted(stage)
  })

  stored(
    "a validator stands by its signed cut, although a further block has closed that batch",
    restoreRollup(3, "cut"),
    function*(stage) {
      const { ledger, setHeight } = stage
      setHeight(106)
      yield* validating(stage)
      const { view } = yield* posting(stage)
      expect(yield* checkpointsUpTo(view, 3)).toEqual([2, 3])

      setHeight(108)
      expect(yield* checkpointsUpTo(view, 4)).toEqual([2, 3, 4])
      const witness = textAt(`${ledger}/witness-file?block=3`)
      yield* until("the cut has its witness", witness, { holds: (text) => text === "blocks 105 to 105" })
    }
  )

  stored(
    "a rollup with led runs installs its pending successor, and keeps its prover",
    restoreRollup(3, "led", "then"),
    function*(stage) {
      const { at, chain, l1, setHeight } = stage
      const read = (name) => JSON.parse(readFileSync(at(name), "utf8"))
      const next = read("join.next.json")
      expect(read("join.json").rollup).not.toEqual(next.rollup)
      setHeight(108)
      yield* Effect.scoped(Effect.gen(function*() {
        yield* validating(stage)
        expect(yield* checkpointsUpTo((yield* posting(stage)).view, 4)).toEqual([2, 4])
      }))

      yield* passAWeek(chain)
      yield* succeeding("decide", at("upgrade.json"), "--config", at("rollup.json"))
      expect(read("join.json").rollup).toEqual(next.rollup)
      const watched = yield* Effect.promise(() =>
        lignumHere(["watch", "--join", at("join.json"), "--l1", l1, "--once", "--json"])
      )
      expect(lastLine(watched).rollup).toMatchObject({ registeredProvers: 1 })
      yield* expectTrusted(stage)
    }
  )

  stored(
    "a buyer resumes its order, and settles its booked run under the gas schedule",
    restoreRollup(3, "booked", "then"),
    function*(stage) {
      const { at, chain, folder, ledger, setHeight } = stage
      const open = querySqlite(at("prover/node.db"), "SELECT body FROM purchases WHERE outcome IS NULL")
      expect(open).toHaveLength(1)
      const order = JSON.parse(open[0].body)
      // A node forgets a purchase after 30 days, so this one must not age with the stored files.
      querySqlite(at("prover/node.db"), `UPDATE purchases SET at = ${Date.now()}`)
      const orders = addBuyer(stage)
      setHeight(164, { KZG: "5" })
      yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
      yield* validating(stage)
      const { view } = yield* posting(stage)
      const [{ lastBlock, leader }] = (yield* view.present).bookings
      expect(lastBlock).toBe(32)

      yield* runReleased(packageRoot, folder, ["node", "--config", "node.json", "--proving-workers", "8"])
      const { updates } = yield* until("the run is settled", view.present, {
        holds: ({ tip }) => tip.number === 32,
        within: "5 minutes"
      })
      expect(updates.at(-1).event.submitter).toBe(leader)
      expect(orders().filter((line) => line.endsWith(order))).toEqual([`resumed ${order}`])
      expect(orders()).toHaveLength(32)
      const gasOf = (batch) =>
        Effect.map(textAt(`${ledger}/witness?block=${batch}`), (text) => JSON.parse(text).header.proverGasUsed)
      expect(yield* Effect.forEach([2, 4, 32], gasOf)).toEqual(["200", "600", "600"])
    }
  )

  stored(
    "`review --keys` knows the mock of a pending upgrade, whose guard has changed since",
    restoreRollup(3, "proposed", "then"),
    function*({ at, l1 }) {
      const words = ["review", at("proposal.json"), "--join", at("join.json"), "--l1", l1, "--keys", at("keys")]
      const { stderr, stdout } = yield* succeeding(...words)
      expect((stdout + stderr).replaceAll(/\s+/g, " ")).toContain("it is the verifier of your comet-stand-in keys")

      const source = at("keys/StandInVerifier.sol")
      writeFileSync(source, readFileSync(source, "utf8").replace("work, submitter))", "submitter, work))"))
      expect((yield* Effect.promise(() => lignumHere(words))).stderr).toContain(
        "was not created from any of your folders"
      )
    }
  )

  stored("a prover of `init` settles after the pending upgrade", restoreRollup(3, "pending", "then"), function*(stage) {
    const { at, chain, folder, setHeight } = stage
    const read = (name) => JSON.parse(readFileSync(at(name), "utf8"))
    const next = read("join.next.json")
    expect(read("prover.json").work).toEqual({ unblockAtLoss: true })
    expect(read("join.json").rollup).not.toEqual(next.rollup)
    yield* passAWeek(chain)
    yield* succeeding("decide", at("proposal.json"), "--config", at("rollup.json"))
    expect(read("join.json").rollup).toEqual(next.rollup)

    setHeight(108)
    yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
    yield* validating(stage)
    const { view } = yield* posting(stage)
    yield* runReleased(packageRoot, folder, impatientNode)
    yield* until("batch 4 is settled", view.present, { holds: ({ tip }) => tip.number === 4, within: "5 minutes" })
  })

  for (const name of allowances) {
    stored(
      `a prover of "${name}" keeps its drawn losses, and settles on`,
      restoreRollup(3, name, "then"),
      function*(stage) {
        const { at, chain, folder, setHeight } = stage
        // At time 0, nothing has refilled.
        const { charges, read } = yield* openAllowance(() => 0).pipe(
          Effect.provide([
            Layer.provideMerge(SqlStore.layer, connectionsTo(at("prover/node.db"))),
            Layer.mock(Alarms, {})
          ])
        )
        const loss = 167_000n * 10n ** 9n
        expect(charges).toMatchObject([{ number: 1, proof: loss }, { number: 2, proof: loss }])
        expect(read(10n ** 17n).left).toBe(10n ** 17n - 2n * loss)

        setHeight(112)
        yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
        yield* validating(stage)
        const { view } = yield* posting(stage)
        yield* runReleased(packageRoot, folder, impatientNode)
        yield* until("batch 6 is settled", view.present, { holds: ({ tip }) => tip.number === 6, within: "5 minutes" })
      }
    )
  }

  stored("a rehearsal settles by the team's edited files, and keeps its first run", openStage(), function*(stage) {
    const { at } = stage
    restoreFolder(3, "rehearsal", { ...stage, folder: at("rehearsal") })
    const before = hashesOf(at("rehearsal"))
    const ended = yield* rehearsing(stage, (words) => succeeding(...words))
    expect(lastLine(ended).rollup.settling.settledBlock).toBeGreaterThan(0)
    expect(JSON.parse(readFileSync(at("rehearsal/run-2/rollup.json"), "utf8"))).toMatchObject({ checkpointInterval: 3 })
    expect(hashesOf(at("rehearsal"))).toMatchObject(before)
  })
})
