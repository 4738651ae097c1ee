/**
 * Everything that a poster's next transactions follow from, as of one L1 block.
 */
import { Effect, Stream } from "effect"
import { explainDifference } from "../../domain/contracts/Audit.ts"
import { CheckpointId } from "../../domain/Hash.ts"
import { L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { L1, type L1Unavailable } from "../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { compareVault, readAsOf } from "../../chains/l1/view/VaultAudit.ts"
import { readHeadAndFees } from "./PostingGetters.ts"
import { roundOf } from "../../chains/l1/view/Head.ts"

export interface Standing {
  /** What the logs say. All other fields come from L1's state. */
  readonly seen: Rollup
  readonly head: CheckpointId
  /** The epoch of the validators in office. */
  readonly epoch: bigint
  /** The prover fees that any account has ever paid. */
  readonly paid: bigint
  /** The account's next nonce, and its ether. */
  readonly nonce: number
  readonly balance: bigint
  readonly baseFee: bigint
}

/** Waits for a view that meets a condition. */
export const viewWhere = (holds: (seen: Rollup) => boolean): Effect.Effect<Rollup, never, RollupView> =>
  RollupView.use(({ changes }) => Stream.runHead(Stream.filter(changes, holds))).pipe(
    // The changes of the view have no end.
    Effect.flatMap((found) => Effect.orDie(Effect.fromOption(found)))
  )

const versionOf = (seen: Rollup): string => `${roundOf(seen)} ${seen.reorganisations}`

/** Waits until other checkpoints or payments may be due than in a standing. */
export const untilOutdated = ({ seen }: Standing): Effect.Effect<void, never, RollupView> =>
  Effect.asVoid(viewWhere((now) => versionOf(now) !== versionOf(seen)))

export const readStanding = Effect.fnUntraced(function*(
  contracts: PaidContracts
): Effect.fn.Return<Standing, L1StepFailed | L1Unavailable, L1 | RollupView> {
  const l1 = yield* L1
  const client = readerOf(payerOf(contracts))
  const newest = yield* onL1Step("reading the newest block", () => client.getBlockNumber())
  const seen = yield* viewWhere(({ block }) => block.number >= newest)
  const [difference] = yield* compareVault(l1, seen)
  if (difference !== undefined) {
    yield* (yield* RollupView).doubt
    const reason = "its provider may have left out events, so it is not known what was paid: " +
      explainDifference(difference)
    return yield* new L1StepFailed({ step: "reading the payments to the vault", reason })
  }
  const step = "reading the registry's head"
  const blockNumber = BigInt(seen.block.number)
  const account = { address: contracts.account.address, blockNumber }
  const read = onL1Step(step, () =>
    Promise.all([
      readHeadAndFees(client, contracts.deployment, blockNumber),
      client.getTransactionCount(account),
      client.getBalance(account)
    ]))
  // With the nonce of the next block, or of another fork, a payment in that block would be made again.
  const [{ epoch, head, paid }, nonce, balance] = yield* readAsOf(l1, seen.block, read)
  const { baseFeePerGas, hash } = yield* onL1Step(step, () => client.getBlock({ blockNumber }))
  if (hash !== seen.block.hash) return yield* new L1StepFailed({ step, reason: `block ${blockNumber} was replaced` })
  return { seen, head: CheckpointId.make(head), epoch, paid, nonce, balance, baseFee: baseFeePerGas ?? 0n }
})
