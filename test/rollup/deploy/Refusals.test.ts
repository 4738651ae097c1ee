/** The reasons for which `deploy` refuses a new rollup, for each kind of rollup and of chain. */
import { describe, expect, it } from "vitest"
import { refusalsOf, refusalText } from "../../../src/rollup/deploy/Refusals.ts"
import { changed, gwei } from "../config/values.ts"

/** A full block pays 0.06 ETH, so the safe bonus is 0.006 ETH. */
const sequencer = {
  file: {
    l1: { chainId: 1 },
    governor: `0x${"5a".repeat(20)}`,
    blockGas: 60e6,
    price: { floor: gwei, ceiling: 3n * gwei, backlog: false },
    market: { assignedBlocks: false },
    parameters: {
      bonusCap: 12_000_000n * gwei,
      bonusRamp: 7_200,
      signalMax: 6_000_000,
      market: { signalIdle: 421, updateInterval: 420 }
    }
  },
  waivesGovernor: false,
  systems: [{ id: "own" }, { id: "groth16" }],
  speed: { maxBlockGas: 70e6 },
  findings: [],
  mistakes: []
}
const source = changed(sequencer, {
  "file.source": { kind: "evm", traffic: { gasLimit: 70e6 } },
  "sizing": { usual: { wait: 9e9 } }
})

const finding = (subject: string, result: string) => ({ subject, result, text: "it is so", cure: "Cure it." })

const backlog = "`price.backlog` pays provers to stall. Remove it: price votes raise the price instead"
const assigned = "`market.assignedBlocks` pays honest provers less than an open race, beside one that withholds its " +
  "proofs. Remove it, and the rollup gets led runs"
const noGovernor = "`governor` is missing, and cannot be added later. Name the Safe that replaces validators and " +
  `upgrades the contracts. With "governor": "none", the validators' online keys have that power`
const aboveCap = (blockGas: string, cap: string, limit: number): string =>
  `\`blockGas\` is ${blockGas} gas, and provers are only known to bear ${cap} gas, by the proving-key folder's ` +
  `\`maxBlockGas\` or by the size of witnesses. Remove \`blockGas\`, or lower it to ${limit}`
const bonus = "the age bonus: it adds up to 0.013 ETH within 2 h to a full batch's 0.06 ETH, which can pay provers " +
  "to be late. Before you deploy, write `parameters.bonusCap` \"0.006 ETH\" and `bonusRamp` \"12 hours\" into rollup.json"
const earlyVotes = "`market.signalIdle` can never change, and is no longer than the 7m that provers wait for an " +
  "update. So provers can raise the price while they settle on time: remove the value"
const withCeiling = (problem: string): string =>
  `the price ceiling: ${problem}. Before you deploy, write \`price.ceiling\` "4 gwei" into rollup.json`
const twoBonds = "so an operator with two bonds can use one stall to vote for 6 times the floor"

const chains = { "real money": [1, 8_453], "a testnet": [11_155_111, 560_048], "development": [31_337, 1_337] }
const everywhere = Object.keys(chains)
const inPublic = ["real money", "a testnet"]
const withMoney = ["real money"]

/** Each row has a change, its reasons, and the chains on which they count. */
const ofBoth = [
  [{}, [], everywhere],
  [{ "file.market": undefined, "file.parameters.market": undefined }, [], everywhere],
  [{ "file.price.backlog": true }, [backlog], everywhere],
  [{ "file.market.assignedBlocks": true }, [assigned], everywhere],
  [{ "file.governor": undefined }, [noGovernor], inPublic],
  [{ "file.governor": undefined, "waivesGovernor": true }, [], everywhere],
  [{ systems: [{ id: "own" }, { id: "ultrahonk" }] }, [expect.stringMatching(/only for test chains/)], withMoney],
  [{ "file.blockGas": 70e6 }, [], everywhere],
  [{ "file.blockGas": 71e6 }, [aboveCap("71 million", "70 million", 70e6)], withMoney],
  [{ mistakes: ["one", "another"] }, ["one", "another"], withMoney],
  [{ "file.parameters.bonusCap": 13_000_000n * gwei }, [bonus], withMoney],
  [{ "file.parameters.market.signalIdle": 420 }, [earlyVotes], withMoney],
  [
    { "file.price.backlog": true, "file.market.assignedBlocks": true, "file.governor": undefined, "mistakes": ["one"] },
    [backlog, assigned, noGovernor, "one"],
    []
  ]
]

