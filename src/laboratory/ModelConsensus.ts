/**
 * Consensus for simulations: brings the model ledger's checkpoints to the model's L1, and lets the ledger follow
 * reverts.
 *
 * Certificates are real: validators sign with their keys, and L1 and every node check them (CP-2).
 */
import { Context, Duration, Effect, Layer, Queue, Ref, Stream } from "effect"
import { Wei } from "../domain/Amount.ts"
import {
  CertifiedCheckpoint,
  type Checkpoint,
  checkpointDigest,
  nextCheckpoint,
  type QuorumCertificate
} from "../domain/Checkpoint.ts"
import { type Address, type CheckpointId, toAddress, type TransactionHash } from "../domain/Hash.ts"
import { ValidatorSet } from "../domain/QuorumCertificate.ts"
import { rulesOf } from "../domain/contracts/MarketRules.ts"
import { generationOf, type Registry } from "../domain/contracts/Registry.ts"
import { depositDue } from "../domain/fees/FundDeposit.ts"
import { nextCheckpointNumber } from "../rollup/ledger/CheckpointNumber.ts"
import { certify, validatorKeys } from "./ModelCertificates.ts"
import { ModelChain, modelContracts, nonceIn } from "./ModelChain.ts"
import { baseFeeOf } from "./ModelExecution.ts"
import { ModelLedger, type ModelRollup, placeIn } from "./ModelLedger.ts"
import { hashOf, type ModelCall, modelGas, ModelTransaction, rawOf } from "./ModelTransaction.ts"

/** Who sends for consensus on L1. */
export const consensusAccount = toAddress(`0x${"f0".repeat(20)}`)

/** The validators of a seed. */
export const modelValidators = (seed: string, count: number): ValidatorSet => {
  const [first, ...rest] = validatorKeys(seed, count).map(({ publicKey }) => publicKey)
  return new ValidatorSet({ epoch: 0n, publicKeys: [first!, ...rest] })
}

export interface ModelConsensusOptions {
  readonly seed: string
  readonly validators: number
  /** From a checkpoint's block to its transaction. */
  readonly lag: Duration.Duration
  /** The last block that is checkpointed, at first. */
  readonly upTo: number
  /** The settlement fund's advance, in wei. With it, consensus pays for every block into the fund (RW-11). */
  readonly advance?: bigint
}

export class ModelConsensus extends Context.Service<ModelConsensus, {
  /** Blocks up to this one are checkpointed, and no more. */
  readonly allow: (upTo: number) => Effect.Effect<void>
}>()("lignum/simulation/ModelConsensus") {}

/** Sends a call with an account's next nonce, at a price that every block takes. */
export const sendAs = Effect.fnUntraced(function*(sender: Address, call: ModelCall) {
  const chain = yield* ModelChain
  const price = 10n * (yield* Ref.get(chain.gasPrice)) + ((yield* Ref.get(chain.tips))?.wanted ?? 0n)
  const nonce = nonceIn(yield* chain.pending, sender)
  const raw = rawOf(
    new ModelTransaction({ sender, nonce, gas: modelGas(call), maxFeePerGas: price, maxPriorityFeePerGas: price, call })
  )
  yield* Effect.orDie(chain.send(raw))
  return hashOf(raw)
})

/** A revert that the ledger has followed (CP-4). */
interface Revert {
  /** The checkpoint that L1 fell back to. */
  readonly head: CheckpointId
  readonly tip: number
  /** The tip or, if later, the last block that the registry refuses as that checkpoint's child. */
  readonly floor: number
}

