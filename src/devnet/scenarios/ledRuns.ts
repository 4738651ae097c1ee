/**
 * ST-12, OC-6: two provers book runs, and one of them has no node. The other one proves the absent leader's run,
 * waits for the end of the lead, and is paid for all of its work.
 */
import { Context, Duration, Effect } from "effect"
import { encodeFunctionData } from "viem"
import { sendFrom } from "../../chains/l1/account/Payer.ts"
import { type PaidContracts, payerOf, registerProver } from "../../chains/l1/account/Registration.ts"
import { stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { noMarketRules } from "../../domain/contracts/MarketRules.ts"
import { toAddress } from "../../domain/Hash.ts"
import { Settler } from "../../prover/roles/settler/Settler.ts"
import { operatorAccount } from "../Chain.ts"
import { defaultPolicy } from "../DevnetConfig.ts"
import { creditedIn, eventually, inWei, isA, mustHold, paced, scenarioParameters } from "./Scenario.ts"
import type { Scenario, Stage } from "./Scenario.ts"

const runBlocks = 2
const leadTime = 16

const parameters = scenarioParameters({ market: { ...noMarketRules, updateBlocks: runBlocks, leadTime } })

interface AwaitedRun {
  readonly first: number
  readonly last: number
  /** The end of the lead, in milliseconds since 1970. */
  readonly until: number
}

/** Books a run as a node would. Nothing else sends from the account, so its nonce shows whether that is done. */
const bookOnce = Effect.fnUntraced(function*(contracts: PaidContracts) {
  const data = encodeFunctionData({ abi: stateUpdateAbi, functionName: "book", args: [contracts.account.address] })
  const booking = { to: contracts.deployment.stateUpdate, data }
  let first: number | undefined
  const missing = (_: bigint, nonce: number) => Effect.succeed(nonce > (first ??= nonce) ? undefined : booking)
  yield* sendFrom(payerOf(contracts), { step: "booking a run", missing })
})

const seeWait = Effect.fnUntraced(function*({ devnet }: Stage) {
  const { account } = operatorAccount(1)
  yield* registerProver({ ...devnet, account })
  yield* bookOnce({ ...devnet, account })
  const status = Context.get(devnet.operators[0]!.node, Settler).changes()
  const run = yield* eventually(status, ({ activity }) => activity._tag === "AnotherProversRun" ? activity : undefined)
  const { first, last, leader } = run
  yield* mustHold(leader === toAddress(account.address), `it waits for ${leader}`)
  return [run, { leader, first, last }] as const
})

/** The update that begins with a block, and what it paid its submitter for the blocks' proofs. */
const updateFrom = ({ onL1 }: Stage, first: number) =>
  onL1((events) => {
    const update = events.filter(isA("StateUpdated")).find(({ from }) => from.number + 1 === first)
    return update && { update, leaves: creditedIn(events, update.at.transaction)(update.submitter, "leaf") }
  })

const seeTakeover = Effect.fnUntraced(function*(stage: Stage, { first, last, until }: AwaitedRun) {
  const { leaves, update: { at: { timestamp, transaction }, submitter, to } } = yield* updateFrom(stage, first)
  const secondsAfterLead = Number(timestamp) - until / 1_000
  yield* mustHold(secondsAfterLead >= 0, "L1 took the update during the lead")
  yield* mustHold(to.number <= last, `the update went beyond the run, to block ${to.number}`)
  yield* mustHold(leaves > 0n || (yield* stage.block(first)).proverFees === 0n, "L1 paid nothing for its proofs")
  return [undefined, {
    transaction,
    submitter: stage.nameOf(submitter),
    secondsAfterLead,
    leaves: inWei(leaves)
  }] as const
})

const seeOwnRun = Effect.fnUntraced(function*(stage: Stage, first: number) {
  const { update: { at: { transaction }, submitter, to } } = yield* updateFrom(stage, first)
  yield* mustHold(to.number < first + runBlocks, `the update went beyond the run, to block ${to.number}`)
  return [undefined, { transaction, leader: stage.nameOf(submitter), first, last: to.number }] as const
})

export const ledRuns: Scenario = {
  name: "led-runs",
  within: Duration.minutes(4),
  configure: (config) => ({
    ...config,
    parameters,
    ledger: paced(config, Duration.seconds(4)),
    blocksPerUpdate: runBlocks,
    operators: [{ ...defaultPolicy, redundancy: false }]
  }),
  play: Effect.fnUntraced(function*(stage) {
    const run = yield* stage.see("a prover waits for a leader that has no node", seeWait(stage))
    yield* stage.see("it settles that run after the lead, and is paid for its proofs", seeTakeover(stage, run))
    yield* stage.see("it leads the next run", seeOwnRun(stage, run.last + 1))
  })
}
