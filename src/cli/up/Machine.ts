/**
 * Runs the programs of `lignum up` under the supervisor, polls their health, and reports the machine's.
 *
 * One program serves the machine's page. It gets the health of all others, and adds that to its page, its `/readyz` and
 * its metrics.
 */
import { Clock, Effect, Schedule, type Scope } from "effect"
import { withoutSecrets } from "../../platform/errors/MaskedUrl.ts"
import { type Health, isBlocking, type ShownAlarm } from "../../platform/monitor/Health.ts"
import type { Programs, RunningProgram, Secrets } from "../../platform/process/Programs.ts"
import { keepRunning } from "../../platform/process/Supervisor.ts"
import { LoggedRemedy } from "../../platform/telemetry/LoggedRemedy.ts"
import { WaitLog } from "../../platform/telemetry/WaitLog.ts"
import { explainFailure, restartPolicy, Unavailable } from "../launch/keepTrying.ts"
import { hasStarted, machineHealth, obstacleOf, type ProgramState } from "./verdict.ts"

const healthPollInterval = "500 millis"

/** Timeouts in seconds. An unresponsive program counts as down after `down`, and is restarted after `restart`. */
const healthTimeouts = { down: 15, restart: 90, restartAtStart: 300 }

const nothing: Health = { starting: undefined, alarms: [] }

type Slot = { -readonly [Field in keyof Omit<ProgramState, "waitsFor">]: ProgramState[Field] } & {
  readonly waits: WaitLog
}

/** Runs a program until it exits or stops answering, and then fails. */
export type RunProgram = (words: ReadonlyArray<string>, secrets: Secrets) => Effect.Effect<never, Error, Scope.Scope>

export interface MachineOptions {
  readonly programs: Programs
  /** The name of the program that serves the machine's page. */
  readonly page: string
  /** The URLs that may contain secrets. They are masked, because the page is public. */
  readonly privateUrls: ReadonlyArray<string>
}

export class Machine {
  readonly #options: MachineOptions
  readonly #slots: Array<Slot> = []
  /** Why the rollup as a whole is not confirmed to run. Undefined once {@link report} has checked it. */
  #unconfirmed: string | undefined = "`lignum up` is checking its programs"
  /** Whether the last health sent to the page said that all other programs are ready. */
  #isPageReady = false

  constructor(options: MachineOptions) {
    this.#options = options
  }

