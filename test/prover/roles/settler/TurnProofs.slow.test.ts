/** The pay, the cost and the times from which a redundancy turn is planned (RW-4). */
import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { TurnProofs } from "../../../../src/prover/roles/settler/TurnProofs.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { range, ref } from "../../../domain/builders.ts"
import { me, provideStandIn, rival } from "./standIn.ts"

const system = { id: "groth16", usualTimes: { block: 700, merge: 50, submission: 3_000 } }
const leaves = [10n, 20n, 30n].map((proverGas, i) => ({ blockHash: ref(i + 1).hash, prover: rival, proverGas }))
const transition = { from: ref(0), holder: me, leaves, shares: [101n, 102n, 103n] }

it.effect("each block has its own share and cost, and the holder's proof takes precedence over a copy", () =>
  Effect.gen(function*() {
    const stored = [range(0, 1, 1), range(0, 1), range(1, 2, 1)]
    const blockProof = (hash, prover) =>
      Effect.succeed(
        Option.fromUndefinedOr(
          stored.find(({ statement: { leaves: [leaf] } }) => leaf.blockHash === hash && leaf.prover === prover)
        )
      )
    const proofs = yield* TurnProofs.read(transition, system).pipe(
      Effect.provideService(Store, { blockProof }),
      provideStandIn()
    )
    expect(proofs.blocksAt(7n)).toEqual([
      { pay: 101n, cost: 70n, has: "own" },
      { pay: 102n, cost: 140n, has: "copy" },
      { pay: 103n, cost: 210n, has: "none" }
    ])
  }))

// Three blocks need two merges and one final proof.
it.effect.each([
  ["the stated times", [{}], 6_200, [700], 3_100],
  ["at most half of the remaining time, if it is only stated", [{}], 6_198, [700], 3_099],
  [
    "the fastest measured times, without a limit",
    [{ block: 9, merge: 20, submission: 900 }, { merge: 30, submission: 800 }],
    2,
    [9, 700],
    840
  ],
  ["measured merges and a limited stated final proof", [{ merge: 20 }], 1_000, [700], 540]
])("an assembly takes %s", ([, measured, left, paces, assembly]) =>
  Effect.gen(function*() {
    const hosts = Effect.succeed(measured.map((times) => ({ workers: 3, times })))
    const proofs = new TurnProofs(transition, system, leaves.map(Option.none), hosts)
    expect(yield* proofs.speed(left)).toEqual({ hosts: paces.map((pace) => ({ workers: 3, pace })), assembly })
  }))
