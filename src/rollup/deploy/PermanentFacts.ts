/**
 * The values of a deployment that neither an upgrade nor `terms change` can alter.
 */
import { hasFund, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { exactEther, gwei, shortAmount } from "../../domain/Ether.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import type { RollupFile } from "../config/RollupFile.ts"

/** Formats seconds as a readable duration. */
const span = (seconds: number): string => spanText(1_000 * seconds)
const percent = (basisPoints: number): string => `${basisPoints / 100} %`

/**
 * Yields the preview's rows on the highest refunded base fee and a block's minimum pay, or one row that says that gas
 * is not refunded.
 */
function* fundFacts({ parameters, source }: RollupFile): Generator<Fact> {
  if (!hasFund(parameters)) return yield ["gas refunds", "none", `because \`market\` is "none"`]
  const { minPot, refundMaxBaseFee, updateBlocks } = rulesOf(parameters)
  const blocks = `${updateBlocks} ${source === undefined ? "blocks" : "batches"}`
  yield ["gas refunds", gwei(refundMaxBaseFee), `is the highest refunded base fee, for updates of ${blocks}`]
  yield ["minimum pay", shortAmount(minPot), `for each ${source === undefined ? "block" : "batch"}, even an empty one`]
}

/** Yields the preview's rows on the values that can never change after the deployment. */
export function* permanentFacts(file: RollupFile): Generator<Fact> {
  const { governor, parameters, source } = file
  const { bond, leaveDelay, redundancyWindow, shares, signalMax, signalQuorum, signalStep, successionDelay } =
    parameters
  yield ["bond", exactEther(bond), `for each prover, returned ${span(leaveDelay)} after it leaves`]
  yield ["timelock", span(successionDelay), "before every upgrade"]
  yield ["governed by", governor === undefined ? "the validators" : "a governor", governor ?? ""]
  yield* fundFacts(file)
  const others = (["merge", "submission", "redundancy", "reserve"] as const).map((name) =>
    `${name} ${percent(shares[name])}`
  )
  yield ["fee shares", `proof ${percent(shares.leaf)}`, others.join(", ")]
  yield ["redundant proofs", span(redundancyWindow), "is their deadline after an update"]
  const raise = `of all reputation raises the price ${signalStep / 1e6} times, up to ${signalMax / 1e6} times`
  yield ["price votes", percent(signalQuorum), raise]
  if (source?.start !== undefined) yield ["starts at", `block ${source.start.height}`, source.start.hash]
}
