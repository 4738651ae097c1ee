/**
 * Refuses new terms that are known to lose real money. A change that leaves a value as it is, or that makes it safer,
 * always passes, so that a rollup with unsafe terms can take one step at a time.
 */
import { Effect, type FileSystem } from "effect"
import { dirname, resolve } from "node:path"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { gasText } from "../../domain/Gas.ts"
import { batchCapOf } from "../../domain/source/BatchCap.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { priceWarnings } from "../config/Mistakes.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { readSpeed } from "../config/Workload.ts"

const readMaxBlockGas = Effect.fnUntraced(function*(config: string) {
  const [{ keys }] = (yield* readRollupFile(config)).proofSystems
  return (yield* readSpeed(resolve(dirname(config), keys))).maxBlockGas
}, Effect.orElseSucceed(() => undefined))

const priceFaultOf = ({ blockGas, floor }: TermChange): string | undefined => [...priceWarnings(floor, blockGas, true)][0]

/** @param config the path of `rollup.json` */
export const refusalOf = Effect.fnUntraced(function*(
  config: string,
  join: JoinFile,
  before: TermChange,
  after: TermChange
): Effect.fn.Return<string | undefined, never, FileSystem.FileSystem> {
  if (!hasRealMoney(join.chainId)) return undefined
  const cap = batchCapOf(join.source, yield* readMaxBlockGas(config))
  if (after.blockGas > Math.max(cap, before.blockGas)) {
    return `a user could fill a batch of ${gasText(after.blockGas)} with work that provers cannot bear, ` +
      `which stops settlement. Name a --block-gas of at most ${cap}`
  }
  return after.floor === before.floor || priceFaultOf(before) !== undefined ? undefined : priceFaultOf(after)
})
