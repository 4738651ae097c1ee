/** A real `lignum watch`, which must not say that all is well while a validator can tell it of an overdue block. */
import { Context, Effect, Layer, Logger } from "effect"
import { observe } from "../../../../src/domain/contracts/Settlement.ts"
import { zeroAddress } from "../../../../src/domain/Hash.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { KnownTerms } from "../../../../src/rollup/terms/KnownTerms.ts"
import { Watcher } from "../../../../src/rollup/watch/Watcher.ts"
import { faultsAt } from "./Plan.ts"
import type { ValidatorParty } from "./ValidatorParty.ts"
import type { World } from "./World.ts"

/** The seconds for a validator's look at its node, and for the watcher's next reading. */
const slack = 45

const millis = (seconds) => 1_000 * Number(seconds)

/** Stands in for `Reader.ts`, which needs an EVM. Its provider has no faults. */
const readingOf = (blocks) => {
  const { baseFee, number, state, timestamp } = blocks.at(-1)
  const { office, parameters, registry, systems, vault } = state
  const seen = observe(state, timestamp, [])
  const head = registry.records.get(registry.headId)
  const l1State = {
    stateUpdate: office.stateUpdate,
    headId: registry.headId,
    head: { number: head.number, registeredAt: millis(head.registeredAt) },
    tip: seen.tip.number,
    tipHash: seen.tip.hash,
    reverts: seen.generation,
    floor: registry.floor,
    deployedAt: millis(blocks[0].timestamp),
    idleSince: millis(seen.idleSince),
    revertDueAt: millis(seen.revertDueAt),
    turn: { isOn: seen.turn.inFallback, holder: null, endsAt: millis(seen.turn.endsAt) },
    idleFallback: millis(parameters.idleFallback),
    turnLength: millis(parameters.turnLength),
    proofDeadline: millis(parameters.proofDeadline),
    hasVerifier: systems.size > 0,
    successor: null,
    governor: registry.governor ?? zeroAddress,
    pendingGovernor: zeroAddress,
    validatorCount: registry.validators,
    proverCount: seen.provers.length,
    provers: seen.provers.map(({ prover }) => prover),
    multiplier: seen.signal.multiplier,
    reserve: vault.protocolReserve,
    fund: vault.settlementFund,
    owed: seen.owed
  }
  const l1 = { block: number, time: millis(timestamp), baseFeeWei: baseFee }
  return {
    l1,
    l1State,
    events: blocks.flatMap(({ events }) => events),
    eventsUntil: l1.time,
    account: null,
    samples: []
  }
}

/** Since when a validator has had a final block after the tip, by the hash of that block. */
const firstUnsettled = Effect.fnUntraced(
  function*(world: World, validator: ValidatorParty, seenAt: Map<string, number>) {
    const { journal, l1, source } = world
    const node = source.nodeOf(validator.name)
    const final = yield* node.finalHeight
    for (const { hash } of source.blocks.slice(0, final + 1)) if (!seenAt.has(hash)) seenAt.set(hash, journal.now)
    const { tip } = (yield* l1.blocks).at(-1).state
    const height = yield* validator.service.heightOf(tip)
    return height === null || height >= final ? undefined : seenAt.get((yield* node.block(height + 1)).hash)
  },
  Effect.orElseSucceed(() => undefined)
)

export const watchRollup = Effect.fnUntraced(function*(world: World, validators: ReadonlyArray<ValidatorParty>) {
  const { journal, l1, network, plan } = world
  const join = world.joinOf("watch")
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const terms = yield* KnownTerms.follow(join.rollup, world.termsOf("watch"))
  const parts = { reader: { read: Effect.map(l1.blocks, readingOf) }, alarms, http: network.clientOf("watch") }
  const watcher = new Watcher({ program: "watch", join, terms, url: "" }, parts)
  const listed = validators.filter(({ name }) => join.validators.some(({ url }) => url.endsWith(name)))
  const seenAt = new Map(listed.map((validator) => [validator, new Map<string, number>()]))
  const hasHad = (tag, { name }) => faultsAt(plan, tag, name).some(({ at }) => at <= journal.now)
  const firstFault = Math.min(...plan.faults.map(({ at }) => at))
  let wasOverdue = false

  while (true) {
    yield* Effect.sleep("12 seconds")
    const { tip } = (yield* l1.blocks).at(-1).state
    yield* watcher.refresh
    const { alarms: raised, rollup: { progress }, verdict } = yield* watcher.status
    const alarm = raised.find(({ code }) => code === "SettlementOverdue")
    if (wasOverdue !== (alarm !== undefined)) journal.write("watch", alarm?.message ?? "no block is overdue")
    wasOverdue = alarm !== undefined
    if (wasOverdue && journal.now < firstFault) journal.violate("alarm without cause", alarm.message)

    const running = listed.filter(({ runsSince }) => runsSince < journal.now - slack)
    const looks = running.map((validator) => firstUnsettled(world, validator, seenAt.get(validator)))
    const times = yield* Effect.all(looks, { concurrency: "unbounded" })
    if ((yield* l1.blocks).at(-1).state.tip.hash !== tip.hash) continue
    for (const [i, validator] of running.entries()) {
      const waited = journal.now - (times[i] ?? Infinity)
      const target = progress.plannedWait / 1_000
      if (waited <= target + slack || hasHad("Unreachable", validator)) continue
      // A node that was slow or down tells of a block late, and a lost folder has lost its times.
      const isExact = !hasHad("Source", validator) && !hasHad("Folder", validator)
      if (isExact && waited > 2 * target + slack ? wasOverdue : verdict.level !== "well") continue
      const known = `${validator.name} has had an unsettled block for ${Math.round(waited)} s`
      journal.violate("silent wait", `${known}, and watch says "${verdict.text}"`)
    }
  }
}, Effect.provide(Logger.layer([])))
