/** What must hold after a plan's last fault. */
import { Effect } from "effect"
import { eventsIn } from "../ChainChecks.ts"
import { sleepUntil } from "../Faults.ts"
import { endOf } from "../Plan.ts"
import { feesPaidIn } from "./Signatures.ts"
import { finalityTime, proofDeadline, type World } from "./World.ts"

/** The seconds within which all is well again. */
const recoveryTime = 900

/** What each revert may add: the deadline, its announcement, and L1's finality. Two reverts count at most. */
const revertTime = proofDeadline + 120 + finalityTime

/** The last rollback of `docs/rollup/recovery.md`: the validators stop, and say what to do. */
const openAfterLostChain = Effect.fnUntraced(function*({ validators }) {
  const open = []
  for (const { alarms, name, service } of validators) {
    const offer = yield* Effect.orElseSucceed(service.offer, () => undefined)
    if (offer?.checkpoints.length > 0) open.push(`${name} still offers checkpoints`)
    const namesProcedure = alarms.some(({ cure, message }) => message.includes("has settled") && cure.includes("recovery.md"))
    if (!namesProcedure) open.push(`${name} names no procedure: ${alarms.map(({ message }) => message)}`)
  }
  return open
})

const openAfterSettling = Effect.fnUntraced(function*(blocks, { posters, validators }) {
  const { headId } = blocks.at(-1).state.registry
  const head = eventsIn(blocks, "CheckpointRegistered").findLast(({ checkpoint }) => checkpoint.id === headId).checkpoint
  const paid = feesPaidIn(blocks)
  const open = paid === head.totalProverFees ? [] : [`the posters have paid ${paid} wei for fees of ${head.totalProverFees}`]
  for (const { alarms, name, runsSince } of [...validators, ...posters]) {
    if (runsSince === Infinity) open.push(`${name} does not run`)
    open.push(...alarms.map(({ message }) => `${name} says: ${message}`))
  }
  for (const { name, service } of validators) {
    const witness = yield* Effect.orElseSucceed(service.ledger.witness(head.number), () => undefined)
    if (witness?.header.hash !== head.blockHash) open.push(`${name} does not serve L1's batch ${head.number}`)
  }
  return open
})

export const expectRecovery = Effect.fnUntraced(function*(world: World, { posters, provers, validators: all }) {
  const { journal, l1, plan, source } = world
  const end = Math.max(240, ...plan.faults.map(endOf))
  // The chain carries out a rollback with its next block.
  yield* sleepUntil(world, end + 15)
  const goal = source.blocks.length
  const validators = all.filter(({ isWanted }) => isWanted)

  const look = Effect.fnUntraced(function*(blocks) {
    const { tip } = blocks.at(-1).state
    const header = provers.map(({ proven }) => proven.get(tip.hash)).find(Boolean)
    const height = tip.number === 0 ? 0 : source.blocks.findIndex(({ hash }) => hash === header.transactionsRoot)
    if (height < 0) return { invariant: "reaction", end: "a dropped batch has settled", open: yield* openAfterLostChain({ validators }) }
    if (height < goal) return { invariant: "progress", open: [`L1 has settled block ${height}, and the faults ended at block ${goal}`] }
    return { invariant: "agreement", end: "all is well", open: yield* openAfterSettling(blocks, { posters, validators }) }
  })

  while (true) {
    const blocks = yield* l1.blocks
    const found = yield* look(blocks)
    if (found.open.length === 0) return journal.write("END", found.end)
    const reverts = Math.min(eventsIn(blocks, "CheckpointsReverted").length, 2)
    if (journal.now > end + recoveryTime + reverts * revertTime) return journal.violate(found.invariant, found.open.join("; "))
    yield* Effect.sleep("5 seconds")
  }
})
