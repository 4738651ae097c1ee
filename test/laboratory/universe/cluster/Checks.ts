/**
 * The invariants of a cluster. `Invariant` in `../Journal.ts` explains each. Times are in seconds.
 */
import { Effect } from "effect"
import { transactionOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { lacksOf, roleNeeds } from "../../../../src/prover/cluster/Relief.ts"
import { endOf, isActive } from "../Plan.ts"
import { controls, proves } from "./Plan.ts"

/** From an alarm until its work has moved. */
const movesWithin = 300

/** The same, with the time until the alarm, and that of a proof and an update. */
const settlesWithin = 90 + movesWithin + 210

/** For so long after a fault, a host may still have its alarm. Beside another hidden fault, it may doubt its probes. */
const afterEffects = ({ dependency, how, lasts }, active) => {
  const isDoubted = how === "hidden" &&
    active.some((other) => other.how === "hidden" && other.dependency === dependency)
  return isDoubted ? 330 + Math.max(300, 4 * lasts) : how === "slow" ? 0 : 330
}

/** What may be done only once, whichever host does it. */
export class Deeds {
  readonly #done = new Set<string>()
  readonly #journal

  constructor(journal) {
    this.#journal = journal
  }

  once(deed: string): void {
    if (this.#done.has(deed)) this.#journal.violate("once", `the cluster ${deed} twice`)
    this.#done.add(deed)
  }

  /** The same bytes may be sent again, and a replacement keeps its nonce. */
  watching(l1) {
    const note = ({ nonce, raw }) => {
      const { call } = transactionOf(raw)
      if (call.kind !== "update" || this.#done.has(`nonce ${nonce}`)) return
      this.#done.add(`nonce ${nonce}`)
      this.once(`sends an update from block ${call.update.statement.from.number}`)
    }
    return { ...l1, send: (signed) => Effect.tap(l1.send(signed), () => Effect.sync(() => note(signed))) }
  }
}

/** Looks at the cluster again and again. Each check returns what is wrong, if that has lasted. */
export class Checks {
  readonly #run
  readonly #hosts
  readonly #since = new Map<string, number>()
  #seen = new Set<string>()

  constructor(run, hosts) {
    this.#run = run
    this.#hosts = hosts
  }

  look({ alarms, holders, jobs, tip }): void {
    const { journal } = this.#run
    const sound = this.#hosts.filter((host) => this.#isSound(host))
    const canWork = sound.some(({ kind }) => controls(kind)) && sound.some(({ kind }) => proves(kind))
    if (canWork) this.#limit("progress", `the tip stays at ${tip} beside sound hosts`, settlesWithin)
    if (alarms.length > 0 && alarms.every(({ severity }) => severity === "warning")) {
      this.#limit("silent stall", `the tip stays at ${tip} with only warnings`, settlesWithin)
    }
    if (jobs.counts.quarantined > 0) journal.violate("quarantine", "an outage has quarantined a job")
    // A refusal of the proving service counts for ten minutes, unless the same host succeeds at that job.
    if (sound.length === this.#hosts.length) {
      for (const { message } of alarms) this.#limit("alarm without cause", message, 360)
    }
    for (const host of this.#hosts) {
      const others = sound.filter((other) => other !== host)
      if (others.some(({ kind }) => controls(kind))) this.#lookAtRoles(host, lacksOf(host.name, alarms), holders)
      this.#lookAtQueues(host, others.filter(({ kind }) => proves(kind)))
    }
    for (const fact of this.#since.keys()) if (!this.#seen.has(fact)) this.#since.delete(fact)
    this.#seen = new Set()
  }

  #lookAtRoles({ name }, lacks, holders): void {
    for (const [role, needs] of Object.entries(roleNeeds)) {
      const lacking = holders[role] === name && needs.find((each) => lacks.includes(each))
      if (lacking) this.#limit("hand-over", `${name} keeps the ${role} without ${lacking}`, movesWithin)
    }
  }

  #lookAtQueues({ name, workers }, others): void {
    for (const queue of ["proving", "forL1"]) {
      const free = others.find((other) => other.workers[queue].length < other.workers[queue].width)
      if (free && workers[queue].length > workers[queue].width)
        this.#limit("idle worker", `a job waits on ${name}, and ${free.name} is free`, 0)
    }
  }

  #isSound({ place }): boolean {
    const { journal: { now }, plan } = this.#run
    const active = plan.faults.filter((fault) => isActive(fault, now))
    return !plan.faults.some((fault) =>
      fault.hosts.includes(place) && fault.at <= now && now < endOf(fault) + afterEffects(fault, active)
    )
  }

  #limit(invariant, fact: string, most: number): void {
    const { journal } = this.#run
    const since = this.#since.get(fact) ?? journal.now
    this.#since.set(fact, since)
    this.#seen.add(fact)
    if (journal.now - since > most) journal.violate(invariant, `${fact}, for ${journal.now - since} s`)
  }
}
