/**
 * Scenarios that are one fault of a plan, which begins while the node has work in flight. The node reacts in time. When
 * the fault ends, it settles all blocks and comes to rest without a command.
 */
import { Effect, Record } from "effect"
import type { ConditionCode } from "../../../../src/domain/Condition.ts"
import { injectFaults } from "../Faults.ts"
import { endOf, type Fault, type LedgerFault, type ProverFault } from "../Plan.ts"
import { expectRestAlone } from "../Recovery.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"

interface Story {
  readonly faults: readonly [Fault, ...ReadonlyArray<Fault>]
  /** The alarm that must be on before the fault ends. Without one, the node must settle all blocks by then. */
  readonly alarm?: ConditionCode
  readonly twoHosts?: boolean
}

/** At this second, the first block is proven, and the second one is being proven. */
const at = 70

const lastingFor = (minutes: number) => ({ at, lasts: 60 * minutes, provers: [0] })

const wrongProver = (how: ProverFault, alarm: ConditionCode): Story => ({
  faults: [{ _tag: "ProverWrong", ...lastingFor(8), how, resident: true }],
  alarm
})

const wrongLedger = (how: LedgerFault, alarm: ConditionCode): Story => ({
  faults: [{ _tag: "LedgerWrong", ...lastingFor(8), how }],
  alarm
})

const clockJump = (by: number): Story => ({ faults: [{ _tag: "ClockJump", ...lastingFor(4), by }], alarm: "ClockOff" })

const hostDown = (host: number, at: number, lasts: number): Fault => ({
  _tag: "HostDown",
  at,
  lasts,
  provers: [0],
  host
})

export const stories = {
  wrongBuild: wrongProver("wrongBuild", "ProofRefused"),
  wrongProofs: wrongProver("wrongProofs", "ProverFailing"),
  wrongVerifier: wrongProver("wrongVerifier", "ProverFailing"),
  refusedWitnesses: wrongProver("refusesWitnesses", "JobQuarantined"),
  poisonedProver: wrongProver("crashes", "ProverFailing"),
  wrongWitness: wrongLedger("invalidData", "JobQuarantined"),
  crashingWitness: wrongLedger("crashingData", "ProverFailing"),
  wrongParent: wrongLedger("wrongParent", "LedgerUnavailable"),
  newKeys: { faults: [{ _tag: "KeyUpgrade", at, lasts: 60 }], alarm: "ProofsNotTaken" },
  fullDisk: { faults: [{ _tag: "DiskFull", ...lastingFor(8) }], alarm: "DatabaseUnavailable" },
  clockAhead: clockJump(2 * 86_400),
  clockBehind: clockJump(-2 * 86_400),
  // The prover pool restarts only the verifier of its own host. The other host must find out by itself.
  staleHost: {
    faults: [{ _tag: "ProverWrong", ...lastingFor(8), how: "wrongBuild", resident: true }],
    alarm: "ProofRefused",
    twoHosts: true
  },
  parkedUpdate: { faults: [{ _tag: "ParkedUpdate", at, lasts: 10 * 60 }] },
  // The last block may miss an update, and then waits out the patience of two minutes.
  twoHosts: { faults: [hostDown(0, at, 60), hostDown(1, 150, 6 * 60)], twoHosts: true }
} satisfies Readonly<Record<string, Story>>

const blocks = 8

const react = Effect.fnUntraced(function*(stage: Stage, { alarm, faults }: Story) {
  const end = Math.max(...faults.map(endOf))
  const isSettled = Effect.map(stage.chain.head, ({ state }) => state.tip.number >= blocks)
  yield* alarm === undefined
    ? stage.within(end - stage.now, `it settles block ${blocks}`, isSettled)
    : stage.within(end - stage.now, `it raises ${alarm}`, () => stage.alarm(alarm) !== undefined)
  yield* wait(Math.max(end + 2 - stage.now, 0))
  stage.run.journal.write("SCENARIO", "the fault is over")
})

const play = (story: Story): Scenario =>
  Effect.fnUntraced(function*(stage) {
    yield* injectFaults(stage.run, stage.nodes)
    yield* Effect.all([stage.makeBlocks(blocks), react(stage, story)], { concurrency: "unbounded" })
    yield* expectRestAlone(stage.run, stage.node)
  })

export const faultScenarios = Record.map(stories, play)
