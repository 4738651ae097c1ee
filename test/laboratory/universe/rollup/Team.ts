/**
 * The rollup's team and the validators' operators. They read the alarms, and do what those and the manual say: see
 * `docs/rollup/recovery.md` and `decisions.md`. They begin when the plan's faults are over.
 *
 * The team reads the alarms every 30 seconds, and acts on each alarm that it has seen twice in a row. The log marks
 * that with `TEAM`. Unlike the runbook, it deletes a wrong `batches.db` at all validators at once, which may make a
 * ledger restart necessary.
 */
import { Effect } from "effect"
import { revertDueAt } from "../../../../src/domain/contracts/Turns.ts"
import { firstRulesOf, termsAt } from "../../../../src/domain/source/Terms.ts"
import { eventsIn } from "../ChainChecks.ts"
import { Decisions } from "./Decisions.ts"
import { validatorsIn } from "./ContractViews.ts"
import { faultsAt } from "./Plan.ts"
import type { PosterParty } from "./PosterParty.ts"
import type { ProverParty } from "./ProverParty.ts"
import { pace, provableGas } from "./SourceChain.ts"
import type { Signatures } from "./Signatures.ts"
import { copyFiles, type ValidatorParty } from "./ValidatorParty.ts"
import { headIn, successionDelay, type World } from "./World.ts"

export interface Parties {
  readonly validators: ReadonlyArray<ValidatorParty>
  readonly posters: ReadonlyArray<PosterParty>
  readonly provers: ReadonlyArray<ProverParty>
}

const restart = (parties, meanwhile = (_party) => Effect.void) =>
  Effect.forEach(parties, (party) => party.restart(meanwhile(party)), { concurrency: "unbounded" })

const deleting = (files?: ReadonlyArray<string>) => (validator: ValidatorParty) =>
  Effect.map(copyFiles(files), (empty) => Object.assign(validator.folder, empty))

const causeAt = (parties, code: string) => {
  return parties.flatMap(({ alarms }) => alarms).find(({ cause }) => cause._tag === code)?.cause
}

export class Team {
  /** The procedures that it has begun. */
  begun = 0
  /** The second at which it began the last one. That ends the alarms, and the next checkpoint takes its usual time. */
  actedAt = 0
  /** The chain's height when it finished the last one. Infinite during one. */
  doneAt = 0
  /** Whether its last look found nothing to do. */
  isIdle = false
  readonly #world: World
  readonly #parties: Parties
  readonly #signatures: Signatures
  readonly #decisions: Decisions

  constructor(world: World, parties: Parties, signatures: Signatures) {
    this.#world = world
    this.#parties = parties
    this.#signatures = signatures
    this.#decisions = new Decisions(world)
  }

  /** Each procedure says whether it is due, and returns its steps if so. It must be due at two looks in a row. */
  readonly run = Effect.fnUntraced(function*(this: Team) {
    const { journal, l1, source } = this.#world
    const procedures = {
      "use another batches.db": () => this.#useAnotherFile(),
      "recover from stolen keys": (blocks) => this.#replaceKeys(blocks),
      "restart the ledger": (blocks) => this.#restartLedger(blocks),
      "cut smaller batches": () => this.#cutSmaller(),
      "revert early": (blocks) => this.#revertEarly(blocks),
      "give up the upgrade": () => this.#giveUpUpgrade(),
      "accept the debt": () => this.#acceptDebt(),
      "raise the limit on payments": () => this.#raiseLimit(),
      "send a transaction": (blocks) => this.#sendTransaction(blocks)
    }
    let before = []
    while (true) {
      const blocks = yield* l1.blocks
      const all = yield* Effect.forEach(Object.entries(procedures), ([name, look]) => {
        return Effect.map(look(blocks), (steps) => ({ name, steps }))
      })
      const due = all.filter(({ steps }) => steps !== undefined)
      this.isIdle = due.length === 0
      const { name, steps } = due.find((each) => before.includes(each.name)) ?? {}
      before = steps === undefined ? due.map((each) => each.name) : []
      if (steps !== undefined) {
        journal.write("TEAM", name)
        Object.assign(this, { begun: this.begun + 1, actedAt: journal.now, doneAt: Infinity })
        const report = ({ message }) => Effect.sync(() => journal.violate("reaction", `cannot ${name}: ${message}`))
        yield* Effect.catch(steps, report)
        this.doneAt = source.blocks.length - (source.hasEnded ? 1 : 0)
      }
      yield* Effect.sleep("30 seconds")
    }
  })

