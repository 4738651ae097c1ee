/**
 * The L1 port over the model's chain: one for each account, all on the same chain.
 */
import { Context, Effect, Layer, Option, Ref, Result, Struct } from "effect"
import { sumOf, Wei } from "../domain/Amount.ts"
import { noSamples } from "../domain/fees/MeasuredGas.ts"
import type { Fees } from "../domain/outbox/GasPolicy.ts"
import { estimateBehind } from "../domain/outbox/TransactionSize.ts"
import { type Address, type TransactionHash, zeroAddress } from "../domain/Hash.ts"
import { rulesOf } from "../domain/contracts/MarketRules.ts"
import { hasPetitioned } from "../domain/contracts/Petition.ts"
import { observe } from "../domain/contracts/Settlement.ts"
import {
  CallRefused,
  L1,
  type L1Block,
  L1Unavailable,
  mapRequests,
  type SignedTransaction,
  TransactionForeign,
  TransactionRefused
} from "../chains/l1/L1.ts"
import { type BlockTag, DryRuns, nextTurn } from "../chains/l1/account/PendingBlock.ts"
import { payeeOf } from "../domain/contracts/Vault.ts"
import { deploymentBlock, type ModelBlock, ModelChain, modelContracts, nonceIn } from "./ModelChain.ts"
import { keysOnL1, modelProofSystems, modelSystemOf, modelVerifyingKeys } from "./ModelProofs.ts"
import { modelSnapshot } from "./ModelSnapshot.ts"
import { errorOf } from "./ModelExecution.ts"
import { hashOf, type ModelCall, modelGas, ModelTransaction, rawOf, transactionOf } from "./ModelTransaction.ts"
import { modelEarnings } from "./ModelEarnings.ts"

/**
 * How a request to L1 fails: it gets no answer, or it ends the caller with a defect. A new transaction does not reach
 * L1 in either case. L1 still acknowledges transactions that it already has.
 */
export type Fault = "silent" | "deadly"

export type Question = "send" | "receipt" | "latest" | "events" | "sign"

/** A node's line to L1: what it sent, and how to disturb it. */
export class ModelLine extends Context.Service<ModelLine, {
  readonly faults: Ref.Ref<ReadonlyMap<Question, Fault>>
  /** Whether L1 loses the transactions that it is sent, without a word. */
  readonly loses: Ref.Ref<boolean>
  /** Whether L1 cannot be reached, and every question to it fails. */
  readonly cut: Ref.Ref<boolean>
  /** Every transaction that was sent and acknowledged, as often as it was sent. */
  readonly sent: Ref.Ref<ReadonlyArray<TransactionHash>>
  /** What the account had before any gas or claim, in wei. */
  readonly funds: Ref.Ref<bigint>
}>()("lignum/simulation/ModelLine") {}

const headerOf = ({ hash, number, timestamp }: ModelBlock): L1Block => ({ number, hash, timestamp })

/** The port, whose questions fail while the line is cut. What it does without L1 it still does. */
export const over = (cut: Ref.Ref<boolean>, l1: L1["Service"]): L1["Service"] =>
  mapRequests(
    l1,
    (operation, question) =>
      Effect.flatMap(
        Ref.get(cut),
        (away): typeof question =>
          away ? Effect.fail(new L1Unavailable({ operation, reason: "the line is cut" })) : question
      )
  )

