/**
 * Publishes hints, which tell other provers what this node works on (OC-3).
 */
import { Clock, Duration, Effect, Stream } from "effect"
import { Address } from "../../../domain/Hash.ts"
import type { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { HintSigner } from "../../gossip/HintSignature.ts"
import { type HintedAtom, maxCapacity } from "../../gossip/Messages.ts"
import { ProofGossip } from "../../gossip/ProofGossip.ts"
import { type RoleFibers, runLoops } from "../../../platform/process/RoleFibers.ts"
import { hintPace } from "./HintJudge.ts"
import { TreePlanner } from "../planner/TreePlanner.ts"
import { ExchangePace } from "./ExchangePace.ts"

/**
 * Returns the unsettled atoms that this node works on, and its capacity. Peers divide the work by capacity, and treat
 * the node as idle while it lists fewer atoms. So the capacity is the planner's own, without the slot that a host
 * reserves for updates.
 */
const hintedWork = (
  { capacity = 1, running, tip }: PlannerView
): { readonly atoms: ReadonlyArray<HintedAtom>; readonly capacity: number } => {
  const atoms = running.flatMap(({ from, to }) => to > tip.number ? [{ from, to }] : []).slice(0, maxCapacity)
  return { atoms, capacity: Math.min(Math.max(capacity, atoms.length, 1), maxCapacity) }
}

/**
 * Publishes this node's hint when its work changes, and repeats it regularly. A prover that is not registered sends
 * none, because peers would ignore it.
 */
export const publishHints = Effect.fnUntraced(function*(
  { prover, sign }: HintSigner,
  isRegistered: (prover: Address) => boolean
): Effect.fn.Return<never, never, ProofGossip | RoleFibers | TreePlanner> {
  const gossip = yield* ProofGossip
  const planner = yield* TreePlanner
  const { hintEvery, hintLifetime } = yield* ExchangePace
  const work = planner.changes().pipe(
    Stream.map(hintedWork),
    Stream.changesWith((left, right) => JSON.stringify(left) === JSON.stringify(right))
  )
  const wakeup = new Wakeup()
  let newest: ReturnType<typeof hintedWork> | undefined
  let usedUntil = Number.NEGATIVE_INFINITY
  /**
   * When the next hint may be sent, by `uptime`. Peers accept hints at a limited rate, so only the newest one is sent.
   */
  let allowedAt = Number.NEGATIVE_INFINITY
  yield* runLoops({ "follow the planner's work": wakeup.follow(Stream.map(work, (one) => newest = one)) })
  return yield* wakeup.loop(Effect.gen(function*() {
    const now = yield* uptime
    if (now < allowedAt) return allowedAt - now
    if (newest === undefined || !isRegistered(prover)) return hintEvery
    const issuedAt = Math.floor(yield* Clock.currentTimeMillis)
    const hint = { ...newest, issuedAt, expiresAt: issuedAt + Duration.toMillis(hintLifetime) }
    yield* gossip.publish(sign(hint))
    // The planner learns only when its atoms were announced.
    if (hint.atoms.length > 0) yield* planner.hint({ hint: { ...hint, prover } })
    usedUntil = hintPace.after(usedUntil, issuedAt)
    allowedAt = now + Math.max(hintPace.next(usedUntil) - issuedAt, 1)
    return hintEvery
  }))
})
