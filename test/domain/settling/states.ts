/** Builds the facts, the policy and the memory for the tests of `decideSettling`. */
import { Option } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { defaultParameters as defaults } from "../../../src/domain/contracts/ProtocolParameters.ts"
import {
  decideSettling,
  type RollupFacts,
  type SettlingFacts,
  type SettlingMemory,
  type SettlingPolicy,
  type SettlingStep
} from "../../../src/domain/settling/Settling.ts"
import type { Turn } from "../../../src/domain/settling/Turn.ts"
import { checkpoint, prover, range, ref } from "../builders.ts"

export const me = prover(1)
export const other = prover(2)
export const hour = 3_600
export const deadline = defaults.proofDeadline
export const number = BlockNumber.make

export const policy: SettlingPolicy = {
  me,
  parameters: defaults,
  blocksPerUpdate: 3,
  maxBlocks: 8,
  patience: 300_000,
  headStart: 0,
  races: true,
  revertsUnproven: true
}

export const race: Turn = {
  inFallback: false,
  index: 0,
  holder: Option.none(),
  endsAt: Option.some(BigInt(defaults.idleFallback))
}
export const turnOf = (holder: typeof me | undefined): Turn => ({
  inFallback: true,
  index: 0,
  holder: Option.fromUndefinedOr(holder),
  endsAt: Option.some(BigInt(defaults.idleFallback + defaults.turnLength))
})

/** A rollup whose tip is genesis and whose checkpoints were registered at time 0. */
export const rollup = (change: Partial<RollupFacts> = {}): RollupFacts => ({
  timestamp: 60n,
  tip: ref(0),
  open: [2, 4].map((each) => ({ checkpoint: checkpoint(each), registeredAt: 0n })),
  settled: checkpoint(0),
  provers: new Set([me]),
  turn: race,
  verifierOn: true,
  updatedAt: 0n,
  revertDueAt: null,
  ...change
})

/** Proofs of so many blocks from the tip on. */
export const proven = (blocks: number) => Array.from({ length: blocks }, (_, i) => range(i, i + 1))

/** Four blocks could be settled since time 0. */
export const settlableAtZero = { marks: [{ to: 4, at: 0 }], tip: 0, start: { to: 0, at: 0 }, since: 0 }

export interface Case {
  readonly now?: number
  readonly rollup?: Partial<RollupFacts>
  readonly proven?: number
  readonly facts?: Partial<SettlingFacts>
  readonly policy?: Partial<SettlingPolicy>
  readonly memory?: SettlingMemory
}

export const fresh: SettlingMemory = { provenAtStart: undefined }
export const decide = (given: Case) => {
  const facts: SettlingFacts = {
    now: given.now ?? 0,
    rollup: rollup(given.rollup),
    heaviest: proven(given.proven ?? 4),
    ...given.facts
  }
  return decideSettling(given.memory ?? fresh, facts, { ...policy, ...given.policy })
}

/** One word for a step, with the reason where it waits and the last block where it submits. */
export const word = (step: SettlingStep): string =>
  step._tag === "Wait" ? step.because._tag : step._tag === "Submit" ? `Submit to ${step.plan.end.number}` : step._tag

/** Decides again and again, at so many seconds each. */
export const history = (seconds: ReadonlyArray<number>, given: (second: number) => Case): ReadonlyArray<string> => {
  let memory = given(0).memory ?? fresh
  return seconds.map((second) => {
    const decision = decide({ ...given(second), now: second * 1_000, memory })
    memory = decision.memory
    return word(decision.step)
  })
}

export const late = { timestamp: BigInt(deadline + 1) }