  get #validators(): ReadonlyArray<ValidatorParty> {
    return this.#parties.validators.filter(({ isWanted }) => isWanted)
  }

  #useAnotherFile() {
    const refused = this.#validators.filter(({ refusal }) => refusal?.includes("made with another configuration"))
    return Effect.succeed(refused.length > 0 ? restart(refused, deleting(["batches.db", "witnesses"])) : undefined)
  }

  /** The thief has had their machines, so the validators begin with new keys and empty folders. */
  #replaceKeys(blocks) {
    const { epoch } = validatorsIn(blocks)
    const isForged = ({ at, checkpoint }) =>
      checkpoint.number > 0 && !this.#signatures.hasSigned(checkpoint) &&
      blocks[at.block].state.registry.epoch >= (this.#world.team.safeFrom ?? 0n)
    // The keys stay stolen when the alarm ends, so the team reads the logs.
    const isNamed = this.#world.journal.lines.some((line) => line.includes(`"Recover from stolen keys"`))
    if (!isNamed || !eventsIn(blocks, "CheckpointRegistered").some(isForged)) return Effect.undefined
    return Effect.succeed(Effect.gen({ self: this }, function*() {
      const world = this.#world
      const next = world.seated().map((name) => ({ pair: world.keyOf(name, true), url: `http://${name}` }))
      yield* this.#decisions.handOver(next)
      world.team.safeFrom = epoch + 1n
      yield* restart(this.#validators, deleting())
    }))
  }

  /** If a validator has the settled batch, and its node agrees, then the others must go on without a restart. */
  readonly #restartLedger = Effect.fnUntraced(function*(this: Team, blocks) {
    const { tip } = blocks.at(-1).state
    const asksForRestart = ({ cause, cure, message, severity }) =>
      severity === "blocking" && cure.includes(`"Restart the ledger"`) &&
      (cause._tag !== "SourceForked" || message.includes("has settled"))
    const stuck = this.#validators.filter(({ alarms }) => alarms.some(asksForRestart))
    if (stuck.length < 2) return undefined
    for (const validator of this.#validators) {
      const header = yield* validator.headerOf(tip.number)
      if (header?.hash === tip.hash && this.#world.source.heightOf(header) >= 0) return undefined
    }
    return this.#restartSteps()
  })

  readonly #restartSteps = Effect.fnUntraced(function*(this: Team) {
    const { l1, source } = this.#world
    const { posters, provers } = this.#parties
    const setFlag = (restartAt) => restart(this.#validators, (each) => Effect.sync(() => each.restartAt = restartAt))
    const untilL1 = (until) => Effect.repeat(Effect.delay(l1.blocks, "5 seconds"), { until })
    yield* this.#decisions.switchOff()

    const before = yield* l1.blocks
    const batch = Math.max(headIn(before).number, before.at(-1).state.tip.number) + 1
    yield* setFlag({ batch, height: source.blocks.length - 1 })
    const after = yield* untilL1((blocks) => headIn(blocks).number >= batch)

    const registered = eventsIn(after.slice(before.length), "CheckpointRegistered")
    const { checkpoint } = registered.find((each) => each.checkpoint.number >= batch)
    const install = yield* this.#decisions.resumeAt(checkpoint)
    yield* Effect.sleep(1_000 * (successionDelay + 15))
    yield* install
    yield* restart([...provers, ...this.#world.plan.market ? posters : []])
    yield* setFlag(undefined)
  })

  /** The first batch that a prover's alarm calls too large. */
  #tooLarge(): number | undefined {
    const causes = this.#parties.provers.flatMap(({ causes }) => causes)
    const failures = causes.filter(({ _tag, failure }) => _tag === "JobQuarantined" && failure.includes("too large"))
    return failures.length === 0 ? undefined : Math.min(...failures.map(({ subject }) => Number(/\d+/.exec(subject))))
  }

  /** `terms change --block-gas --from-batch --replace`. */
  #cutSmaller() {
    const { changes, joinOf } = this.#world
    const fromBatch = this.#tooLarge()
    const terms = fromBatch && termsAt(firstRulesOf(joinOf("poster-1")), changes, fromBatch)
    if (!(terms?.blockGas > provableGas)) return Effect.undefined
    return Effect.succeed(Effect.sync(() => changes.push({ ...terms, fromBatch, blockGas: provableGas })))
  }

  /** The governor acts when the next batch is too large, or when a quorum of the validators says that it is dropped. */
  #revertEarly(blocks) {
    const { state } = blocks.at(-1)
    const messages = this.#validators.map(({ alarms }) => alarms.map(({ message }) => message).join())
    const dropped = messages.flatMap((text) =>
      /contradicts batch (\d+), which L1 has a checkpoint of/.exec(text)?.[1] ?? []
    )
    const from = this.#tooLarge() === state.tip.number + 1 ? state.tip.number + 1 : Number(dropped[2])
    const isOpen = state.tip.number < from && from <= headIn(blocks).number &&
      revertDueAt(state.tip, state.parameters) === 0n
    if (!this.#world.plan.governor || !isOpen) return Effect.undefined
    // L1 may change between the team's steps, and the commands then say so.
    const note = ({ message }) => Effect.sync(() => this.#world.journal.write("review", message))
    return Effect.succeed(Effect.catchTag(this.#decisions.revert(from), ["DecisionRefused", "ProviderError"], note))
  }

  #giveUpUpgrade() {
    const { posters } = this.#parties
    const isLate = posters.some(({ alarms }) => alarms.some(({ message }) => message.includes("remove --install")))
    const removing = Effect.sync(() => this.#world.team.install = undefined)
    return Effect.succeed(isLate ? Effect.andThen(removing, restart(posters)) : undefined)
  }

  #acceptDebt() {
    const { posters } = this.#parties
    const debt = causeAt(posters, "DebtNotAccepted")?.debt
    const accepting = Effect.sync(() => this.#world.team.acceptedDebt = debt)
    return Effect.succeed(debt === undefined ? undefined : Effect.andThen(accepting, restart(posters)))
  }

  /** Without a rollback or a revert, the last blocks must settle by themselves. */
  #sendTransaction(blocks) {
    const { plan, source } = this.#world
    const isAsked = this.#parties.posters.some(({ alarms }) =>
      alarms.some(({ cure }) => cure.includes("Send a transaction"))
    )
    if (!isAsked || !source.hasEnded) return Effect.undefined
    const isExcused = faultsAt(plan, "Rollback").length > 0 || eventsIn(blocks, "CheckpointsReverted").length > 0
    const sending = Effect.andThen(Effect.sync(() => source.hasTransaction = true), Effect.sleep(1_000 * pace))
    return Effect.succeed(isExcused ? sending : Effect.fail({ message: "nothing explains why the chain needs one" }))
  }

  #raiseLimit() {
    const { posters } = this.#parties
    const cause = causeAt(posters, "PaymentsLimited")
    const raising = Effect.sync(() => this.#world.team.dailyPayments = 100n * (cause.limit + cause.unpaid))
    return Effect.succeed(cause && Effect.andThen(raising, restart(posters)))
  }
}