const make = Effect.fnUntraced(function*(account: Address) {
  const chain = yield* ModelChain
  const line = ModelLine.of({
    faults: yield* Ref.make<ReadonlyMap<Question, Fault>>(new Map()),
    loses: yield* Ref.make(false),
    cut: yield* Ref.make(false),
    sent: yield* Ref.make<ReadonlyArray<TransactionHash>>([]),
    funds: chain.fundsOf(account)
  })

  const disturbed = (question: Question): Effect.Effect<void> =>
    Effect.flatMap(Ref.get(line.faults), (faults) => {
      const fault = faults.get(question)
      return fault === undefined
        ? Effect.void
        : fault === "silent"
        ? Effect.never
        : Effect.die(new Error(`the answer to ${question} was deadly`))
    })
  const behind = <A, E>(question: Question, answer: Effect.Effect<A, E>) => Effect.andThen(disturbed(question), answer)

  const turnAt = Effect.fnUntraced(function*(block: BlockTag) {
    const { state, timestamp } = yield* block === "pending" ? chain.pendingFor(account) : chain.head
    const { endsAt, holder, inFallback, index } = observe(state, timestamp, [account]).turn
    return {
      inFallback,
      index,
      holder: holder === zeroAddress ? Option.none() : Option.some(holder),
      endsAt: endsAt === 0n ? Option.none() : Option.some(endsAt)
    }
  })
  /** What the contracts say as of the latest block. */
  const view = Effect.fnUntraced(function*(about: Address) {
    const { state, timestamp } = yield* chain.head
    const seen = observe(state, timestamp, [about])
    return { ...seen, account: seen.accounts[0]! }
  })

  const dryRuns = new DryRuns()
  const dryRun = Effect.fnUntraced(function*(call: ModelCall, behind: BlockTag) {
    const done = yield* chain.attempt(call, account, behind)
    if (Result.isFailure(done)) return yield* new CallRefused({ error: errorOf(done.failure) })
    const { effects, gas } = done.success
    const useless = effects.find((effect) => effect._tag === "AlreadyProven")
    if (useless !== undefined)
      return yield* new CallRefused({ error: `AlreadyProven(${useless.toNumber}, ${useless.tipNumber})` })
    return gas
  })

  const sign = (call: ModelCall, nonce: number, gas: bigint, fees: Fees): SignedTransaction => {
    const raw = rawOf(new ModelTransaction({ sender: account, nonce, gas, ...fees, call }))
    return { nonce, raw, hash: hashOf(raw) }
  }
  const ownCalls: ReadonlyArray<ModelCall["kind"]> = [
    "update",
    "redundant",
    "announce",
    "revert",
    "claim",
    "flag",
    "book",
    "nothing"
  ]
  const checkOwn = ({ hash, nonce, raw }: SignedTransaction) => {
    const { call, nonce: signed, sender } = transactionOf(raw)
    return sender === account && signed === nonce && hashOf(raw) === hash && ownCalls.includes(call.kind)
      ? Effect.void
      : Effect.fail(new TransactionForeign({ reason: `it is ${call.kind} by ${sender} with nonce ${signed}` }))
  }
  const nextNonce = Effect.map(chain.head, (head) => nonceIn(head, account))

  const l1 = L1.of({
    account,
    sender: account,
    chainId: chain.chainId,
    registry: modelContracts.registry,
    feeSignal: modelContracts.feeSignal,
    proofSystems: modelProofSystems,
    deployedAt: deploymentBlock,
    fillsSlots: chain.fillsSlots,
    earningsSources: [modelEarnings(chain.blocks, account), modelEarnings(chain.blocks, account)],
    latest: behind("latest", Effect.map(chain.head, headerOf)),
    block: (number) =>
      Effect.map(chain.blocks, (blocks) => Option.map(Option.fromUndefinedOr(blocks[number]), headerOf)),
    events: (from, to, kinds) => {
      const found = Effect.map(chain.blocks, (blocks) => blocks.slice(from, to + 1).flatMap(({ events }) => events))
      return behind("events", Effect.map(found, (all) => all.filter(({ _tag }) => kinds?.includes(_tag) ?? true)))
    },
    dryRun: (call) => dryRuns.run(call, (block) => dryRun(call, block)),
    gasMarket: chain.gasMarket,
    // The model's prices of calls never change, so the configured figures stay.
    recentGas: Effect.succeed(noSamples),
    nextNonce,
    pendingNonce: chain.pendingNonce(account),
    balance: Effect.map(chain.head, (head) => chain.balanceIn(head, account)),
    payee: Effect.map(chain.head, ({ state }) => payeeOf(state.vault, account)),
    useOf: (nonce) =>
      Effect.map(
        chain.blocks,
        (blocks) =>
          Option.fromUndefinedOr(
            blocks.flatMap(({ number, transactions }) =>
              transactions.filter(({ transaction }) => transaction.sender === account && transaction.nonce === nonce)
                .map(({ hash }) => ({
                  hash,
                  block: number
                }))
            )[0]
          )
      ),
    sign: (call, nonce, gas, fees) => behind("sign", Effect.sync(() => sign(call, nonce, gas, fees))),
    // Only the proof has its real size.
    sizeOf: (call) =>
      (call.kind === "update" ? call.update.proof : call.kind === "redundant" ? call.redundant.proof : "").length / 2,
    checkOwn,
    dryRunSigned: ({ nonce, raw }) => {
      const { call, gas } = transactionOf(raw)
      return Effect.flatMap(
        nextNonce,
        (next) => next > nonce ? Effect.succeed(estimateBehind(gas)) : dryRun(call, "latest")
      )
    },
    feesOf: ({ raw }) => {
      const { maxFeePerGas, maxPriorityFeePerGas } = transactionOf(raw)
      return { maxFeePerGas, maxPriorityFeePerGas }
    },
    worstCost: ({ raw }) => {
      const { gas, maxFeePerGas } = transactionOf(raw)
      return gas * maxFeePerGas
    },
    resign: (transaction, gas, fees) =>
      Effect.map(checkOwn(transaction), () => sign(transactionOf(transaction.raw).call, transaction.nonce, gas, fees)),
    cancel: ({ nonce }, fees) =>
      Effect.sync(() => sign({ kind: "nothing" }, nonce, modelGas({ kind: "nothing" }), fees)),
    knows: (hash) =>
      Effect.zipWith(chain.waits(hash), chain.find(hash), (waits, found) => waits || found !== undefined),
    send: Effect.fnUntraced(function*({ hash, raw }) {
      const known = (yield* chain.waits(hash)) || (yield* chain.find(hash)) !== undefined
      if (!known) yield* disturbed("send")
      yield* Ref.update(line.sent, (all) => [...all, hash])
      if (known || !(yield* Ref.get(line.loses))) return yield* chain.send(raw)
      const { nonce } = transactionOf(raw)
      if (nonce < (yield* nextNonce)) return yield* new TransactionRefused({ reason: "nonce too low" })
    }),
    receipt: (hash) =>
      behind(
        "receipt",
        Effect.map(chain.find(hash), (found) =>
          found === undefined
            ? Option.none()
            : Option.some({
              block: found.block,
              succeeded: found.mined.error === undefined,
              gasUsed: found.mined.gasUsed,
              cost: found.mined.paid
            }))
      ),
    owedAt: () =>
      Effect.map(chain.head, ({ state: { parameters: { shares }, vault } }) => {
        const own = [...vault.debts.of.values()].filter(({ prover }) => prover === account)
        return sumOf(own.map(({ amount }) => amount * BigInt(shares.leaf + shares.merge) / 10_000n))
      }),
    creditOf: (owner) => Effect.map(view(owner), ({ account: { credit } }) => Wei.make(credit)),
    ...modelSnapshot(chain.blocks, account),
    takesProofs: (system, verifyingKeys, stateUpdate) =>
      Effect.map(chain.head, ({ state: { office: { named }, systems: inOffice } }) => {
        const systems = named !== undefined && named.stateUpdate === stateUpdate ? named.systems : inOffice
        const keys = keysOnL1(systems, system)
        // Tests bring proof systems of their own, whose first keys the model does not know.
        const isOwnSystem = keys === "" &&
          !Struct.keys(modelProofSystems).some((name) => modelVerifyingKeys(name, "") === verifyingKeys)
        return systems.has(system) && (isOwnSystem || verifyingKeys === modelVerifyingKeys(modelSystemOf(system), keys))
      }),
    deployedRules: Effect.map(chain.head, ({ state }) => rulesOf(state.parameters)),
    deployedParameters: (_, predecessors = Infinity) =>
      Effect.map(chain.blocks, (blocks) => {
        return blocks.findLast(({ state }) => state.office.predecessors.length <= predecessors)!.state.parameters
      }),
    turn: nextTurn(turnAt, chain.fillsSlots),
    redundancyClaim: (to) => Effect.map(chain.head, ({ state }) => state.boundaries.get(to)?.claim ?? 0n),
    reputationOf: (owner) =>
      Effect.map(view(owner), ({ account: { reputation, updates } }) => ({ reputation, updates: BigInt(updates) })),
    totalReputation: Effect.map(view(account), ({ totalReputation }) => totalReputation),
    signal: Effect.gen(function*() {
      const { account: { hasFlagged, registered, reputation, updates }, signal: { epoch, multiplier } } = yield* view(
        account
      )
      const { state } = yield* chain.head
      const said = { flagged: hasFlagged, petitioned: hasPetitioned(state.petition, account, epoch) }
      return {
        epoch,
        multiplier,
        ...said,
        registered,
        reputation,
        updates: BigInt(updates),
        minUpdates: BigInt(state.parameters.minUpdates)
      }
    })
  })
  return Context.make(L1, over(line.cut, l1)).pipe(Context.add(ModelLine, line))
})

/** L1 as one account sees it. */
export const layer = (account: Address): Layer.Layer<L1 | ModelLine, never, ModelChain> =>
  Layer.effectContext(make(account))
