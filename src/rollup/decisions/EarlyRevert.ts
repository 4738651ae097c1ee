/**
 * The governor's decision to withdraw checkpoints that no prover can use, without waiting for `proofDeadline` (CP-7).
 */
import { Effect, Struct } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { readAt, readOne, registryGetters, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { readRevision } from "../../chains/l1/contracts/Revisions.ts"
import { readResumeBlock } from "../../chains/l1/contracts/Successors.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import { can } from "../../domain/contracts/Revision.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import { plannedWait } from "../../domain/source/PlannedWait.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Progress, Registry } from "./DecisionProgress.ts"
import { type DecisionRefused, type EarlyRevert, refuse, timeOf } from "./Proposal.ts"

/** What L1 says of the unsettled checkpoints. Times are L1's, in seconds, and 0 if there is none. */
export interface Unsettled {
  readonly tip: number
  readonly head: number
  readonly generation: number
  readonly idleSince: number
  readonly revertDueAt: number
  readonly turnLength: number
  readonly proofDeadline: number
  readonly revision: number
}

type Step<A> = Effect.fn.Return<A, DecisionRefused | L1StepFailed, L1Client>

/**
 * Reads the last settled block, the newest checkpoint's number and the state of reverts, at the registry's L1 block.
 */
export const readUnsettled = (
  { address, blockNumber, inOffice }: Registry
): Effect.Effect<Unsettled, L1StepFailed, L1Client> =>
  readL1("reading the unsettled checkpoints", async (client) => {
    const registry = registryGetters({ registry: address })
    const update = stateUpdateGetters(inOffice)
    const read = await readAt(client, blockNumber, {
      ...Struct.pick(registry, ["generation", "headId"]),
      ...Struct.pick(update, ["tip", "idleSince", "revertDueAt", "turnLength", "proofDeadline"])
    })
    return {
      generation: read.generation,
      revision: await readRevision(client, inOffice),
      tip: read.tip.number,
      head: (await readOne(client, blockNumber, registry.record(read.headId))).number,
      idleSince: Number(read.idleSince),
      revertDueAt: Number(read.revertDueAt),
      turnLength: Number(read.turnLength),
      proofDeadline: Number(read.proofDeadline)
    }
  })

/** Returns the unit of a checkpoint's number: "batch" for a rollup with a source, and "block" otherwise. */
export const nounOf = ({ source }: Pick<JoinFile, "source">): string => unitOf(source !== undefined).one

/**
 * Decides whether an early revert is open, decided or void. It is decided from its announcement on, until an update
 * cancels it.
 */
export const progressOfRevert = (decision: EarlyRevert, { generation, revertDueAt, tip }: Unsettled): Progress => {
  if (generation > decision.generation) return { is: "decided" }
  if (generation === decision.generation && tip === decision.tip) return { is: revertDueAt === 0 ? "open" : "decided" }
  const why = tip > decision.tip
    ? `a prover has moved settlement from ${decision.tip} to ${tip}, which cancels the revert`
    : "L1 has another last settled block, or another number of reverts, than it names"
  return { is: "void", reason: `the proposal is stale: ${why}. Propose it again if the checkpoints are still useless` }
}

/** Says why L1 would refuse the governor's call, or returns undefined if it would not. */
const obstacle = ({ governor }: Registry, unsettled: Unsettled, unit: string): string | undefined => {
  const { head, idleSince, proofDeadline, revertDueAt, revision, tip } = unsettled
  const usual = idleSince === 0
    ? ""
    : `. A prover's node announces a revert after ${timeOf(idleSince + proofDeadline)}, unless an update comes first`
  if (governor === zeroAddress)
    return `only a governor can revert early, and the rollup was deployed without one${usual}`
  if (!can(revision, "revertsEarly"))
    return `the rollup's contracts have no early revert yet, and get it with the next upgrade${usual}`
  if (head <= tip) return `L1 has no checkpoint after the settled ${unit} ${tip}, so there is nothing to revert`
  if (idleSince === 0) return "every verifier is switched off, and L1 reverts nothing until an upgrade is installed"
  return revertDueAt === 0 ? undefined : `a revert is announced already, and is due at ${timeOf(revertDueAt)}`
}

/**
 * Returns a warning if provers may still settle some of the checkpoints. L1 does not show which batch they fail at, so
 * without `firstUseless` only the time since the last update tells.
 */
const soundWarning = (
  join: Pick<JoinFile, "rollup" | "settleWithin" | "settling" | "source">,
  { idleSince, tip }: Pick<Unsettled, "idleSince" | "tip">,
  now: number,
  firstUseless?: number
): string | undefined => {
  const unit = nounOf(join)
  const advice = "Their update would cancel the revert, and you would have to propose it again"
  if (firstUseless !== undefined) {
    if (firstUseless === tip + 1) return undefined
    return `provers can still settle up to ${unit} ${
      firstUseless - 1
    }, and L1 has settled only ${unit} ${tip}. ${advice}`
  }
  const planned = plannedWait({ ...join.rollup, ...join.settling, settleWithin: join.settleWithin })
  const idle = 1_000 * (now - idleSince)
  if (idle > planned) return undefined
  return `provers may still be at work: they have had ${spanText(idle)}, and the target for the settlement latency is ${
    spanText(planned)
  }. ` +
    `${advice}. If you know the first ${unit} that they cannot prove, pass it with --from-batch`
}

/**
 * Drafts an early revert of all unsettled checkpoints. Fails if L1 would refuse it.
 *
 * @param firstUseless the first batch that no prover can or should settle
 */
export const draftRevert = Effect.fnUntraced(function*(
  { deployment }: { readonly deployment: JoinFile },
  registry: Registry,
  firstUseless?: number
): Step<EarlyRevert> {
  const unsettled = yield* readUnsettled(registry)
  const { generation, head, tip } = unsettled
  const unit = nounOf(deployment)
  if (firstUseless !== undefined && firstUseless <= tip) {
    return yield* refuse(
      `L1 has settled ${unit} ${firstUseless}, and no revert takes that back. If the chain has dropped it, ` +
        "follow \"Restart the ledger\" in docs/rollup/recovery.md"
    )
  }
  if (firstUseless !== undefined && firstUseless > head) {
    return yield* refuse(
      `no checkpoint on L1 covers ${unit} ${firstUseless} yet, so there is none to revert. Check --from-batch`
    )
  }
  const reason = obstacle(registry, unsettled, unit)
  if (reason !== undefined) return yield* refuse(reason)
  const warning = soundWarning(deployment, unsettled, registry.now, firstUseless)
  if (warning !== undefined) yield* Effect.logWarning(warning)
  return { kind: "revert", stateUpdate: registry.inOffice, tip, generation }
})

/** Returns the review's lines on what an early revert drops, and when. Fails if L1 would refuse it. */
export const describeRevert = Effect.fnUntraced(
  function*(join: Pick<JoinFile, "source">, registry: Registry): Step<ReadonlyArray<string>> {
    const unsettled = yield* readUnsettled(registry)
    const { head, idleSince, tip, turnLength } = unsettled
    const unit = nounOf(join)
    const reason = obstacle(registry, unsettled, unit)
    if (reason !== undefined) return yield* refuse(reason)
    const { named, now } = registry
    const resumeAt = named === zeroAddress
      ? undefined
      : yield* readL1("reading the successor", (client) => readResumeBlock(client, named))
    return [
      `EARLY REVERT: ${
        spanText(1_000 * turnLength)
      } after this call, any account can revert all checkpoints after ${unit} ${tip}.`,
      `At present, they reach up to ${unit} ${head}, and L1 has waited for an update for ${
        spanText(1_000 * (now - idleSince))
      }.`,
      `Everything up to ${unit} ${tip} stays settled. Any update before the revert cancels it.`,
      `Provers get nothing for their proofs of a ${unit} that the validators then replace.`,
      ...resumeAt === undefined || resumeAt <= tip
        ? []
        : [
          `WARNING: the named successor ${named} resumes at ${unit} ${resumeAt}, and cannot be installed after this revert.`
        ]
    ]
  }
)
