/** The lead of a settled run, from the logs before its update. */
import { expect, it } from "vitest"
import { leadBefore } from "../../../../src/chains/l1/account/PastLead.ts"
import { noMarketRules } from "../../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"

const parameters = { ...defaultParameters, market: { ...noMarketRules, updateBlocks: 8, leadTime: 240 } }
const event = (_tag, time, fields) => ({ _tag, at: { timestamp: BigInt(time), transaction: time }, ...fields })
const checkpoint = (time, number) => event("CheckpointRegistered", time, { checkpoint: { number } })
const history = [
  event("RunBooked", 1, { booking: { leader: "A", deputy: "B", lastBlock: 16 } }),
  checkpoint(50, 8),
  event("StateUpdated", 60),
  checkpoint(100, 12),
  checkpoint(130, 16)
]
const ledBy = (from) => ({ leader: "A", deputy: { prover: "B", from }, lastBlock: 16, endsAt: from + 30n })

it.each([
  ["begins with the first checkpoint beyond the tip", [], ledBy(340n)],
  ["lasts longer after a late update of the previous run", [event("StateUpdated", 500)], ledBy(560n)],
  ["begins again after a revert", [event("CheckpointsReverted", 400), checkpoint(410, 16)], ledBy(650n)],
  ["is the deputy's if the leader has left", [event("ProverLeft", 200, { prover: "A" })], {
    leader: "B",
    lastBlock: 16,
    endsAt: 340n
  }],
  ["ends with an upgrade", [event("SuccessorInstalled", 200)], undefined]
])("the lead %s", (_, later, expected) => {
  const update = event("StateUpdated", 900, { from: { number: 8 } })
  expect(leadBefore(parameters, [...history, ...later, update], update)).toEqual(expected)
})
