/**
 * A prover's L1 providers, and its way to them.
 */
import { Clock, Effect } from "effect"
import { type L1, mapRequests } from "../../../../src/chains/l1/L1.ts"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import type { Provider } from "../../../../src/chains/l1/providers/Provider.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { type ModelChain, modelContracts } from "../../../../src/laboratory/ModelChain.ts"
import type { Run } from "../Node.ts"
import { faultsOf, hits } from "../Plan.ts"
import type { Records } from "../Records.ts"
import { connectedL1 } from "./ConnectedL1.ts"
import { FaultyProvider } from "./FaultyProvider.ts"

/** Counts a provider's requests. It answers by the true clock, and not by that of the node. */
const counted = ({ name, request }: Provider, records: Records, clock: Clock.Clock): Provider => ({
  name,
  request: (asked) =>
    Effect.suspend(() => {
      records.requests++
      if (asked.method === "eth_estimateGas") records.estimates.push(clock.currentTimeMillisUnsafe() / 1_000)
      return Effect.provideService(request(asked), Clock.Clock, clock)
    })
})

/** Returns the function that connects a new process of the prover. The providers outlive it. */
export const makeProviders = (
  run: Run,
  chain: ModelChain["Service"],
  prover: number,
  records: Records,
  clock: Clock.Clock
) => {
  const faults = faultsOf(run.plan, "Provider").filter((fault) => hits(fault, prover))
  const providers = Array.from(
    { length: run.plan.provers[prover]!.providers },
    (_, place) => counted(new FaultyProvider(run.journal, chain, faults, place), records, clock)
  )
  const expected = { chainId: Number(chain.chainId), contract: modelContracts.registry }
  return (model: L1["Service"], alarms: Alarms["Service"]): L1["Service"] =>
    mapRequests(
      {
        ...connectedL1(model, connect(providers, expected)),
        earningsSources: model.earningsSources?.slice(0, providers.length)
      },
      // As in a real node, the providers' alarms belong to the process, and not to the role that asks.
      (_, request) => Effect.provideService(request, Alarms, alarms)
    )
}
