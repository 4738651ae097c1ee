import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { toAddress } from "../../../src/domain/Hash.ts"
import { test, wait } from "../validator/committee.ts"
import { openPoster } from "./committeePoster.ts"

const stateUpdate = toAddress(`0x${"5c".repeat(20)}`)
const approved = { certificate: { signers: 1n }, signatureHolds: true, validUntil: 2n ** 40n }

test("ST-11: a switch-off stops an installation that already waits for cheaper gas", function*(committee) {
  const poster = yield* openPoster(committee)
  const state = Effect.map(committee.l1.head, (block) => block.state)
  const { office, parameters, systems } = yield* state
  yield* committee.call({ _tag: "NameSuccessor", successor: { stateUpdate, systems }, ...approved })
  yield* wait(parameters.successionDelay)
  yield* poster.start({ install: stateUpdate })
  while ((yield* poster.pending) === 0) yield* wait(0.1)
  yield* poster.setPrice(150n)

  yield* committee.call({ _tag: "SwitchOff", stateUpdate: office.stateUpdate, system: 1, ...approved })
  yield* wait(15)
  yield* poster.setPrice(1n)
  yield* wait(120)
  assert.deepStrictEqual([yield* poster.included, (yield* state).office.stateUpdate], [["nothing"], office.stateUpdate])
  const { message } = (yield* poster.alarms).find(({ cause }) => cause._tag === "StepFailing")

  yield* poster.start({ install: stateUpdate, switchOn: [/--switch-on (\S+)/.exec(message)[1]] })
  yield* wait(30)
  assert.strictEqual((yield* state).office.stateUpdate, stateUpdate)
})
