/** When the settler asks L1 again whose turn it is, and so who is paid for an update (ST-5, ST-6). */
import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { FactReader } from "../../../../src/prover/roles/settler/FactReader.ts"
import { ref } from "../../../domain/builders.ts"
import { race } from "../../../domain/settling/states.ts"
import { parameters, provideStandIn, rollup } from "./standIn.ts"

const seen = { ...rollup, beyond: [{ registeredAt: 89_500n }], generation: 0 }
const planner = { heaviest: [], provers: [] }
const after = (seconds) => ({ block: { timestamp: 90_000n + seconds } })
const endsIn = (seconds) => ({ endsAt: Option.some(90_000n + seconds) })

it.effect.each([
  ["is used after 119 seconds", {}, after(119n), false],
  ["expires after 120 seconds", {}, after(120n), true],
  ["expires if L1's time goes back", {}, after(-1n), true],
  ["is used 61 seconds before the race ends", endsIn(70n), after(9n), false],
  ["expires 60 seconds before the race ends", endsIn(70n), after(10n), true],
  ["is not used after the race", { inFallback: true }, {}, true],
  ["is not used without an end while a checkpoint waits", { endsAt: Option.none() }, {}, true],
  ["expires with the tip", {}, { tip: ref(0, 1) }, true],
  ["expires with the time of the last update", {}, { updatedAt: 89_001n }, true],
  ["expires with the oldest checkpoint", {}, { beyond: [{ registeredAt: 89_501n }] }, true],
  ["expires with the generation", {}, { generation: 1 }, true],
  ["expires with an upgrade", {}, { predecessors: 1 }, true],
  ["expires when a verifier is switched off", {}, { switchedOff: [1] }, true]
])("the cached turn %s", ([, turn, changes, isAskedAgain]) =>
  Effect.gen(function*() {
    let index = 0
    const askTurn = Effect.sync(() => ({ ...race, ...endsIn(9_000n), ...turn, index: index++ }))
    const reader = new FactReader(parameters, askTurn, false)
    yield* reader.read(seen, planner)
    expect((yield* reader.read({ ...seen, ...changes }, planner)).rollup.turn.index).toBe(isAskedAgain ? 1 : 0)
  }).pipe(provideStandIn()))
