/** The procedures of docs/rollup/recovery.md that a prover must follow, with validators, a poster and a whole node. */
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Option } from "effect"
import { HttpClient } from "effect/http"
import { keccak256 } from "viem/utils"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator } from "../../../src/laboratory/Simulation.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"
import { Journal } from "../../laboratory/universe/Journal.ts"
import { promisesResolved } from "../../laboratory/universe/Promises.ts"
import { Decisions } from "../../laboratory/universe/rollup/Decisions.ts"
import { PosterParty } from "../../laboratory/universe/rollup/PosterParty.ts"
import { ProverParty } from "../../laboratory/universe/rollup/ProverParty.ts"
import { copyFiles, ValidatorParty } from "../../laboratory/universe/rollup/ValidatorParty.ts"
import { headIn, openWorld, otherTerms, seats, successionDelay } from "../../laboratory/universe/rollup/World.ts"
import { accountOf } from "../../laboratory/universe/World.ts"

/** `execute` stands in for the proven program. It gets a batch's header, and the ledger. */
const startRollup = Effect.fnUntraced(function*(world, execute) {
  const { rollup, settling, validators: listed } = world.joinOf("prover-1")
  const withHttp = Effect.provideService(HttpClient.HttpClient, world.network.clientOf("prover-1"))
  const ledger = yield* withHttp(RemoteLedger.make(listed.map(({ url }) => url).join()))
  const programs = (model) => ({
    ...model,
    proveBlock: (witness, ...rest) =>
      Effect.andThen(execute(witness.header, ledger), model.proveBlock(witness, ...rest))
  })
  const operator = yield* makeOperator({ name: "prover-1", account: accountOf(0), settling, programs }).pipe(
    Effect.provideService(LedgerSource, ledger),
    Effect.provideService(ModelChain, world.l1),
    Effect.provideService(ModelLedger, { options: rollup })
  )
  const prover = Object.assign(new ProverParty(world, "prover-1"), { operator, index: 0 })
  const validators = seats.before.slice(0, 3).map((name) => new ValidatorParty(world, name))
  for (const validator of validators) validator.folder = yield* copyFiles()
  for (const party of [...validators, new PosterParty(world, "poster-1"), prover])
    yield* Effect.delay(party.restart(), 700)
  return { validators }
})

const tipIn = (world) => Effect.map(world.l1.head, ({ state }) => state.tip.number)

const untilSettled = (world, number) =>
  Effect.timeout(
    Effect.repeat(Effect.delay(tipIn(world), "12 seconds"), { until: (tip) => tip >= number }),
    "20 minutes"
  )

const test = (name, body) =>
  it(name, async () => {
    const journal = new Journal()
    const plan = { seed: name, providers: 1, checkpointInterval: 2, faults: [] }
    const program = Effect.flatMap(
      openWorld(plan, journal),
      (world) => Effect.gen(() => body(world, () => journal.lines.join("\n")))
    ).pipe(
      Effect.scoped,
      Effect.provide(Logger.layer([journal.logger])),
      Effect.withTracerEnabled(false)
    )
    await Effect.runPromise(
      await runVirtual(program, { seed: name, start: Date.UTC(2026, 0), outside: promisesResolved })
    )
    assert.isUndefined(journal.first)
  })

test("no validator sends a missing part: the prover goes on once one has a node with it", function*(world, log) {
  const part = "0xc0de"
  const nodeOf = world.source.nodeOf.bind(world.source)
  let keeper
  world.source.nodeOf = (name) => ({
    ...nodeOf(name),
    part: () => Effect.succeed(name === keeper ? Option.some(part) : Option.none())
  })
  yield* startRollup(
    world,
    (header, ledger) => header.number === 2 ? partsFrom(ledger)(header, [keccak256(part)]) : Effect.void
  )
  yield* Effect.sleep("6 minutes")
  assert.isBelow(yield* tipIn(world), 2)
  assert.include(log(), "no validator sends it")

  keeper = "validator-3"
  yield* untilSettled(world, 4)
})

test(
  "a prover and a poster that keep running go on from a ledger that has restarted with empty folders",
  function*(world) {
    const { validators } = yield* startRollup(world, () => Effect.void)
    const decisions = new Decisions(world)
    const head = Effect.map(world.l1.blocks, headIn)
    yield* untilSettled(world, 2)
    yield* decisions.switchOff()
    world.changes.push({ ...otherTerms, fromBatch: 1 })
    const restartAt = { batch: (yield* head).number + 1, height: world.source.blocks.length - 1 }
    for (const validator of validators) {
      const empty = yield* copyFiles(["batches.db", "witnesses", "l1-view.json"])
      yield* validator.restart(
        Effect.sync(() => Object.assign(validator, { restartAt, folder: { ...validator.folder, ...empty } }))
      )
    }
    const resumeAt = yield* Effect.timeout(
      Effect.repeat(Effect.delay(head, "12 seconds"), { until: ({ number }) => number >= restartAt.batch }),
      "5 minutes"
    )
    const install = yield* decisions.resumeAt(resumeAt)
    yield* Effect.delay(install, 1_000 * (successionDelay + 15))
    yield* untilSettled(world, resumeAt.number + 2)
  }
)
