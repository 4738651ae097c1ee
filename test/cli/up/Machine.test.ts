/** The programs are stand-ins, so that time can be virtual. `Runbooks.long.test.ts` has real ones. */
import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { Machine } from "../../../src/cli/up/Machine.ts"

const ready = { starting: undefined, alarms: [] }
const secretUrl = "https://l1.example/v2/k3y0fTheTeam"

const startMachine = Effect.gen(function*() {
  const programs = {
    validator: { health: ready, starts: 0 },
    post: { health: { ...ready, starting: "L1" }, starts: 0 }
  }
  const start = Effect.fnUntraced(function*(name) {
    const program = Object.assign(programs[name], { end: yield* Deferred.make(), isFrozen: false })
    program.starts++
    const askHealth = (others) =>
      program.isFrozen ? Effect.never : Effect.succeed((program.told = others, program.health))
    return { askHealth, ended: Deferred.await(program.end), kill: Effect.sync(() => program.wasKilled = true) }
  })
  const machine = new Machine({ programs: { start }, page: "validator", privateUrls: [secretUrl] })
  const seen = { ticks: 0, lines: [], fault: undefined }
  const logger = Logger.layer([Logger.make(({ message }) => void seen.lines.push(String(message)))])
  const confirm = Effect.suspend(() => seen.fault ? Effect.fail(new Error(seen.fault)) : Effect.void)
  yield* Effect.gen(function*() {
    for (const name of Object.keys(programs)) yield* machine.keepRunning(name, (run) => run([], {}))
    yield* Effect.forkScoped(machine.report(confirm, Effect.sync(() => seen.ticks++)))
  }).pipe(Effect.provide(logger))
  return { ...programs, seen }
})

it.effect("the tick waits for every program and for the rollup's check, and the page says why", () =>
  Effect.gen(function*() {
    const { post, seen, validator } = yield* startMachine
    yield* TestClock.adjust("5 seconds")
    expect([seen.ticks, validator.told.starting]).toEqual([0, "post: L1"])
    seen.fault = "L1 lacks the contracts"
    post.health = ready
    yield* TestClock.adjust("20 seconds")
    expect([seen.ticks, validator.told.starting]).toEqual([0, "L1 lacks the contracts"])
    seen.fault = undefined
    yield* TestClock.adjust("10 seconds")
    expect([seen.ticks, validator.told]).toEqual([1, ready])
  }))

it.effect("a program's alarm reaches the terminal once, and the page, without its provider's key", () =>
  Effect.gen(function*() {
    const { post, seen, validator } = yield* startMachine
    const alarm = { code: "StepFailing", severity: "warning", message: `${secretUrl} fails`, cure: "Wait.", since: 1 }
    post.health = { ...ready, alarms: [alarm] }
    yield* TestClock.adjust("10 seconds")
    expect(validator.told.alarms).toEqual([{ ...alarm, message: "post: https://l1.example/… fails" }])
    expect(seen).toMatchObject({ ticks: 1, lines: ["post: https://l1.example/… fails. Wait."] })
  }))

it.effect("a program that ends or stays silent takes the tick back, and is started again", () =>
  Effect.gen(function*() {
    const { post, seen, validator } = yield* startMachine
    post.health = ready
    yield* TestClock.adjust("5 seconds")
    post.isFrozen = true
    yield* TestClock.adjust("20 seconds")
    expect(validator.told.alarms).toMatchObject([{
      code: "ProgramDown",
      message: expect.stringMatching(/post.*not answer/)
    }])
    expect([seen.ticks, post.starts, seen.lines.at(-1)]).toEqual([1, 1, expect.stringContaining("no longer ready")])
    yield* TestClock.adjust("80 seconds")
    expect([seen.ticks, post.starts, post.wasKilled]).toEqual([2, 2, true])

    post.health = { ...ready, starting: "L1" }
    yield* Deferred.succeed(post.end, new Error("post has failed: no key"))
    yield* TestClock.adjust("10 seconds")
    expect([seen.ticks, post.starts, validator.told.alarms[0].message]).toEqual([
      2,
      3,
      expect.stringContaining("no key")
    ])
  }))
