/**
 * `lignum updates explain`: says where the time of a block went, from the ledger to its prover's credit.
 */
import { Effect, Option, Schema } from "effect"
import { Argument, Command } from "effect/cli"
import { BlockNumber } from "../../domain/Amount.ts"
import { stepsOf, type TimedStep } from "../../domain/settling/UpdateSteps.ts"
import { askAny } from "../../chains/ledger/Failover.ts"
import { headerAt, LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { findUpdate } from "../../chains/l1/account/HistoryQueries.ts"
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
    const found = yield* findUpdate(yield* contractsIn(node), number, header.timestamp)
    if (found === undefined) return yield* new BlockUnproven({ block: number, noun: one })
    const { checkpoint, turn, update } = found
    // Only the node that sent the update knows what came before L1, and only while it runs.
    const own = yield* askNode({ ...given, url: Option.none() }).pipe(
      Effect.flatMap(({ updateOf }) => updateOf(block)),
      Effect.map(({ own }) => own),
      Effect.orElseSucceed(() => null)
    )
    const included = 1_000 * Number(update.at.timestamp)
    const steps = stepsOf(1_000 * Number(header.timestamp), [
      { step: "proving the first block of the update", at: own?.firstProofAt ?? null },
      { step: "proving its other blocks", at: own?.lastProofAt ?? null },
      {
        step: "waiting for a checkpoint",
        at: checkpoint === undefined ? null : 1_000 * Number(checkpoint.at.timestamp)
      },
      { step: turn === undefined ? "waiting in the race" : "waiting for a turn", at: own?.signedAt ?? null },
      { step: own === null ? "proving and getting onto L1" : "getting onto L1", at: included },
      { step: "waiting for confirmations", at: own?.confirmedAt ?? null }
    ])
    const total = steps.reduce((sum, { milliseconds }) => sum + milliseconds, 0)
    const [longest] = longestFirst(steps)
    const { from, submitter, to } = update
    yield* print(json, {
      block,
      from: from.number,
      to: to.number,
      transaction: update.at.transaction,
      submitter,
      inTurn: turn !== undefined,
      steps
    }, [
      `${one} ${block} took ${duration(total)}, ${duration(longest!.milliseconds)} of it ${longest!.step}`,
      "",
      ...table(steps.map(({ milliseconds, step }) => [duration(milliseconds), step])),
      "",
      `${submitter} settled ${many} ${from.number + 1} to ${to.number} ${
        turn === undefined ? "in the race" : "in a turn"
      }, by transaction ${update.at.transaction}`
    ])
  })
).pipe(
  Command.withDescription("Say where the time of a block went, until its provers were credited"),
  Command.withExamples([{
    command: "lignum updates explain 120 --config prover.json",
    description: "Explain the update that proved block 120"
  }])
)
