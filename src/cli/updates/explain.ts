/**
 * `lignum updates explain`: says where the time of a block went, from the ledger to its prover's credit.
 */
import { Effect, Option, Schema } from "effect"
import { Argument, Command } from "effect/cli"
import { BlockNumber } from "../../domain/Amount.ts"
import {
  rightOf,
  type Settlement,
  settlingMilestones,
  type SettlingRight,
  stepsOf,
  type TimedStep
} from "../../domain/settling/UpdateSteps.ts"
import { askAny } from "../../chains/ledger/Failover.ts"
import { headerAt, LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { findUpdate } from "../../chains/l1/account/HistoryQueries.ts"
import { findLead } from "../../chains/l1/account/PastLead.ts"
import type { Lead } from "../../domain/contracts/Lead.ts"
import { configuration, readConfiguration } from "../support/configuration.ts"
import { json, print, table } from "../support/output.ts"
import { contractsIn } from "../support/proverAccount.ts"
import { askNode } from "../support/runningNode.ts"
import { hasSource } from "../../prover/node/hasSource.ts"
import { unitOf } from "../../domain/BatchWords.ts"

/** L1 shows no update that proved the block. */
class BlockUnproven extends Schema.TaggedError<BlockUnproven>()("BlockUnproven", {
  block: Schema.Int,
  noun: Schema.String
}) {
  override get message() {
    return `no update on L1 has proven ${this.noun} ${this.block} yet: ` +
      "`lignum status` says what the node waits for"
  }
}

/** Formats milliseconds as whole seconds, or as minutes with one decimal from two minutes on. */
const duration = (milliseconds: number): string =>
  milliseconds < 120_000 ? `${(milliseconds / 1_000).toFixed(0)} s` : `${(milliseconds / 60_000).toFixed(1)} min`

/** Returns a copy of the steps, sorted by descending duration. */
const longestFirst = (steps: ReadonlyArray<TimedStep>) => steps.toSorted((a, b) => b.milliseconds - a.milliseconds)

const rights: Readonly<Record<SettlingRight, string>> = {
  leader: " as the run's leader",
  deputy: " as the run's deputy",
  race: " in the race",
  turn: " in a turn",
  unknown: ""
}

/** Formats an L1 time in seconds. */
const timeText = (seconds: bigint): string => new Date(1_000 * Number(seconds)).toISOString().replace(".000", "")

/** Returns the lines that name a run's leader and deputy, each with the end of its time. */
const leadLines = ({ lead, submitter }: Settlement, noun: string): ReadonlyArray<string> => {
  if (lead === undefined) return []
  if (lead === "unknown") return ["L1's logs do not show who led the run"]
  const { deputy, endsAt, lastBlock, leader } = lead
  return [
    `${leader} led the run up to ${noun} ${lastBlock}, alone until ${timeText(deputy?.from ?? endsAt)}` +
    (submitter === leader ? "" : ", and did not send this update"),
    ...deputy === undefined
      ? []
      : [`${deputy.prover} was its deputy, and the run was open to all from ${timeText(endsAt)}`]
  ]
}

/** Converts a lead to JSON, with times in milliseconds since 1970. */
const leadJson = ({ deputy, endsAt, leader }: Lead) => ({
  leader,
  deputy: deputy?.prover ?? null,
  endsAt: 1_000 * Number(deputy?.from ?? endsAt),
  opensAt: 1_000 * Number(endsAt)
})

export const updatesExplain = Command.make(
  "explain",
  {
    block: Argument.Int("block").pipe(
      Argument.withSchema(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
      Argument.withDescription("Number of a settled block, or of a batch for an existing L2")
    ),
    ...configuration,
    json
  },
  Effect.fn(function*({ block: number, json, ...given }) {
    const node = yield* readConfiguration(given)
    const block = BlockNumber.make(number)
    const { many, one } = unitOf(yield* hasSource(node))
    const header = yield* Effect.flatMap(LedgerSource, (ledger) => askAny(ledger, (server) => headerAt(server, block)))
      .pipe(
        Effect.provide(RemoteLedger.layer(node.ledger.url))
      )
    const contracts = yield* contractsIn(node)
    const found = yield* findUpdate(contracts, number, header.timestamp)
    if (found === undefined) return yield* new BlockUnproven({ block: number, noun: one })
    const { checkpoint, turn, update } = found
    // Only the node that sent the update knows what came before L1, and only while it runs.
    const own = yield* askNode({ ...given, url: Option.none() }).pipe(
      Effect.flatMap(({ updateOf }) => updateOf(block)),
      Effect.map(({ own }) => own),
      Effect.orElseSucceed(() => null)
    )
    const { from, submitter, to } = update
    const lead = yield* findLead(contracts, node.rollup.parameters, update)
    const includedAt = 1_000 * Number(update.at.timestamp)
    const settlement = { includedAt, isInTurn: turn !== undefined, lead, signedAt: own?.signedAt ?? null, submitter }
    const registeredAt = checkpoint === undefined ? null : 1_000 * Number(checkpoint.at.timestamp)
    // A block is older than its checkpoint, even if the ledger's clock is ahead of L1's.
    const steps = stepsOf(Math.min(1_000 * Number(header.timestamp), registeredAt ?? Infinity), [
      { step: "proving the first block of the update", at: own?.firstProofAt ?? null },
      { step: "proving its other blocks", at: own?.lastProofAt ?? null },
      { step: "waiting for a checkpoint", at: registeredAt },
      ...settlingMilestones(settlement),
      { step: "waiting for confirmations", at: own?.confirmedAt ?? null }
    ])
    const total = steps.reduce((sum, { milliseconds }) => sum + milliseconds, 0)
    const [longest] = longestFirst(steps)
    yield* print(json, {
      block,
      from: from.number,
      to: to.number,
      transaction: update.at.transaction,
      submitter,
      inTurn: turn !== undefined,
      settledAs: rightOf(settlement),
      lead: typeof lead === "object" ? leadJson(lead) : null,
      steps
    }, [
      `${one} ${block} took ${duration(total)}, ${duration(longest!.milliseconds)} of it ${longest!.step}`,
      "",
      ...table(steps.map(({ milliseconds, step }) => [duration(milliseconds), step])),
      "",
      ...leadLines(settlement, one),
      `${submitter} settled ${many} ${from.number + 1} to ${to.number}${rights[rightOf(settlement)]}, ` +
      `by transaction ${update.at.transaction}`
    ])
  })
).pipe(
  Command.withDescription("Say where the time of a block went, until its provers were credited"),
  Command.withExamples([{
    command: "lignum updates explain 120 --config prover.json",
    description: "Explain the update that proved block 120"
  }])
)
