/**
 * Builds a state update from a plan and offers it to the outbox (ST-1, ST-2), unless the outbox would refuse it. An update that is too large
 * for L1, or for the operator's limits, is made smaller before anything is signed.
 */
import { Clock, Effect, Stream } from "effect"
import { BlockNumber, Wei } from "../../../domain/Amount.ts"
import { available } from "../../../domain/contracts/Audit.ts"
import { guessedGasOf } from "../../../domain/fees/CallGas.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import type { Activity } from "../../../domain/settling/Activity.ts"
import type { Assembly, OpenCheckpoint, SettlingStep } from "../../../domain/settling/Settling.ts"
import { explainHold } from "../../../domain/outbox/Activity.ts"
import { gasCap, maxCallBytes } from "../../../domain/outbox/TransactionSize.ts"
import { blocksAllowed, cutPlan, halve, type SizeLimit } from "../../../domain/settling/SmallerUpdate.ts"
import type { UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import { earningsOf, type SubmissionTerms, updateCredits } from "../../../domain/contracts/UpdateRewards.ts"
import { tooFewOf } from "../../../domain/settling/Overlap.ts"
import { type Call, type CallRefused, L1, outOfGas, revertedWithoutReason, systemIdOf, type Update } from "../../../chains/l1/L1.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import { reached } from "../../../platform/telemetry/Traces.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { assignmentOf } from "../../../chains/l1/RollupState.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { type Choice, type Occasion, UpdateChoice } from "./UpdateChoice.ts"

const zero = Wei.make(0n)

type Submit = Extract<SettlingStep, { readonly _tag: "Submit" }>

/** The proofs from which a proof for L1 was made. */
type Parts = Parameters<ProverPool["Service"]["refused"]>[0]

const isProofInvalid = ({ error }: CallRefused): boolean => error.startsWith("ST3_ProofInvalid")

/** Whether a refusal can mean that the gas ran out. A verifier without gas reverts, or reports an invalid proof. */
const mayLackGas = (refusal: CallRefused): boolean => refusal.error === outOfGas || refusal.error === revertedWithoutReason || isProofInvalid(refusal)

/**
 * @param say receives the activity (ND-5)
 * @param onAssembly hears when the work on an update has ended
 * @param mayGo is asked when the outbox would take the update. If it says no, the attempt ends.
 */
export const makeUpdateSubmission = Effect.fnUntraced(function*(
  options: { readonly parameters: ProtocolParameters; readonly blocksPerUpdate: number },
  say: (activity: Activity) => Effect.Effect<void>,
  onAssembly: (assembly: Assembly) => void,
  mayGo: Effect.Effect<boolean>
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
      tooFew: tooFewOf(options.parameters, proof.statement.leaves.length),
      mergers: proofs.mergersOf(proof),
      checkpoints: plan.checkpoints,
      ancestry: ancestry?.via ?? [],
      proof: yield* pool.proveForL1({ proof, ...(ancestry === undefined ? {} : { ancestry }) })
    }
    return { update, parts: { pieces: plan.pieces, proof, ...(ancestry === undefined ? {} : { ancestry }) } }
  })

  /** Waits until L1's tip is another one than the update continues. */
  const overtaken = (plan: UpdatePlan) => Stream.runHead(Stream.filter(rollup.changes, ({ tip }) => tip.hash !== plan.pieces[0]!.statement.from.hash))

  /** All credits that the update would bring if it were included now, for all accounts. */
  const creditsNow = Effect.fnUntraced(
    function*({ mergers, statement: { from, leaves } }: Update, checkpoints: ReadonlyArray<OpenCheckpoint>, terms: SubmissionTerms) {
      const seen = yield* rollup.present
      const { block, books } = seen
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
        protocolReserve: books.protocolReserve,
        settlementFund: books.settlementFund,
        updatedAt: seen.updatedAt,
        assignment: assignmentOf(seen, options.parameters)
      })
    }
  )

  const { blocksPerUpdate } = options
  const choice = new UpdateChoice(outbox, { blocksPerUpdate, maxHeaders: proofs.maxHeaders }, guessedGasOf(proofs.id))

  const occasionOf = ({ open, terms }: Submit, atAnyPrice: boolean): Effect.Effect<Occasion> =>
    Effect.map(rollup.present, ({ block }) => ({
      paid: terms.paid,
      atAnyPrice,
      block: block.hash,
      worthOf: (update) => Effect.map(creditsNow(update, open, terms), (credits) => earningsOf(credits, l1.account))
    }))

  let sizeLimit: SizeLimit | undefined
  /** Lets the next attempt take half of a plan. Returns false if there is no smaller update. */
  const shrink = Effect.fnUntraced(function*(plan: UpdatePlan, because: string) {
    const smaller = halve(plan, yield* Clock.currentTimeMillis, proofs.maxHeaders)
    if (smaller === undefined) return false
    sizeLimit = smaller
    yield* Effect.logInfo(`the update to block ${plan.end.number} is made smaller: ${because}`)
    return true
  })

  /** L1's estimate of an update's gas. Undefined if a smaller update comes in its place. */
  const measure = Effect.fnUntraced(function*(plan: UpdatePlan, call: Call, bytes: number, subject: string, parts: Parts) {
    // No estimate is needed: the outbox refuses it for its bytes, and a provider may not even take the request.
    if (bytes > maxCallBytes) return (yield* shrink(plan, `it has ${bytes} bytes, and L1 takes ${maxCallBytes}`)) ? undefined : 0n
    const gas = yield* Effect.catchTag(
      l1.dryRun(call),
      "CallRefused",
      Effect.fnUntraced(function*(refusal) {
        if (mayLackGas(refusal) && (yield* shrink(plan, refusal.message))) return undefined
        if (isProofInvalid(refusal)) yield* alarms.raise({ _tag: "ProofRefused", system: proofs.id, subject })
        if (isProofInvalid(refusal)) yield* pool.refused(parts)
        return yield* refusal
      })
    )
    if (gas === undefined) return undefined
    yield* alarms.end("ProofRefused")
    // The smallest update is sent even above the cap, because the chain may have none.
    return gas > gasCap && (yield* shrink(plan, `it needs ${gas} gas, and L1 allows ${gasCap}`)) ? undefined : gas
  })

  const submit = Effect.fnUntraced(function*({ open, plan: largest, terms }: Submit, { mustPay, plan }: Choice, occasion: Occasion) {
    const { atAnyPrice } = occasion
    const subject = `the update to block ${plan.end.number}`

    // 1. Check the last update's cost again, before building it.
    const known = yield* choice.recall(plan, occasion)
    if (known !== undefined) yield* outbox.weigh({ ...known.weight, subject, mustPay }, atAnyPrice)
    if (known !== undefined && !(yield* mayGo)) return

    // 2. Build the update.
    yield* say({
      _tag: "Assembling",
      first: BlockNumber.make(plan.pieces[0]!.statement.from.number + 1),
      last: plan.end.number,
      ancestryOf: plan.endIsCheckpoint ? null : plan.continuedBy.number
    })
    // Once a rival has settled these blocks, to go on would take minutes for nothing.
    const since = yield* Clock.currentTimeMillis
    const assembled = yield* Effect.raceFirst(assemble(plan), Effect.as(overtaken(plan), undefined))
    onAssembly({ since, until: yield* Clock.currentTimeMillis, wasOvertaken: assembled === undefined })
    if (assembled === undefined) return
    const { parts, update } = assembled
    const { from, leaves, to } = update.statement
    yield* reached("assembled", leaves.map(({ blockHash }) => blockHash), since, { blocks: leaves.length })

    // 3. Compare its size with L1's limits, and its gas cost with its earnings.
    const call = { kind: "update", update } as const
    const bytes = l1.sizeOf(call)
    const credits = yield* creditsNow(update, open, terms)
    const earned = earningsOf(credits, l1.account)
    const gas = yield* measure(plan, call, bytes, subject, parts)
    if (gas === undefined) return
    const weight = { kind: "update", gas, bytes, worth: earned } as const
    choice.remember({ plan, weight, update, paid: terms.paid, valuedAt: occasion.block })
    // If its real cost makes another update the better one, the next attempt builds that.
    if ((yield* choice.choose(largest, occasion)).plan.end.hash !== plan.end.hash) return
    yield* outbox.weigh({ ...weight, subject, mustPay }, atAnyPrice)
    if (!(yield* mayGo)) return

    // 4. Offer it to the outbox.
    yield* outbox.offer({
      call,
      gas,
      key: `${from.hash}..${to.hash}`,
      subject,
      block: to.number,
      worth: earned,
      mustPay,
      expiresAt: null,
      // The leaf credits of other provers are part of the same update.
      expected: [
        ...leaves.map(({ prover, proverFees }, i) => {
          const block = BlockNumber.make(from.number + 1 + i)
          const leaf = credits.find((credit) => credit.block === block && credit.kind === "leaf")
          return { block, account: prover, kind: "leaf" as const, amount: leaf?.amount ?? zero, proverFees }
        }),
        ...credits.filter(({ kind }) => kind !== "leaf"),
        // The audit needs the mergers even if the pots are empty now: the fund may fill them before L1 includes this.
        ...credits.some(({ kind }) => kind === "merge")
          ? []
          : update.mergers.map((account) => ({ block: to.number, account, kind: "merge" as const, amount: zero }))
      ]
    }, atAnyPrice)
  })

  return Effect.fnUntraced(function*(step: Submit, atAnyPrice: boolean) {
    const plan = cutPlan(step.plan, blocksAllowed(sizeLimit, yield* Clock.currentTimeMillis), proofs.maxHeaders)
    const occasion = yield* occasionOf(step, atAnyPrice)
    const chosen = yield* choice.choose(plan, occasion)
    yield* Effect.tapErrorTag(
      submit({ ...step, plan }, chosen, occasion),
      "OutboxBusy",
      // L1 has refused an update of this size. Its limits may be lower than the usual ones.
      ({ hold }) => hold._tag === "TransactionRefused" ? shrink(chosen.plan, explainHold(hold)) : Effect.void
    )
  })
})
