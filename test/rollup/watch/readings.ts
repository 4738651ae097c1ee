/** A made-up reading of L1: block 4 is settled, and block 8 has waited since `start`. */
import { Duration } from "effect"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { activeAlarm } from "../../../src/platform/monitor/Health.ts"
import { conditionsOf, verdictOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { summarize } from "../../../src/rollup/watch/Summary.ts"

export const hour = 3_600_000
export const start = 1_800_000_000_000
export const eth = 10n ** 18n
export const [alice, bob, payer] = ["11", "22", "99"].map((byte) => `0x${byte.repeat(20)}`)

export const config = {
  parameters: {
    ...defaultParameters,
    market: { ...noMarketRules, refundMaxBaseFee: 100n, refundUpdateGas: 1_000, updateBlocks: 4 }
  },
  price: { floor: 10n ** 9n },
  blockTime: Duration.seconds(12),
  checkpointInterval: 4,
  settlementGas: { checkpoint: 200_000n }
}

const at = (hours) => ({ timestamp: BigInt((start + hours * hour) / 1_000) })
const checkpoint = (number, hours) => {
  const totals = { fees: BigInt(number) * eth / 8n, gas: BigInt(number) * 10n ** 7n }
  const sums = { totals, totalProverFees: totals.fees, totalProverGas: totals.gas }
  return {
    _tag: "CheckpointRegistered",
    at: at(hours),
    checkpoint: { id: number, parent: number - 4, number, ...sums }
  }
}

/** In 12 hours, the fees are 1 ETH, and the fund pays 0.25 ETH for half of the blocks. */
export const events = [
  checkpoint(0, -12),
  { _tag: "Reserved", at: at(-12), reserve: "settlement", lastBlock: 0, amount: 50n * eth },
  checkpoint(4, -6),
  { _tag: "StateUpdated", at: at(-5), from: { number: 0 }, to: { number: 4 }, submitter: alice },
  ...[alice, alice, alice, bob].map((account, i) => ({
    _tag: "Credited",
    at: at(-5),
    block: i + 1,
    account,
    kind: "leaf",
    amount: eth / 10n
  })),
  { _tag: "Credited", at: at(-5), block: 4, account: bob, kind: "bonus", amount: 1n },
  { _tag: "Released", at: at(-5), reserve: "settlement", amount: eth / 4n },
  checkpoint(8, 0)
]

export const readingOf = ({ after = 0, balance = 300n * eth, shown = events, ...l1State } = {}) => ({
  l1: { block: 1, time: start + after, baseFeeWei: 10n },
  events: shown,
  eventsUntil: start + after,
  account: { address: payer, balance },
  samples: [{ gasUsed: 0n, effectiveGasPrice: 0n }],
  l1State: {
    headId: 8,
    head: { number: 8, registeredAt: start + after },
    tip: 4,
    idleSince: start,
    revertDueAt: 0,
    turn: { isOn: false, holder: null, endsAt: 0 },
    idleFallback: 5 * hour,
    turnLength: hour / 2,
    proofDeadline: 24 * hour,
    hasVerifier: true,
    reverts: 0,
    floor: 0,
    deployedAt: start - 1_000 * hour,
    successor: null,
    governor: zeroAddress,
    pendingGovernor: zeroAddress,
    validatorCount: 4,
    unknownScheme: null,
    proverCount: 1,
    provers: [alice],
    multiplier: 1_000_000n,
    reserve: eth,
    fund: 2n * eth,
    owed: 0n,
    ...l1State
  }
})

export const summaryOf = ({ settledHeight, told, ...changes } = {}) => {
  return summarize({ ...readingOf(changes), settledHeight }, config, { plannedWait: hour, validators: [], ...told })
}

export const statusOf = (changes, isStale = false) => {
  const rollup = summaryOf(changes)
  const alarms = conditionsOf(rollup, config).map((cause) => activeAlarm(new Alarm({ cause, since: start })))
  const state = { alarms, isStale, rollup }
  return { ...state, verdict: verdictOf(state), program: "watch", chainId: 31_337, registry: bob, readAt: start }
}
