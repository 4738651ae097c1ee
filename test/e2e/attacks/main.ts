/**
 * Plays attacks, all of them or those whose names have one of the given words: `npm run -s attacks [-- words]`. It
 * prints what came of each, and ends with 0 only if none of them gained anything.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Effect, Exit, Layer } from "effect"
import type { Attacks } from "./Attacks.ts"
import * as hotAccount from "./hotAccount.ts"
import { RunningNodes } from "./RunningNodes.ts"
import * as strangers from "./strangers.ts"

const words = process.argv.slice(2)
const isWanted = (name: string) => words.length === 0 || words.some((word) => name.includes(word))

/**
 * Plays attacks in their setting, which is made once and only if one of them is wanted. Answers how many gained
 * something.
 */
const play = <R, E>(attacks: Attacks<R>, setting: Layer.Layer<R, E>) =>
  Effect.gen(function*() {
    const wanted = Object.entries(attacks).filter(([name]) => isWanted(name))
    if (wanted.length === 0) return { played: 0, succeeded: 0 }
    const context = yield* Layer.build(setting)
    let succeeded = 0
    for (const [name, attack] of wanted) {
      const start = performance.now()
      const exit = yield* Effect.exit(Effect.scoped(attack).pipe(Effect.provideContext(context)))
      const seconds = ((performance.now() - start) / 1_000).toFixed(0)
      const gained = Exit.isFailure(exit) ? Cause.pretty(exit.cause).split("\n", 1)[0]! : ""
      if (Exit.isFailure(exit)) succeeded++
      console.log(
        `${name.padEnd(58)}${(Exit.isFailure(exit) ? "SUCCEEDS" : "fails").padEnd(10)}${
          seconds.padStart(4)
        } s  ${gained}`.trimEnd()
      )
    }
    return { played: wanted.length, succeeded }
  }).pipe(Effect.scoped)

const groups = [
  play(hotAccount.attacks, NodeServices.layer),
  play(strangers.attacks, Layer.provide(RunningNodes.layer, NodeServices.layer))
]

const program = Effect.gen(function*() {
  const results = yield* Effect.forEach(groups, (group) => group)
  if (results.some(({ played }) => played > 0)) return results.every(({ succeeded }) => succeeded === 0) ? 0 : 1
  const names = [hotAccount, strangers].flatMap(({ attacks }) => Object.keys(attacks))
  console.error(
    `no attack has ${words.join(" or ")} in its name; there are:\n${names.map((name) => `  ${name}`).join("\n")}`
  )
  return 2
})

// Whoever stops it stops the nodes with it.
NodeRuntime.runMain(program, { teardown: (exit, onExit) => onExit(Exit.isSuccess(exit) ? Number(exit.value) : 1) })
