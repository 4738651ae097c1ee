/** What a deployment's record says under the names of `rollup.json`. */
import { Duration } from "effect"
import { expect, it } from "vitest"
import { valuesOf } from "../../../src/rollup/config/DeployedValues.ts"
import { changed } from "./values.ts"

const { seconds } = Duration

/** Twenty blocks of 9 seconds have a usual patience of 4 minutes, and a usual lead of 6. */
const record = {
  rollup: {
    parameters: {
      bond: 17n,
      turnLength: 333,
      market: {
        refundMaxBaseFee: 41n,
        refundBlockGas: 5,
        minPot: 23n,
        rollover: false,
        assignedBlocks: true,
        updateBlocks: 20,
        updateInterval: 240,
        leadTime: 360,
        signalIdle: 86_400
      }
    },
    price: { floor: 7n, ceiling: 19n, demand: false, backlogStep: 1n, target: 3n },
    blockGas: 31_000n,
    blockTime: seconds(9),
    checkpointInterval: 5,
    leaderProofTime: seconds(77)
  },
  settling: { blocksPerUpdate: 20, maxBlocks: 50, patience: seconds(1) },
  source: { kind: "evm", finality: 3 },
  settleWithin: seconds(4_000),
  reserve: 13n
}

const values = {
  parameters: { bond: 17n, turnLength: 333 },
  price: { floor: 7n, ceiling: 19n, demand: false, backlog: true },
  market: {
    highestBaseFee: 41n,
    minPot: 23n,
    rollover: false,
    assignedBlocks: true,
    ledRuns: true,
    leaderProofTime: seconds(77),
    signalIdle: seconds(86_400)
  },
  blockGas: 31_000,
  blockTime: seconds(9),
  checkpointInterval: 5,
  settling: { blocksPerUpdate: 20, maxBlocks: 50 },
  source: { kind: "evm", finality: 3 },
  settleWithin: seconds(4_000),
  reserve: 13n
}

const rules = "rollup.parameters.market"

it.each([
  [{}, {}],
  [
    { source: undefined, settleWithin: undefined, reserve: undefined },
    { source: undefined, settleWithin: undefined, reserve: undefined }
  ],
  [{ "rollup.price": { floor: 7n, backlogStep: 0n } }, { price: { floor: 7n, demand: true, backlog: false } }],
  [{ [rules]: undefined, "settling.blocksPerUpdate": 6 }, { "market": undefined, "settling.blocksPerUpdate": 6 }],
  [{ [`${rules}.leadTime`]: undefined }, { "market.ledRuns": false }],
  [{ [`${rules}.leadTime`]: 361 }, { "market.leadTime": seconds(361) }],
  [{ [`${rules}.updateInterval`]: 101, [`${rules}.leadTime`]: 152 }, { "market.patience": seconds(101) }],
  [{ [`${rules}.updateInterval`]: 0 }, { "market.leadTime": seconds(360) }],
  [{ [`${rules}.signalIdle`]: 86_401 }, { "market.signalIdle": undefined }],
  [{ "rollup.leaderProofTime": undefined }, { "market.leaderProofTime": undefined }],
  [{ settling: { blocksPerUpdate: 8, maxBlocks: 16 } }, { settling: { blocksPerUpdate: 20, maxBlocks: 20 } }],
  [{ settling: undefined }, { settling: undefined }]
])("a record with %o", (changes, consequences) => {
  expect(valuesOf(changed(record, changes))).toStrictEqual(changed(values, consequences))
})

it("a record without terms has only what it names", () => {
  expect([valuesOf({}), valuesOf({ settling: record.settling })]).toStrictEqual([{}, { settling: values.settling }])
})