const ofSequencer = [
  [{ "file.blockGas": 900e6, "speed": {} }, [], everywhere],
  [{ "file.price.ceiling": 900n * gwei }, [], everywhere],
  [
    { "file.price.ceiling": undefined },
    [withCeiling("there is none, so a user who fills blocks raises the price without limit, and the rollup owes it")],
    withMoney
  ]
]

const largeBlock = "the chain allows 71 million gas in a block, and provers are only known to bear 70 million gas in " +
  "a batch. A batch has at least one block, so one costly block could stop settlement. Lower the L2's gas limit to 70,000,000."
const ofNode = (subject: string): string => `the source's ${subject}: it is so. Cure it.`

const ofSource = [
  [{ "file.source.traffic": undefined }, [], everywhere],
  [{ "file.blockGas": 96e6, "speed": {} }, [aboveCap("96 million", "95 million", 95e6)], withMoney],
  [{ "file.blockGas": 96e6, "speed": {}, "file.source.witnesses": false }, [], everywhere],
  [{ "file.source.traffic.gasLimit": 71e6 }, [largeBlock], withMoney],
  [{ findings: [finding("gas limit", "limit")] }, [ofNode("gas limit")], withMoney],
  [
    { "findings": [finding("gas limit", "limit")], "file.source.traffic.gasLimit": 71e6 },
    [ofNode("gas limit")],
    withMoney
  ],
  [{ findings: [finding("gas limit", "risk"), finding("batches", "limit")] }, [], everywhere],
  ...["final block", "chain id", "start"].map((subject) => {
    return [{ findings: [finding(subject, "fault"), finding("client", "fault")] }, [ofNode(subject)], withMoney]
  }),
  [{ findings: [finding("chain id", "risk")] }, [], everywhere],
  [{ "file.price.ceiling": undefined }, [withCeiling(`there is none, ${twoBonds}`)], withMoney],
  [{ "file.price.ceiling": 6n * gwei }, [withCeiling(`6 gwei limits no vote, ${twoBonds}`)], withMoney],
  [{ "file.price.ceiling": 6n * gwei - 1n }, [], everywhere],
  [{ "file.price.ceiling": undefined, "file.parameters.signalMax": 4_000_000 }, [], everywhere],
  [{ "file.source.schedule": { BULK_CALLS: 3 } }, [], everywhere],
  [
    { "file.source.schedule": { BULK_CALLS: 4 } },
    [expect.stringMatching(/^the gas schedule: .* rates up to 4\..* write precompile rates of at most 3 into/)],
    withMoney
  ],
  [
    { sizing: { usual: { wait: Infinity, updateSpan: 8_000, updateTime: 9_000 } } },
    [
      "settlement would fall behind for ever: the largest update covers 8 s of the chain, and takes 9 s. Remove the " +
      "sizes from the file, so that they follow from `settleWithin`"
    ],
    withMoney
  ]
]

describe.each([["a sequencer", sequencer, ofSequencer], ["a source", source, ofSource]])("with %s", (_, sound, own) => {
  it.each([...ofBoth, ...own])("%o", (changes, reasons, counting) => {
    const reasonsOn = (chainId: number) => [...refusalsOf(changed(sound, { ...changes, "file.l1.chainId": chainId }))]
    expect(reasonsOn(1)).toEqual(reasons)
    for (const [kind, chainIds] of counting.length === 0 ? [] : Object.entries(chains)) {
      for (const chainId of chainIds) expect(reasonsOn(chainId), kind).toEqual(counting.includes(kind) ? reasons : [])
    }
  })
})

it.each([
  [["Remove a. Or b."], "Remove a. Or b"],
  [["Remove a.", "Raise b"], "it has 2 unsafe values:\n- Remove a\n- Raise b"]
])("%j are listed as one text", (reasons, text) => {
  expect(refusalText(reasons)).toBe(text)
})
