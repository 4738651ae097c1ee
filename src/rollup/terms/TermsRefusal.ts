/**
 * Refuses new terms that are known to lose real money. A change that leaves a value as it is, or that makes it safer,
 * always passes, so that a rollup with unsafe terms can take one step at a time.
 */
import { Effect } from "effect"
import { dirname, resolve } from "node:path"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { gasText } from "../../domain/Gas.ts"
import { batchCapOf } from "../../domain/source/BatchCap.ts"
import { type TermChange, termsAt } from "../../domain/source/Terms.ts"
import { avoidableRisks } from "../config/Incentives.ts"
import { priceWarnings } from "../config/Mistakes.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { readSpeed } from "../config/Workload.ts"
import { blockGasAboveCap, withBacklog } from "../deploy/Refusals.ts"

/**
 * Reads the largest batch that the first proving-key folder of `rollup.json` can prove. Undefined if that is unknown.
 */
export const readMaxBlockGas = Effect.fnUntraced(function*(config: string) {
  const [{ keys }] = (yield* readRollupFile(config)).proofSystems
  return (yield* readSpeed(resolve(dirname(config), keys))).maxBlockGas
}, Effect.orElseSucceed(() => undefined))

/**
 * Returns the price warning that a change would newly cause, or undefined.
 *
 * @param hasSource whether the fees are those of a batch
 */
const addedPriceFault = (before: TermChange, after: TermChange, hasSource: boolean): string | undefined => {
  const faultOf = ({ blockGas, floor }: TermChange): string | undefined =>
    [...priceWarnings(floor, blockGas, hasSource)][0]
  const onlyShrinks = after.floor === before.floor && after.blockGas <= before.blockGas
  return onlyShrinks || faultOf(before) !== undefined ? undefined : faultOf(after)
}

/**
 * Returns why a team must not make a change, and a validator must not accept it. Returns undefined if the change may
 * pass, as every change does on an L1 without real money.
 *
 * @param maxBlockGas the largest batch that provers can bear, if the proving-key folder is at hand
 */
export const refusalOf = (
  join: JoinFile,
  before: TermChange,
  after: TermChange,
  maxBlockGas?: number
): string | undefined => {
  if (!hasRealMoney(join.chainId)) return undefined
  const cap = batchCapOf(join.source, maxBlockGas)
  if (after.blockGas > Math.max(cap, before.blockGas)) {
    return `a user could fill a batch of ${gasText(after.blockGas)} with work that provers cannot bear, ` +
      `which stops settlement. A safe \`blockGas\` is at most ${cap}`
  }
  const [risk] = avoidableRisks(join.rollup.parameters, before, after)
  if (risk !== undefined) return `${risk.subject}: ${risk.problem}. A safe value is ${risk.values}`
  return addedPriceFault(before, after, true)
}

/**
 * Returns why a sequencer's team must not make a change, or undefined. It edits `rollup.json`, from which `deploy`
 * writes the next `join.json`.
 */
export const refusalOfEdit = (
  present: JoinFile,
  next: JoinFile,
  maxBlockGas: number | undefined
): string | undefined => {
  if (next.source !== undefined) return undefined
  if (next.rollup.price.backlogStep > 0n && present.rollup.price.backlogStep === 0n) return withBacklog
  if (!hasRealMoney(next.chainId)) return undefined
  const before = termsAt(present.rollup, [], 0)
  const after = termsAt(next.rollup, [], 0)
  const cap = batchCapOf(undefined, maxBlockGas)
  if (after.blockGas > Math.max(cap, before.blockGas)) return blockGasAboveCap(after.blockGas, cap)
  return addedPriceFault(before, after, false)
}
