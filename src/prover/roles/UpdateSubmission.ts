/**
 * Builds a state update from a plan and offers it to the outbox (ST-1, ST-2), unless the outbox would refuse it.
 */
import { Clock, Effect, Stream } from "effect"
import { BlockNumber, Wei } from "../../domain/Amount.ts"
import { available } from "../../domain/contracts/Audit.ts"
import type { BlockHash } from "../../domain/Hash.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { Activity } from "../../domain/settling/Activity.ts"
import type { Assembly, OpenCheckpoint, SettlingStep } from "../../domain/settling/Settling.ts"
import type { UpdatePlan } from "../../domain/settling/UpdatePlan.ts"
import { earningsOf, type SubmissionTerms, updateCredits } from "../../domain/contracts/UpdateRewards.ts"
import { L1, systemIdOf, type Update } from "../../chains/l1/L1.ts"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { reached } from "../../platform/telemetry/Traces.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { Outbox } from "./Outbox.ts"
import { ProverPool } from "./ProverPool.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"

const zero = Wei.make(0n)

/**
 * @param say receives the activity (ND-5)
 * @param onAssembly hears when the work on an update has ended
 */
export const makeUpdateSubmission = Effect.fnUntraced(function*(
  options: { readonly parameters: ProtocolParameters },
  say: (activity: Activity) => Effect.Effect<void>,
  onAssembly: (assembly: Assembly) => void
) {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const outbox = yield* Outbox
  const proofs = yield* ProofSystem
  const pool = yield* ProverPool
  const rollup = yield* RollupView

  /** Makes the proof for L1. It includes ancestry if END is not the checkpoint's own block. */
  const assemble = Effect.fnUntraced(function*(plan: UpdatePlan) {
    const [first, ...rest] = plan.pieces
    const proof = yield* pool.merge({ parts: [first!, ...rest] })
    const ancestry = plan.endIsCheckpoint
      ? undefined
      : yield* pool.proveAncestry({ end: plan.end, checkpoint: plan.continuedBy.block })
    const update: Update = {
      statement: proof.statement,
      submitter: l1.account,
      system: systemIdOf(l1, proof.system),
      // Verifying costs gas for every block. If a rival settles more than half of them first, the rest does not pay for it.
      tooFew: Math.floor(proof.statement.leaves.length / 2),
      mergers: proofs.mergersOf(proof),
      checkpoints: plan.checkpoints,
      ancestry: ancestry?.via ?? [],
      proof: yield* pool.proveForL1({ proof, ...(ancestry === undefined ? {} : { ancestry }) })
    }
    return update
  })

  /** Waits until L1's tip is another one than the update continues. */
  const overtaken = (plan: UpdatePlan) => Stream.runHead(Stream.filter(rollup.changes, ({ tip }) => tip.hash !== plan.pieces[0]!.statement.from.hash))

  /** All credits that the update would bring if it were included now, for all accounts. */
  const creditsNow = Effect.fnUntraced(
    function*({ mergers, statement: { from, leaves } }: Update, checkpoints: ReadonlyArray<OpenCheckpoint>, terms: SubmissionTerms) {
      const { block, books } = yield* rollup.present
      const { baseFee } = yield* l1.gasMarket
      return updateCredits(options.parameters, {
        submitter: l1.account,
        terms,
        blocks: leaves.map(({ prover, proverFees }, i) => ({ number: BlockNumber.make(from.number + 1 + i), prover, proverFees })),
        mergers,
        settledAt: block.timestamp,
        baseFee,
        checkpoints: checkpoints.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt })),
        unallocated: available(books),
        protocolReserve: books.protocolReserve
      })
    }
  )

  /** Gas and earnings of the last update that cost too much, kept so that it is not built again at every price check. */
  let weighed: { readonly end: BlockHash; readonly paid: boolean; readonly gas: bigint; readonly earned: bigint } | undefined

  return Effect.fnUntraced(function*({ open, plan, terms }: Extract<SettlingStep, { readonly _tag: "Submit" }>, atAnyPrice: boolean) {
    const subject = `the update to block ${plan.end.number}`
    const weigh = (gas: bigint, earned: bigint) => outbox.weigh({ kind: "update", subject, gas, worth: earned }, atAnyPrice)

    // 1. Check the last update's cost again, before building it.
    if (weighed?.end === plan.end.hash && weighed.paid === terms.paid) yield* weigh(weighed.gas, weighed.earned)

    // 2. Build the update.
    yield* say({
      _tag: "Assembling",
      first: BlockNumber.make(plan.pieces[0]!.statement.from.number + 1),
      last: plan.end.number,
      ancestryOf: plan.endIsCheckpoint ? null : plan.continuedBy.number
    })
    // Once a rival has settled these blocks, to go on would take minutes for nothing.
    const since = yield* Clock.currentTimeMillis
    const update = yield* Effect.raceFirst(assemble(plan), Effect.as(overtaken(plan), undefined))
    onAssembly({ since, until: yield* Clock.currentTimeMillis, wasOvertaken: update === undefined })
    if (update === undefined) return
    const { from, leaves, to } = update.statement
    yield* reached("assembled", leaves.map(({ blockHash }) => blockHash), since, { blocks: leaves.length })

    // 3. Compare its gas cost with its earnings.
    const credits = yield* creditsNow(update, open, terms)
    const earned = earningsOf(credits, l1.account)
    const call = { kind: "update", update } as const
    const gas = yield* Effect.tapErrorTag(
      l1.dryRun(call),
      "CallRefused",
      ({ error }) => error.startsWith("ST3_ProofInvalid") ? alarms.raise({ _tag: "ProofRefused", system: proofs.id, subject }) : Effect.void
    )
    yield* alarms.end("ProofRefused")
    weighed = { end: plan.end.hash, paid: terms.paid, gas, earned }
    yield* weigh(weighed.gas, earned)

    // 4. Offer it to the outbox.
    yield* outbox.offer({
      call,
      key: `${from.hash}..${to.hash}`,
      subject,
      block: to.number,
      worth: earned,
      expiresAt: null,
      // The leaf credits of other provers are part of the same update.
      expected: [
        ...leaves.map(({ prover, proverFees }, i) => {
          const block = BlockNumber.make(from.number + 1 + i)
          const leaf = credits.find((credit) => credit.block === block && credit.kind === "leaf")
          return { block, account: prover, kind: "leaf" as const, amount: leaf?.amount ?? zero, proverFees }
        }),
        ...credits.filter(({ kind }) => kind !== "leaf")
      ]
    }, atAnyPrice)
  })
})
