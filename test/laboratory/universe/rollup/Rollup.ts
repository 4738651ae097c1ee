/** Plays a plan of the rollup's side, and checks the invariants that must hold at every moment. */
import { Effect, Stream } from "effect"
import { sumOf } from "../../../../src/domain/Amount.ts"
import { doneTwice, lostMoney } from "../ChainChecks.ts"
import type { Invariant, Journal } from "../Journal.ts"
import { endOf } from "../Plan.ts"
import { expectWithin } from "../Recovery.ts"
import { StreamReader } from "../Streams.ts"
import { unnamedCause } from "./Blame.ts"
import { playFault } from "./Faults.ts"
import { faultsAt, posterNames, proverNames, type RollupPlan, validatorNames } from "./Plan.ts"
import { PosterParty } from "./PosterParty.ts"
import { ProverParty } from "./ProverParty.ts"
import { expectRecovery } from "./Recovery.ts"
import { replacedBatches } from "./Replacements.ts"
import { Signatures } from "./Signatures.ts"
import { type Parties, Team } from "./Team.ts"
import { copyFiles, ValidatorParty } from "./ValidatorParty.ts"
import { watchRollup } from "./Watching.ts"
import { lateBlock } from "./Waits.ts"
import { openWorld, seats, type World } from "./World.ts"

/** A run is shorter than a day. Each poster counts its own payments, from the moment that it has a limit. */
const beyondLimit = ({ signed }: World, blocks): string | undefined => {
  const payments = blocks.flatMap(({ transactions }) => transactions)
    .filter(({ error, hash }) => !error && signed.get(hash)?.limit !== undefined)
    .map(({ hash, transaction }) => ({ ...signed.get(hash), amount: transaction.call.amount ?? 0n }))
  for (const [poster, own] of Map.groupBy(payments, ({ by }) => by)) {
    const paid = sumOf(own.map(({ amount }) => amount))
    if (paid > own.at(-1).limit) return `${poster} has paid ${paid} wei, and its limit is ${own.at(-1).limit}`
  }
  return undefined
}

/** Returns the checks that follow each L1 block. */
const monitor = (world: World, { posters, provers }: Parties, signatures: Signatures, team: Team) => {
  const { journal, l1, plan } = world
  const report = (invariant: Invariant, found: string | undefined) => found && journal.violate(invariant, found)
  const firstFault = Math.min(...plan.faults.map(({ at }) => at))
  const written = new Set<string>()
  let head = { id: "", since: 0 }
  return Effect.map(l1.blocks, (blocks) => {
    for (const { hash, number, state, transactions } of blocks.filter((block) => !written.has(block.hash))) {
      written.add(hash)
      for (const { error, transaction: { call, nonce, sender } } of transactions) {
        const what = `${call.kind} ${call.checkpoint?.number ?? call.amount ?? ""}`.trim()
        journal.write(
          "L1",
          `block ${number}: ${what} by …${sender.slice(-4)} with nonce ${nonce}: ${error ?? `tip ${state.tip.number}`}`
        )
      }
    }
    const { headId } = blocks.at(-1).state.registry
    if (headId !== head.id) head = { id: headId, since: journal.now }
    report("money", lostMoney(blocks))
    report("once", doneTwice(blocks) ?? signatures.overpaid(blocks))
    if (journal.now < firstFault) report("calm", lateBlock(world, provers, blocks.at(-1).state.tip))
    report("proofs count", replacedBatches(world, provers, blocks))
    report("limits", beyondLimit(world, blocks))
    for (const poster of posters) {
      const unnamed = unnamedCause(world, poster, Math.max(head.since, team.actedAt))
      // When a fault ends, its alarms end, and the next checkpoint still takes some L1 blocks.
      const isCatchingUp = plan.faults.some((fault) => endOf(fault) <= journal.now && journal.now < endOf(fault) + 120)
      if (!isCatchingUp) report("silent stall", unnamed)
    }
    if (journal.warning?.second < firstFault) report("alarm without cause", journal.warning.text)
    report("defect", journal.lines.find((line) => line.includes("failed and will restart")))
  })
}

export const playRollup = Effect.fnUntraced(function*(plan: RollupPlan, journal: Journal) {
  const world = yield* openWorld(plan, journal)
  // A cut replaces a batch that provers may have proven. One that is just preparing its update logs that once.
  if (plan.closeOnPause) journal.excused = /^proving the ancestry .* has another block with that number/
  const signatures = new Signatures(world)
  world.network.onSigned = signatures.hear

  const names = faultsAt(plan, "HandOver").length > 0 ? validatorNames : seats.before
  const validators = names.map((name) => new ValidatorParty(world, name))
  for (const validator of validators) validator.folder = yield* copyFiles()
  const posters = posterNames.map((name) => new PosterParty(world, name))
  const provers = yield* Effect.forEach(proverNames, (name) => ProverParty.make(world, name))
  const parties = [...validators, ...posters, ...provers]

  const team = new Team(world, { posters, provers, validators }, signatures)
  const check = monitor(world, { posters, provers, validators }, signatures, team)
  const reader = new StreamReader(journal, provers[0].operator)
  const life = Effect.all([
    reader.follow(faultsAt(plan, "Provider").some(({ how }) => how === "prunedLogs")),
    // Processes do not start in step.
    Effect.forEach(parties, (party) => Effect.delay(party.restart(), 700)),
    ...plan.faults.map((fault) => playFault(world, parties, signatures, fault)),
    ...validators.map(({ operate }) => operate),
    watchRollup(world, validators),
    Stream.runForEach(world.l1.changes, () => check)
  ], { concurrency: "unbounded" })
  const unheard = Effect.map(world.l1.blocks, (blocks) => reader.differenceTo(blocks, blocks.length - 3))
  const recovery = expectRecovery(world, { posters, provers, validators }, team)
  const ending = Effect.andThen(recovery, expectWithin(world, 180, "stream", unheard))
  yield* Effect.raceAllFirst([life, journal.violation, ending])
}, Effect.scoped)
