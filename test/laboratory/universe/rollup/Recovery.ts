/** What must hold after a plan's last fault, and after all that the team has done about it. */
import { Effect } from "effect"
import { sumOf } from "../../../../src/domain/Amount.ts"
import { eventsIn } from "../ChainChecks.ts"
import { sleepUntil } from "../Faults.ts"
import { endOf } from "../Plan.ts"
import { faultsAt } from "./Plan.ts"
import { feesPaidIn } from "./Signatures.ts"
import type { Parties, Team } from "./Team.ts"
import { settledHeight } from "./Waits.ts"
import { finalityTime, headIn, proofDeadline, successionDelay, type World } from "./World.ts"

/** The seconds within which all is well again. */
const recoveryTime = 900

/** What each revert may add: the deadline, its announcement, and L1's finality. Two reverts count at most. */
const revertTime = proofDeadline + 120 + finalityTime

/** What each of the team's procedures may add. Four count at most. */
const procedureTime = 420

/** The fees of the blocks that a successor has skipped, which nobody gets. */
const skippedFees = (blocks): bigint =>
  sumOf(
    eventsIn(blocks, "Resumed").map(({ at }) => {
      return blocks[at.block].state.claimed.fees - blocks[at.block - 1].state.claimed.fees
    })
  )

const openAfterSettling = Effect.fnUntraced(function*(blocks, { posters, source, validators }) {
  const head = headIn(blocks)
  const paid = feesPaidIn(blocks)
  const due = head.totalProverFees - skippedFees(blocks)
  const open = paid === due ? [] : [`the posters have paid ${paid} wei for fees of ${due}`]
  for (const { alarms, name, runsSince } of [...validators, ...posters]) {
    if (runsSince === Infinity) open.push(`${name} does not run`)
    // The operators of a chain that has ended are told that it brings nothing new.
    const unexplained = alarms.filter(({ cause }) =>
      !source.hasEnded || !["SourceIdle", "ChainIdle"].includes(cause._tag)
    )
    open.push(...unexplained.map(({ message }) => `${name} says: ${message}`))
  }
  for (const validator of validators) {
    const header = yield* validator.headerOf(head.number)
    if (header?.hash !== head.blockHash) open.push(`${validator.name} does not serve L1's batch ${head.number}`)
  }
  return open
})

export const expectRecovery = Effect.fnUntraced(function*(world: World, parties: Parties, team: Team) {
  const { journal, l1, plan, source } = world
  const { posters, provers } = parties
  const installed = faultsAt(plan, "Upgrade").map(({ at }) => at + successionDelay)
  const end = Math.max(240, plan.endsAt ?? 0, ...installed, ...[...plan.faults, ...plan.traffic ?? []].map(endOf))
  // The chain carries out a rollback with its next block.
  yield* sleepUntil(world, end + 15)
  const faultsEnded = source.blocks.length - (source.hasEnded ? 1 : 0)
  const validators = parties.validators.filter(({ isWanted }) => isWanted)
  const report = (defect) => Effect.sync(() => journal.violate("defect", defect.stack))
  yield* Effect.forkScoped(Effect.catchDefect(team.run(), report))

  const look = Effect.fnUntraced(function*(blocks) {
    const { tip } = blocks.at(-1).state
    const height = settledHeight(world, provers, tip)
    const goal = Math.max(faultsEnded, team.doneAt)
    if (height >= goal) {
      return { invariant: "agreement", open: yield* openAfterSettling(blocks, { posters, source, validators }) }
    }
    const settled = height < 0 ? `no true batch after batch ${tip.number}` : `block ${height}`
    const wanted = goal === Infinity ? "a procedure does not end" : `faults and procedures ended at block ${goal}`
    return { invariant: "progress", open: [`L1 has settled ${settled}, and ${wanted}`] }
  })

  while (true) {
    const blocks = yield* l1.blocks
    const found = yield* look(blocks)
    if (!team.isIdle) found.open.push("the team has work left")
    if (found.open.length === 0) return journal.write("END", "all is well")
    // A revert has taken most of its time when it is announced.
    const reverts = Math.min(eventsIn(blocks, "RevertAnnounced").length, 2)
    const usual = end + recoveryTime + reverts * revertTime + Math.min(team.begun, 4) * procedureTime
    const deadline = plan.realDelays ? plan.faults[0].at + 2 * 3_600 : usual
    if (journal.now > deadline) return journal.violate(found.invariant, found.open.join("; "))
    yield* Effect.sleep("5 seconds")
  }
})
