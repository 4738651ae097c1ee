/**
 * Posts certified checkpoints to the registry, and pays for their blocks: the prover fees, and the settlement fund. It belongs to
 * consensus, not to a prover's node.
 */
import { Effect, Stream } from "effect"
import { encodeFunctionData } from "viem"
import { BlockNumber } from "../domain/Amount.ts"
import { type CertifiedCheckpoint, encodeCheckpoint } from "../domain/Checkpoint.ts"
import { explainDifference } from "../domain/contracts/Audit.ts"
import { checkpointRegistryAbi, rewardVaultAbi } from "../chains/l1/contracts/abi.ts"
import { L1StepFailed, onL1Step } from "../chains/l1/account/AccountSteps.ts"
import { offerNext, readerOf, withAccount } from "../chains/l1/account/Inclusion.ts"
import { L1 } from "../chains/l1/L1.ts"
import { retryStream } from "../platform/telemetry/Retry.ts"
import { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import { RollupView } from "../chains/l1/RollupView.ts"
import { compareVault, readAsOf } from "../chains/l1/VaultAudit.ts"
import { type PaidContracts, payerOf } from "../chains/l1/account/Registration.ts"
import { ether } from "../domain/Ether.ts"
import { CheckpointId } from "../domain/Hash.ts"
import { exceedsCap, feesDue, type Payments, withPayment } from "../domain/outbox/PaymentCap.ts"
import { type FundOptions, makeFundKeeper } from "./FundKeeper.ts"
import { readHeadAndFees } from "./PostingState.ts"

export interface PosterOptions extends PaidContracts, FundOptions {
  /**
   * Waits until a certified checkpoint continues L1's head, and returns a chain from that head. It is interrupted when
   * the head or the validators change. Default: the ledger's checkpoints.
   */
  readonly waiting?: ((head: CheckpointId) => Effect.Effect<ReadonlyArray<CertifiedCheckpoint>>) | undefined
  /** Whether another account pays the prover fees and the settlement fund. */
  readonly registersOnly?: boolean | undefined
  /** The prover fees of 24 hours above which `ProverFeesHigh` is raised, in wei. */
  readonly dailyLimit?: bigint | undefined
}

const withinCap = (step: string, payments: Payments): Effect.Effect<Payments, L1StepFailed> => {
  if (!exceedsCap(payments)) return Effect.succeed(payments)
  const reason = `the vault does not show earlier payments: this one would make ${ether(payments.offered)} ` +
    `for fees of ${ether(feesDue(payments))}. Look up the account in a block explorer. ` +
    "If it has paid, replace the L1 provider. If it has not, restart this program"
  return Effect.fail(new L1StepFailed({ step, reason }))
}

/**
 * Posts every checkpoint of the ledger, in order, from the registry's head on. After a revert (CP-4), it posts the checkpoints that replace the
 * reverted ones. The account sends no other transactions.
 *
 * The account owes the prover fees of all blocks up to a checkpoint, minus everything that any account ever paid for blocks. So the fees of blocks
 * that were dropped after a revert count towards those of the blocks that replace them. The contracts' state says what was paid, and no log does.
 *
 * If the contracts have a settlement fund, it keeps that at the advance plus the cost of the blocks that wait (RW-11).
 *
 * It pays nothing for a checkpoint that L1 would refuse, because the ledger may be faulty, and L1 returns no payment.
 *
 * Nothing is stored. Each transaction follows from the state of one L1 block, and has the account's next nonce in that block. So it takes the
 * place of a transaction that an earlier process has sent since, and a restart pays nothing twice.
 */
export const postCheckpoints = Effect.fnUntraced(
  function*(contracts: PosterOptions): Effect.fn.Return<never, never, L1 | LedgerSource | RollupView> {
    const l1 = yield* L1
    const ledger = yield* LedgerSource
    const view = yield* RollupView
    const payer = payerOf(contracts)
    const client = readerOf(payer)
    const { account: { address }, deployment } = contracts
    const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const

    const fund = makeFundKeeper(contracts)
    let payments: Payments | undefined
    let lastFees = 0n

    /** The registry's head, the account's next nonce, and everything that was ever paid for blocks, as of one block. */
    const readL1 = Effect.gen(function*() {
      const newest = yield* onL1Step("reading the newest block", () => client.getBlockNumber())
      const read = yield* Stream.runHead(Stream.filter(view.changes, ({ block }) => block.number >= newest))
      // The changes of the view have no end.
      const { block, books, own, tip } = yield* Effect.orDie(Effect.fromOption(read))
      const [difference] = yield* compareVault(l1, { block, books, own })
      if (difference !== undefined) {
        yield* view.doubt
        const reason = `its provider may have left out events, so it is not known what was paid: ${explainDifference(difference)}`
        return yield* new L1StepFailed({ step: "reading the payments to the vault", reason })
      }
      const blockNumber = BigInt(block.number)
      const readHead = onL1Step(
        "reading the registry's head",
        () => Promise.all([readHeadAndFees(client, deployment, blockNumber), client.getTransactionCount({ address, blockNumber })])
      )
      // With the nonce of the next block, a payment in that block would be made again.
      const [{ head, paid }, nonce] = yield* readAsOf(l1, block, readHead)
      return { head, nonce, paid, l1Block: block.number, tip: tip.number }
    })

    const postOne = Effect.fnUntraced(function*({ certificate: { signature, signers }, checkpoint }: CertifiedCheckpoint) {
      const { id, number, totalProverFees: due } = checkpoint
      const register = encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "register", args: [encodeCheckpoint(checkpoint), signers, signature] })
      const registration = { to: deployment.registry, data: register }
      const registering = `registering the checkpoint of block ${number}`
      const rehearse = onL1Step(registering, () => client.call({ account: address, ...registration }))
      yield* Effect.gen(function*() {
        const { head, l1Block, nonce, paid, tip } = yield* readL1
        if (head === id) return true
        if (due > paid && !contracts.registersOnly) {
          yield* rehearse
          const payment = { to: deployment.vault, value: due - paid, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "fund" }) }
          const paying = `paying the prover fees up to block ${number}`
          payments = yield* withinCap(paying, withPayment(payments, { nonce, paid, due }))
          yield* offerNext(payer, paying, { nonce, ...payment })
          lastFees = payment.value
          return false
        }
        const occasion = { checkpoint, l1Block, tip, nonce, fees: lastFees }
        const deposit = contracts.registersOnly ? 0n : yield* fund.plan(occasion)
        const isNonceUsed = deposit > 0n && (yield* Effect.andThen(rehearse, fund.pay(occasion, deposit)))
        if (!isNonceUsed) yield* offerNext(payer, registering, { nonce, ...registration })
        return false
      }).pipe(withAccount(payer), Effect.repeat({ until: (isPosted) => isPosted }))
    })

    const missing = Effect.gen(function*() {
      const { head } = yield* readL1
      const { number } = yield* onL1Step("reading the registry's head", () => client.readContract({ ...registry, functionName: "record", args: [head] }))
      fund.startAfter(Number(number))
      if (contracts.waiting === undefined) return ledger.checkpoints(BlockNumber.make(Number(number)))
      const { validators } = yield* view.present
      const moved = Stream.filter(
        view.changes,
        (now) => (now.beyond.at(-1)?.checkpoint ?? now.behind).id !== head || now.validators.at(-1)?.epoch !== validators.at(-1)?.epoch
      )
      return Stream.fromIterable(yield* Effect.raceFirst(contracts.waiting(CheckpointId.make(head)), Effect.as(Stream.runHead(moved), [])))
    })

    const pause = { first: "250 millis", longest: "5 seconds" } as const
    const posted = retryStream(Stream.mapEffect(Stream.forever(Stream.unwrap(missing)), postOne), { what: "post the next checkpoint", pause, reportAfter: 0 })
    // Neither the retries nor the ledger's streams end.
    return yield* Effect.andThen(Effect.orDie(Stream.runDrain(posted)), Effect.never)
  }
)
