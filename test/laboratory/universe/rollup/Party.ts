/** A program under a service manager, which starts it again if it refuses to start. */
import { Context, Effect, Fiber, Layer, Semaphore, Stream } from "effect"
import { HttpClient } from "effect/http"
import { CertificateCheck } from "../../../../src/chains/l1/RollupView.ts"
import type { Alarm } from "../../../../src/domain/Alarm.ts"
import { checkCertificate } from "../../../../src/laboratory/ModelCertificates.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import type { PartyName } from "./Plan.ts"
import type { World } from "./World.ts"

export abstract class Party {
  readonly world: World
  readonly name: PartyName
  alarms: ReadonlyArray<Alarm> = []
  /** The second at which its process started. Infinite while none runs. */
  runsSince = Infinity
  /** Why its last start has failed, if it has. */
  refusal: string | undefined
  #process: Fiber.Fiber<never> | undefined
  readonly #turn = Semaphore.makeUnsafe(1)

  constructor(world: World, name: PartyName) {
    this.world = world
    this.name = name
  }

  /** Starts the program, which runs until the scope closes. */
  protected abstract launch(): Generator

  get isWanted(): boolean {
    return this.world.active("Kill", this.name).length === 0
  }

  /** Ends the process, changes its files, and starts a new one if that is wanted. */
  restart(meanwhile: Effect.Effect<unknown> = Effect.void) {
    return this.#turn.withPermit(Effect.gen({ self: this }, function*() {
      if (this.#process !== undefined) yield* Fiber.interrupt(this.#process)
      yield* meanwhile
      this.#process = this.isWanted ? yield* Effect.forkScoped(Effect.forever(this.#run())) : undefined
    }))
  }

  #run() {
    const { journal, network } = this.world
    return Effect.gen({ self: this }, function*() {
      journal.write(this.name, "starts")
      const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
      yield* Effect.provideService(Effect.gen(() => this.launch()), Alarms, alarms)
      this.runsSince = journal.now
      this.refusal = undefined
      yield* Stream.runForEach(alarms.changes, (active) => Effect.sync(() => this.alarms = active))
    }).pipe(
      Effect.ensuring(Effect.sync(() => Object.assign(this, { alarms: [], runsSince: Infinity }))),
      Effect.scoped,
      Effect.tapError(({ message }) => Effect.sync(() => this.refusal = message)),
      Effect.catch(({ message }) =>
        Effect.andThen(Effect.logError(`cannot start: ${message}`), Effect.sleep("30 seconds"))
      ),
      Effect.catchDefect((defect) =>
        Effect.andThen(Effect.sync(() => journal.violate("defect", `${this.name}: ${defect.stack}`)), Effect.never)
      ),
      Effect.provideService(HttpClient.HttpClient, network.clientOf(this.name)),
      Effect.provideService(CertificateCheck, checkCertificate),
      Effect.annotateLogs({ node: this.name })
    )
  }
}
