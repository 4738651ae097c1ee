/**
 * The checkpoints that wait in a ledger.
 */
import { Effect, Pull, type Scope, Stream } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"

/** A ledger's stream does not say where its backlog ends, so a pause of this length counts as the end. */
const backlogGap = "50 millis"

/** Waits for the ledger's first checkpoint after L1's head, and returns it with those that follow at once. */
export const waitingInLedger = Effect.fnUntraced(function*(
  { deployment, url }: RollupContracts,
  head: CheckpointId
): Effect.fn.Return<ReadonlyArray<CertifiedCheckpoint>, L1StepFailed | LedgerUnavailable, LedgerSource | Scope.Scope> {
  const client = readerOf({ ...deployment, url })
  const record = { address: deployment.registry, abi: checkpointRegistryAbi, functionName: "record" } as const
  const { number } = yield* onL1Step("reading the registry's head", () => client.readContract({ ...record, args: [head] }))
  const pull = yield* Stream.toPull((yield* LedgerSource).checkpoints(BlockNumber.make(Number(number))))
  const chain = [...yield* Pull.catchDone(pull, () => Effect.succeed([]))]
  while (chain.length < checkpointsAtOnce) {
    const more = yield* Effect.orElseSucceed(Effect.timeout(pull, backlogGap), () => [])
    if (more.length === 0) break
    chain.push(...more)
  }
  return chain
}, Effect.scoped)
