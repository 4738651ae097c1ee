import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { openingAtClaim, tallyBefore } from "../../../../src/chains/l1/logs/ScanStart.ts"
import { between, claim, resumption, tipAt, update } from "./events.ts"

const deployedAt = 100
const genesis = {
  _tag: "CheckpointRegistered",
  at: { block: deployedAt },
  checkpoint: { parent: "0x0", number: 3, blockHash: tipAt(3).hash }
}

/** A STAND-IN for a provider with these events. It refuses the kind `failing`. */
const providerOf = (all, failing?) => ({
  deployedAt,
  events: (from, to, kinds) =>
    kinds.includes(failing)
      ? Effect.fail(new L1Unavailable({ operation: "eth_getLogs", reason: "it is down" }))
      : Effect.succeed(between(all, from, to).filter(({ _tag }) => kinds.includes(_tag)))
})

it.effect.each([
  ["the newest update", [genesis, update(150, 3, 5), update(160, 5, 6), update(199, 6, 8), update(200, 8, 9)], 200, {
    tip: tipAt(8)
  }],
  ["a resumption", [genesis, update(150, 3, 5), resumption(160, 20)], 200, { tip: tipAt(20) }],
  ["the deployment", [genesis], 200, { tip: tipAt(3), credit: 0n }],
  ["nothing if the deployment's logs are pruned", [], 200, {}],
  ["nothing if they cannot be read", [genesis], 200, {}, "CheckpointRegistered"],
  ["the deployment after eight pages", [genesis], 16_100, { tip: tipAt(3), credit: 0n }],
  ["nothing beyond eight pages", [genesis], 16_101, {}]
])(
  "the tally before a block follows from %s",
  ([, events, block, tally, failing]) =>
    Effect.map(
      tallyBefore(providerOf(events, failing), { block, latest: 20_000 }),
      (found) => expect(found).toEqual(tally)
    )
)

it.effect.each([
  ["the newest claim", [genesis, claim(150, 1n), claim(160, 1n), claim(170, 1n), claim(200, 1n)], 200, {
    from: 170,
    tally: {}
  }],
  ["the deployment", [genesis], 200, { from: deployedAt, tally: { credit: 0n } }],
  ["its own block if the deployment's logs are pruned", [], 200, { from: 200, tally: {} }],
  ["its own block beyond eight pages", [genesis], 16_101, { from: 16_101, tally: {} }]
])("a proof of credits begins at %s", ([, events, block, opening]) => {
  const provider = providerOf(events)
  const claims = (from, to) => provider.events(from, to, ["Claimed"])
  return Effect.map(
    openingAtClaim(provider, claims, { block, latest: 20_000 }),
    (found) => expect(found).toEqual(opening)
  )
})
