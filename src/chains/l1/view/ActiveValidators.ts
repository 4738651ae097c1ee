/**
 * Checks a view's validators against the registry. A view stays at its last state while L1 is unreachable or has an
 * unknown scheme (CP-8), so its validators may be former ones.
 */
import { Effect } from "effect"
import type { ValidatorSet } from "../../../domain/QuorumCertificate.ts"
import type { L1 } from "../L1.ts"
import { onlyStoredValues } from "./StateMismatches.ts"

/** Whether L1's newest block still has this validator set. False if L1 cannot be read. */
export const isStillActive = (
  l1: Pick<L1["Service"], "factsAt" | "latest">,
  { epoch }: ValidatorSet
): Effect.Effect<boolean> =>
  Effect.flatMap(l1.latest, (block) => l1.factsAt?.(block, onlyStoredValues) ?? Effect.undefined).pipe(
    Effect.map((facts) => (facts?.epoch ?? epoch) === epoch),
    Effect.orElseSucceed(() => false)
  )