  /**
   * Restarts a program until the scope closes. Each run has its own scope.
   *
   * @param life prepares the program and runs it. If it succeeds, the next run begins at once
   */
  keepRunning<R>(name: string, life: (run: RunProgram, waits: WaitLog) => Effect.Effect<void, Error, R>) {
    return Effect.gen({ self: this }, function*() {
      const waits = new WaitLog()
      const slot: Slot = {
        name,
        health: undefined,
        failure: undefined,
        downSince: yield* Clock.currentTimeMillis,
        waits
      }
      this.#slots.push(slot)
      const attempt = Effect.scoped(life((words, secrets) => this.#run(slot, words, secrets), waits)).pipe(
        Effect.tapError((error) => Effect.sync(() => slot.failure = explainFailure(error)))
      )
      yield* Effect.forkScoped(keepRunning(attempt, restartPolicy({ what: `run \`${name}\``, waits })))
    })
  }

  /**
   * Waits until a program has started, for at most half a minute. Returns at once for a program that this machine does
   * not run.
   */
  awaitStart(name: string): Effect.Effect<void> {
    const isStarted = Effect.sync(() => this.#slots.every((slot) => slot.name !== name || hasStarted(slot)))
    const polling = Effect.repeat(isStarted, { until: (is) => is, schedule: Schedule.spaced("200 millis") })
    return Effect.asVoid(Effect.timeoutOption(polling, "30 seconds"))
  }

  /**
   * Logs the programs' alarms, and announces each time that all programs have become ready. Never ends.
   *
   * @param confirm checks what no single program can check
   */
  report<R>(confirm: Effect.Effect<void, Error, R>, announce: Effect.Effect<void>): Effect.Effect<never, never, R> {
    return Effect.raceFirst(this.#logAlarms(), this.#announceReadiness(confirm, announce))
  }

  /** Returns the combined startup state and alarms of these programs, with secrets masked in all texts. */
  #healthOf(slots: ReadonlyArray<Slot>): Effect.Effect<Health> {
    const clean = (text: string): string => withoutSecrets(text, this.#options.privateUrls)
    return Effect.map(Clock.currentTimeMillis, (now) => {
      const { alarms, starting } = machineHealth(slots.map((slot) => ({ ...slot, waitsFor: slot.waits.reason })), now)
      const cleaned = alarms.map((alarm) => ({ ...alarm, message: clean(alarm.message), cure: clean(alarm.cure) }))
      return { starting: starting && clean(starting), alarms: cleaned }
    })
  }

  /** Starts a program's process and polls its health. Fails once the process exits or stops answering. */
  readonly #run = Effect.fnUntraced(
    function*(this: Machine, slot: Slot, words: ReadonlyArray<string>, secrets: Secrets) {
      if (slot.failure === undefined) slot.waits.clear()
      const program = yield* this.#options.programs.start(slot.name, words, { ...secrets, isSupervised: true })
      yield* Effect.addFinalizer(() => this.#record(slot, undefined))
      const asking = Effect.forever(Effect.andThen(this.#pollHealth(slot, program), Effect.sleep(healthPollInterval)))
      return yield* Effect.raceFirst(Effect.flatMap(program.ended, Effect.fail), asking)
    }
  )

  /**
   * Stores a program's newest health report, or undefined if it is down. Once it has started, clears its failure and
   * its wait.
   */
  #record(slot: Slot, health: Health | undefined): Effect.Effect<void> {
    return Effect.map(Clock.currentTimeMillis, (now) => {
      if (hasStarted(slot)) slot.downSince = now
      slot.health = health
      if (!hasStarted(slot)) return
      slot.failure = undefined
      slot.waits.clear()
    })
  }

  /** Requests a program's health, and kills the program if it does not answer in time. */
  readonly #pollHealth = Effect.fnUntraced(function*(this: Machine, slot: Slot, program: RunningProgram) {
    const isPage = slot.name === this.#options.page
    const { alarms, starting } = isPage ? yield* this.#healthOf(this.#slots.filter((each) => each !== slot)) : nothing
    const others = { alarms, starting: starting ?? (isPage ? this.#unconfirmed : undefined) }
    const limit = slot.health === undefined ? healthTimeouts.restartAtStart : healthTimeouts.restart
    const endIfSilent = Effect.gen({ self: this }, function*() {
      yield* Effect.sleep(1_000 * healthTimeouts.down)
      if (slot.health !== undefined) slot.failure = "it does not answer"
      yield* this.#record(slot, undefined)
      yield* Effect.sleep(1_000 * (limit - healthTimeouts.down))
      yield* program.kill
      return yield* new Unavailable({ reason: `it has not answered for ${limit} seconds, so it is restarted` })
    })
    yield* this.#record(slot, yield* Effect.raceFirst(program.askHealth(others), endIfSilent))
    if (isPage) this.#isPageReady = obstacleOf(others) === undefined
  })

  /** Logs each alarm when it begins and ends. A program's failure is logged where it is restarted. */
  readonly #logAlarms = Effect.fnUntraced(function*(this: Machine): Effect.fn.Return<never> {
    const keyOf = ({ code, severity, since }: ShownAlarm): string => `${code} ${severity} ${since}`
    let logged = new Map<string, ShownAlarm>()
    while (true) {
      const { alarms } = yield* Effect.delay(this.#healthOf(this.#slots), healthPollInterval)
      const active = new Map(alarms.filter(({ code }) => code !== "ProgramDown").map((alarm) => [keyOf(alarm), alarm]))
      for (const [key, { code, message }] of logged) {
        if (!active.has(key)) yield* Effect.annotateLogs(Effect.logInfo(`the alarm is over: ${message}`), { code })
      }
      for (const [key, alarm] of active) {
        if (logged.has(key)) continue
        const line = (isBlocking(alarm) ? Effect.logError : Effect.logWarning)(`${alarm.message}. ${alarm.cure}`)
        yield* line.pipe(Effect.annotateLogs({ code: alarm.code }), Effect.provideService(LoggedRemedy, alarm.cure))
      }
      logged = active
    }
  })

  /** Returns why the programs are not ready, or undefined if they are. */
  get #obstacle(): Effect.Effect<string | undefined> {
    return Effect.map(this.#healthOf(this.#slots), obstacleOf)
  }

  /** Waits until the programs are ready, the rollup is confirmed, and the page shows that. */
  readonly #awaitReadiness = Effect.fnUntraced(function*<R>(this: Machine, confirm: Effect.Effect<void, Error, R>) {
    const waits = new WaitLog()
    const page = this.#slots.find(({ name }) => name === this.#options.page)!
    let hasPassed = false
    for (let round = 1;; round++) {
      yield* Effect.sleep("1 second")
      const obstacle = yield* this.#obstacle
      // A failed check often explains why the programs are not ready, so it does not wait for all of them.
      const isDue: boolean = obstacle === undefined || (!hasPassed && round >= 10 && (hasStarted(page) || round >= 30))
      const fault = isDue
        ? yield* Effect.match(confirm, { onSuccess: () => undefined, onFailure: explainFailure })
        : undefined
      if (fault !== undefined) {
        this.#unconfirmed = withoutSecrets(fault, this.#options.privateUrls)
        yield* Effect.andThen(waits.warn(fault, `the rollup is not ready: ${fault}`), Effect.sleep("5 seconds"))
        continue
      }
      hasPassed ||= isDue
      if (obstacle !== undefined) {
        if (round >= 60) yield* waits.warn(obstacle, `the rollup is not ready: ${obstacle}`)
        continue
      }
      this.#unconfirmed = undefined
      while (!this.#isPageReady && (yield* this.#obstacle) === undefined) yield* Effect.sleep("100 millis")
      if ((yield* this.#obstacle) === undefined) return
    }
  })

  /**
   * Runs `announce` each time that the rollup becomes ready, and logs an error each time that it stops being ready.
   * Never ends.
   */
  readonly #announceReadiness = Effect.fnUntraced(function*<R>(
    this: Machine,
    confirm: Effect.Effect<void, Error, R>,
    announce: Effect.Effect<void>
  ): Effect.fn.Return<never, never, R> {
    while (true) {
      yield* this.#awaitReadiness(confirm)
      yield* announce
      const obstacle = yield* Effect.repeat(Effect.delay(this.#obstacle, healthPollInterval), {
        until: (it) => it !== undefined
      })
      yield* Effect.logError(`the rollup is no longer ready: ${obstacle}`)
    }
  })
}
