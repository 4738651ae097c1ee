/** STAND-IN for the services around the settler. Each block's fees are 1,000 wei, and L1's base fee is 7 wei. */
import { Context, Effect, Logger, Result, Stream } from "effect"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { noMarketRules } from "../../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { raceTerms } from "../../../../src/domain/contracts/UpdateRewards.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { Outbox } from "../../../../src/prover/roles/outbox/Outbox.ts"
import { ProverPool } from "../../../../src/prover/roles/pool/ProverPool.ts"
import { Purchases } from "../../../../src/prover/store/Purchases.ts"
import { checkpoint, prover, range, ref } from "../../../domain/builders.ts"

export const me = prover(1)
export const rival = prover(2)

/** The fund refunds 110 gas for each block of an update. */
export const market = {
  ...noMarketRules,
  refundMaxBaseFee: 50n,
  refundBlockGas: 10,
  refundUpdateGas: 800,
  updateBlocks: 8
}
export const parameters = { ...defaultParameters, submissionGas: 0, market }
export const policy = { me, parameters, blocksPerUpdate: 2, maxBlocks: 16 }
export const books = {
  funded: 10n ** 9n,
  credited: 0n,
  redundancyReserve: 0n,
  protocolReserve: 0n,
  debts: 0n,
  settlementFund: 10n ** 6n
}

/** Returns the decision to settle the rival's proofs of the blocks after `from` up to `to`. Each has a checkpoint. */
export const submit = (from, to, changes) => {
  const pieces = Array.from({ length: to - from }, (_, i) => range(from + i, from + i + 1, 1))
  const checkpoints = pieces.map(({ statement }) => checkpoint(statement.to.number))
  const plan = { pieces, checkpoints, end: ref(to), continuedBy: checkpoints.at(-1), endIsCheckpoint: true }
  const open = checkpoints.map((checkpoint) => ({ checkpoint, registeredAt: 90_000n }))
  return { _tag: "Submit", plan, open, terms: raceTerms, ...changes }
}

export const rollup = {
  block: { timestamp: 90_000n },
  tip: ref(0),
  updatedAt: 89_000n,
  predecessors: 0,
  successor: null,
  provers: [me, rival],
  switchedOff: [],
  updates: [],
  books
}

/** Returns a function that provides the services, with some members replaced. */
export const provideStandIn = ({ bidFor = () => Result.succeed({}), l1, outbox, pool, proofs, seen, view } = {}) => {
  const services = Context.empty().pipe(
    Context.add(L1, { account: me, proofSystems: { groth16: { id: 2 } }, sizeOf: () => 900, ...l1 }),
    Context.add(ProofSystem, { id: "groth16", updateWork: true, mergeWork: false, mergersOf: () => [], ...proofs }),
    Context.add(RollupView, { present: Effect.succeed({ ...rollup, ...seen }), ...view }),
    Context.add(Outbox, { baseFee: Effect.succeed(7n), bidding: () => Effect.succeed(bidFor), ...outbox }),
    Context.add(Alarms, { observe: () => Effect.void, changes: Stream.make([]) }),
    Context.add(ProverPool, { ...pool }),
    Context.add(Purchases, undefined)
  )
  return (effect) => effect.pipe(Effect.provide(services), Effect.provide(Logger.layer([])))
}
