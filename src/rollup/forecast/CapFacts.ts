/**
 * What a proving-key folder's cap on a batch's gas costs a rollup, and what it prevents.
 */
import { Duration } from "effect"
import { roughEther } from "../../domain/Ether.ts"
import { gasText } from "../../domain/Gas.ts"
import { assumedSpeed, deriveSizes, forecast, type Sizes } from "../../domain/source/Sizing.ts"
import { worstCase } from "../../domain/source/WorstCase.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import { sizesOf } from "../config/Workload.ts"
import type { Plan } from "./Forecast.ts"

/** Yields the rows on the batch gas cap. Yields none if the rollup's batches would be no larger without the cap. */
export function* capFacts({ gasPrice, schedule, terms, workload }: Plan): Generator<Fact> {
  if (workload === undefined || terms.settleWithin === undefined) return
  const { speed, traffic } = workload
  const uncapped = { ...workload, witnessCap: Infinity, speed: { ...speed, maxBlockGas: assumedSpeed.maxBlockGas } }
  const larger = deriveSizes(uncapped, Duration.toMillis(terms.settleWithin))
  const cap = Math.min(speed.maxBlockGas, workload.witnessCap ?? Infinity)
  if (larger === undefined || larger.blockGas <= Math.max(cap, terms.blockGas)) return

  const sizes = sizesOf(terms)
  const gas = Math.max(forecast(workload, sizes).gasADay - forecast(uncapped, larger).gasADay, 0)
  const cost = roughEther(BigInt(Math.round(gas)) * gasPrice.baseFee)
  const worstOf = ({ blockGas }: Sizes): string => {
    const gasLimit = traffic.gasLimit ?? Math.max(...traffic.gas)
    return spanText(worstCase(speed, { blockGas, firstBlockGas: blockGas, gasLimit, schedule }).batch.time)
  }
  const origin = cap === speed.maxBlockGas
    ? "is the proving-key folder's `maxBlockGas`"
    : "keeps witnesses within nodes' limit"
  yield ["batch cap", gasText(cap), origin]
  yield ["  costs a day", cost, `for ${gasText(gas)} more on L1 than batches of ${gasText(larger.blockGas)}`]
  yield [
    "  prevents",
    worstOf(larger),
    `of proving one costly batch, instead of ${worstOf(sizes)}, and witnesses that provers cannot take`
  ]
}
