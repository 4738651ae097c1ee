/**
 * The best known way to vote without a stall: an operator holds back only the runs that no rival may settle soon.
 */
import { Effect } from "effect"
import { epochOf } from "../../src/domain/fees/FeeSignal.ts"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { hour } from "../../src/laboratory/market/Experiments.ts"
import type { Group, Market } from "../../src/laboratory/market/Market.ts"
import type { Chain } from "../../src/laboratory/market/pure/PureChain.ts"
import { Run } from "../../src/laboratory/market/PureEngine.ts"

/** By then, L1 counts the flags of all its accounts. */
const beginsAt = 6 * hour

/** In a backlog, a run opens long before flags count. After a raise, the operator settles to keep its pay. */
const isWorthHolding = (chain: Chain, { accounts }: Group): boolean => {
  const { parameters, signal, tip } = chain.state
  const own = accounts.filter(({ address }) => address === chain.lead?.leader || address === chain.lead?.deputy?.prover)
  if (chain.second < beginsAt || own.length < 2) return false
  if (signal.raised && signal.epoch === epochOf(parameters, chain.at)) return false
  return chain.checkpointOf(tip.number + 1)!.registeredAt >= tip.updatedAt
}

/** Runs the pure engine. The operator is the first group, whose player must be `strikes`. */
export const holdingRuns = (market: Market): Effect.Effect<Outcome> =>
  Effect.sync(() => {
    const [operator, ...rivals] = market.groups
    const player = { ...operator.player, neverRests: true, keepsSettling: true }
    const run = new Run({ ...market, groups: [{ ...operator, player }, ...rivals] })
    while (run.chain.second < market.seconds) {
      player.keepsSettling = !isWorthHolding(run.chain, operator)
      run.next()
    }
    return run.books.close(run.chain.state.vault.protocolReserve)
  })
