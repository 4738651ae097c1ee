/**
 * Whether whole nodes settle a run that its leader and its deputy hold back, before price flags count.
 */
import { Clock, Duration, Effect, Struct } from "effect"
import { rulesOf } from "../../src/domain/contracts/MarketRules.ts"
import { idleClock } from "../../src/domain/contracts/Turns.ts"
import { timesTraffic } from "../../src/domain/source/Traffic.ts"
import { hour, provers, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { runNodes } from "../../src/laboratory/market/NodeEngine.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import type { Bar } from "../Report.ts"
import { configured, likeBase, thrifty } from "./configured.ts"
import type { Part } from "./Part.ts"

const runBatches = 4

/** Whole nodes are slow, so a run gets fewer batches. It takes as long as before, and so does each proof. */
export const thinned = ({ source, terms, ...rest }: Setting): Setting => {
  const factor = terms.settling.blocksPerUpdate / runBatches
  const settling = { ...terms.settling, blocksPerUpdate: runBatches }
  return {
    ...rest,
    source: { ...source!, traffic: timesTraffic(source!.traffic, 1 / factor) },
    terms: { ...terms, settling, blockTime: Duration.times(terms.blockTime, factor), checkpointInterval: runBatches }
  }
}

/**
 * An honest prover leads the first run, and so learns its head start. An attacker with two bonds leads the next two,
 * and is its own deputy in the third, for which it makes no update. The bar has L1's longest wait for an update.
 */
export const heldRun = Effect.fnUntraced(function*(
  name: string,
  setting: Setting,
  player: PlayerName = "honest"
): Effect.fn.Return<Bar> {
  const { blockTime, rollup } = marketOf(setting)
  const { signalIdle, updateBlocks } = rulesOf(rollup.parameters)
  const heldFrom = 3 * updateBlocks * blockTime
  const attacker = provers(setting, 2, { ...thrifty, name: "attacker", player, startsAt: Duration.minutes(2) })
  const hours = (heldFrom + signalIdle + 120) / hour
  const market = marketOf(
    varied(thinned(setting), { hours, baseFee: 1, provers: [attacker, provers(setting, 1, thrifty)] })
  )
  const hold = Effect.flatMap(Clock.currentTimeMillis, (now) => now < 1_000 * heldFrom ? Effect.void : Effect.never)
  const { blocks } = yield* runNodes(market, undefined, (account) => (model) => {
    if (!market.groups[0].accounts.some(({ address }) => address === account)) return model
    return { ...model, proveForL1: (...given) => Effect.andThen(hold, model.proveForL1(...given)) }
  })
  const waits = blocks.slice(1).map(({ timestamp }, i) =>
    Number(timestamp - (idleClock(blocks[i]!.state).since || timestamp))
  )
  return { id: `a held run, ${name}: idle time`, value: Math.max(...waits) / 60, unit: "min", atMost: signalIdle / 60 }
})

/** A rollup that was deployed with the default `signalIdle`, after the upgrade that `docs/rollup/terms.md` advises. */
export const upgraded = (usual: Setting): Setting => {
  const { terms, ...rest } = configured(usual, true, { encodeTime: 60_000 }, { ...likeBase, hasShortRuns: true })
  // Such a rollup lets provers lead at any pace.
  const deployed = Struct.omit(terms.market!, ["leaderProofTime"])
  const market = { ...deployed, signalIdle: Duration.minutes(28), leadTime: Duration.minutes(17) }
  return { ...rest, terms: { ...terms, market } }
}

export const heldRunAmongNodes: Part = (usual) => {
  const withProofOf = (minutes: number): Setting => configured(usual, true, { encodeTime: 60_000 * minutes })
  return Effect.all([
    heldRun("a final proof of 1 min", withProofOf(1)),
    heldRun("a final proof of 4 min", withProofOf(4)),
    heldRun("withheld proofs", withProofOf(1), "gives-none"),
    heldRun("a shortened lead", upgraded(usual))
  ])
}