const make = Effect.fnUntraced(function*(options: ModelConsensusOptions) {
  const chain = yield* ModelChain
  const ledger = yield* ModelLedger
  const upTo = yield* Ref.make(options.upTo)
  const news = yield* Queue.sliding<void>(1)
  let last: TransactionHash | undefined
  const reverts: Array<Revert> = []

  const certified = (checkpoint: Checkpoint): QuorumCertificate => {
    const digest = checkpointDigest(
      { chainId: chain.chainId, registry: modelContracts.registry, epoch: 0n },
      checkpoint.id
    )
    return certify(digest, options.seed, options.validators)
  }

  /** The checkpoint of a block as the child of the registry's head. None while the block is not made. */
  const checkpointOf = (rollup: ModelRollup, { headId }: Registry, number: number): Checkpoint | undefined => {
    const made = rollup.blocks[placeIn(rollup, number)]
    return made === undefined ? undefined : nextCheckpoint(headId, made.header, made.totals)
  }

  const followRevert = Effect.fnUntraced(function*(registry: Registry) {
    const { floor: tip, headId: head } = registry
    yield* ledger.rebuild(tip, generationOf(registry))
    const rollup = yield* ledger.rollup
    // L1 refuses a reverted checkpoint for ever, and the same blocks would make it again.
    const refused = [...registry.records].filter(([id, { number }]) =>
      checkpointOf(rollup, registry, number)?.id === id
    )
    reverts.push({ head, tip, floor: Math.max(tip, ...refused.map(([, { number }]) => number)) })
  })

  /** The checkpoint that continues the registry's head; none while its block is not made, or not allowed. */
  const next = Effect.gen(function*() {
    const { state: { registry } } = yield* chain.head
    if (generationOf(registry) > (yield* ledger.rollup).rebuilds.length) yield* followRevert(registry)
    const toHead = reverts.filter(({ head }) => head === registry.headId)
    const number = nextCheckpointNumber(
      ledger.options.checkpointInterval,
      registry.records.get(registry.headId)!.number,
      {
        tips: toHead.filter(({ floor, tip }, i) => floor > tip || i === toHead.length - 1).map(({ tip }) => tip),
        floor: reverts.at(-1)?.floor ?? 0
      }
    )
    return number > (yield* Ref.get(upTo)) ? undefined : checkpointOf(yield* ledger.rollup, registry, number)
  })

  /**
   * Whether L1 will include the last transaction. It will not if gas has risen, or if a reorganisation left a gap
   * before its nonce.
   */
  const isOnItsWay = Effect.map(chain.pending, ({ transactions }) => transactions.some(({ hash }) => hash === last))

  const deposit = Effect.fnUntraced(function*({ number }: Checkpoint, advance: bigint) {
    const { state: { parameters, tip, vault } } = yield* chain.head
    const baseFee = baseFeeOf(yield* Ref.get(chain.gasPrice))
    const facts = { fund: vault.settlementFund, advance, waitingBlocks: number - tip.number, baseFee }
    const due = depositDue(rulesOf(parameters), facts)
    if (due > 0n) yield* sendAs(consensusAccount, { kind: "fundSettlement", amount: Wei.make(due) })
  })

  const post = Effect.gen(function*() {
    if ((yield* next) === undefined || (yield* isOnItsWay)) return
    yield* Effect.sleep(options.lag)
    const checkpoint = yield* next
    if (checkpoint === undefined) return
    const certificate = certified(checkpoint)
    yield* ledger.addCheckpoint(new CertifiedCheckpoint({ checkpoint, certificate }))
    if (options.advance !== undefined) yield* deposit(checkpoint, options.advance)
    last = yield* sendAs(consensusAccount, { kind: "checkpoint", checkpoint, certificate })
  })

  yield* Effect.forkScoped(
    Stream.runForEach(Stream.merge(ledger.changes, chain.changes), () => Queue.offer(news, undefined))
  )
  yield* Effect.forkScoped(Effect.forever(Effect.andThen(Queue.take(news), post)))
  return ModelConsensus.of({ allow: (number) => Effect.andThen(Ref.set(upTo, number), Queue.offer(news, undefined)) })
})

export const layer = (options: ModelConsensusOptions): Layer.Layer<ModelConsensus, never, ModelChain | ModelLedger> =>
  Layer.effect(ModelConsensus, make(options))
