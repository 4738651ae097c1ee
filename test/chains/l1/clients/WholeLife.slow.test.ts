// @module-tag realtime
/** All that a rollup's programs ever ask of L1, behind the strictest combination of the five clients. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseEther, parseGwei, parseTransaction, toHex } from "viem"
import { fillSettlementFund } from "../../../../src/chains/l1/account/Registration.ts"
import { decodeUpdateRange } from "../../../../src/chains/l1/Calls.ts"
import { l1Accounts } from "../../../../src/devnet/Chain.ts"
import { defaultParameters, ProtocolParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { strictest } from "./profiles.ts"
import { withWholeRollup } from "./WholeRollup.ts"

/** Led runs, as `configure` sets them up. Minutes stand for hours, except for the deadline that a day must not pass. */
const parameters = new ProtocolParameters({
  ...defaultParameters,
  idleFallback: 300,
  turnLength: 120,
  redundancyWindow: 600,
  proofDeadline: 3 * 86_400,
  signalEpoch: 600,
  signalCap: 10_000,
  minUpdates: 1,
  submissionGas: 0,
  market: {
    refundMaxBaseFee: parseGwei("100"),
    refundBlockGas: 260_000,
    refundUpdateGas: 300_000,
    minPot: 10n ** 14n,
    updateBlocks: 2,
    updateInterval: 0,
    rollover: true,
    assignedBlocks: false,
    signalIdle: 90,
    leadTime: 60
  }
})

function* life(
  { alarms, awaitEvent, call, deployment, makeProver, providerFor, sent, skipDay, startPoster, startValidator }
) {
  const first = yield* makeProver(0)
  const second = yield* makeProver(1)
  const { address } = first.account
  const updates = () =>
    [...new Set(sent)].map((raw) => parseTransaction(raw)).filter(({ data = "0x" }) => decodeUpdateRange(data))
  /** Waits for the next update, and prices it out of L1's blocks. */
  const holdUpdate = Effect.gen(function*() {
    for (const before = updates().length; updates().length === before;) yield* Effect.sleep(100)
    yield* call("anvil_setNextBlockBaseFeePerGas", toHex(4n * updates().at(-1).maxFeePerGas))
    return updates().at(-1)
  }).pipe(Effect.timeout("10 minutes"))

  const { url, use } = providerFor("deploy")
  yield* use(fillSettlementFund({ account: l1Accounts.sequencer, deployment, url }, parseEther("1")))
  yield* Effect.all([first.register, second.register])
  const stopRollup = Effect.all([yield* startValidator(), yield* startPoster()])
  const stopBoth = Effect.all([yield* first.start({ claimAtLeast: 1n }), yield* second.start()])
  const together = ["RunBooked", "StateUpdated", "RedundancyProven", "Claimed"]
  yield* Effect.forEach(together, (tag) => awaitEvent(tag), { concurrency: "unbounded" })
  yield* stopBoth

  let stop = yield* first.start({ provingCost: 10n ** 18n })
  yield* Effect.all([awaitEvent("Flagged"), awaitEvent("MultiplierRaised")], { concurrency: "unbounded" })
  yield* stop

  yield* Effect.sleep(1_000 * parameters.idleFallback)
  stop = yield* first.start({ when: "turns" })
  yield* awaitEvent("UpdatedInTurn")
  yield* stop

  stop = yield* first.start()
  const { maxFeePerGas, nonce } = yield* holdUpdate
  const { at } = yield* awaitEvent("StateUpdated")
  const included = yield* call("eth_getTransactionByHash", at.transaction)
  assert.deepStrictEqual(
    [Number(included.nonce), BigInt(included.maxFeePerGas) > maxFeePerGas],
    [nonce, true],
    "the node has replaced its update"
  )

  // While all programs are down, a wallet replaces the node's update. No state of that block is left after a day.
  const stranded = yield* holdUpdate
  yield* Effect.all([stop, stopRollup])
  const fees = { maxFeePerGas: 10n * stranded.maxFeePerGas, maxPriorityFeePerGas: 10n * stranded.maxPriorityFeePerGas }
  const empty = {
    type: "eip1559",
    chainId: deployment.chainId,
    to: address,
    gas: 21_000n,
    nonce: stranded.nonce,
    ...fees
  }
  yield* call("eth_sendRawTransaction", yield* Effect.promise(() => first.account.signTransaction(empty)))
  yield* skipDay
  yield* Effect.all([startValidator(), startPoster(), first.start()])
  const { checkpoint } = yield* awaitEvent("CheckpointRegistered", undefined, 5)
  yield* awaitEvent("StateUpdated", ({ to }) => to.number >= checkpoint.number, 5)
  assert.deepStrictEqual([...alarms], [])
}

it("registering, booking, settling, a redundant proof, a claim, a vote, a turn, replacements, and a restart after a day", () =>
  withWholeRollup("life", strictest, life, parameters))
