/** Which of L1's facts reach an update's credits, and what the node may pay for bought proofs (RW-11, OC-8). */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { assemble, makeCreditCalculator, maxProofPurchasePrice } from "../../../../src/prover/roles/settler/Assembly.ts"
import { range } from "../../../domain/builders.ts"
import { books, market, me, parameters, policy, provideStandIn, rival, submit } from "./standIn.ts"

const activeWith = (changes) => ({
  seen: { predecessors: 1 },
  l1: { deployedParameters: () => Effect.succeed({ ...parameters, ...changes }) }
})
const figures = (blockGas) => ({ updateGas: 0, blockGas, ancestryGas: 0, stepGas: 0, stepHeaders: 1 })
const usual = { refund: 770n, leaf: 750n, submission: 100n }
const hasReserve = { seen: { books: { ...books, protocolReserve: 400n } } }
const { open: [waiting] } = submit(4, 5)

it.effect.each([
  ["a full vault", {}, {}, usual],
  ["a nearly empty fund", { seen: { books: { ...books, settlementFund: 33n } } }, {}, { ...usual, refund: 33n }],
  [
    "debts that leave 200 wei for the pot",
    { seen: { books: { ...books, debts: 998_999_800n } } },
    {},
    { refund: 770n, leaf: 150n, submission: 20n }
  ],
  [
    "a bounty above the reserve and this pot's 50 wei",
    hasReserve,
    { terms: { paid: true, bounty: 999n } },
    { ...usual, bounty: 450n }
  ],
  ["another prover's turn", {}, { terms: { paid: false, bounty: 0n } }, { refund: 770n, leaf: 750n }],
  [
    "an old checkpoint, whose bonus takes the reserve",
    hasReserve,
    { open: [{ ...waiting, registeredAt: 0n }] },
    { ...usual, bonus: 300n, submission: 140n }
  ],
  [
    "updateInterval just reached",
    activeWith({ market: { ...market, updateInterval: 1_000 } }),
    {},
    { ...usual, refund: 5_670n }
  ],
  ["updateInterval one second away", activeWith({ market: { ...market, updateInterval: 1_001 } }), {}, usual],
  [
    "the own verifier's figures",
    activeWith({ market: { ...market, refunds: [figures(1), figures(3)] } }),
    {},
    { ...usual, refund: 21n }
  ]
])("a block's credits follow %s", ([, services, changes, amounts]) =>
  Effect.gen(function*() {
    const step = submit(4, 5, changes)
    const creditsOf = yield* provideStandIn(services)(makeCreditCalculator(policy, step))
    const expected = Object.entries(amounts).map(([kind, amount]) => {
      return { block: 5, account: kind === "leaf" || kind === "bonus" ? rival : me, kind, amount }
    })
    const byKind = (one, other) => one.kind.localeCompare(other.kind)
    expect(creditsOf(step.plan, []).toSorted(byKind)).toEqual(expected.toSorted(byKind))
  }))

it.each([
  ["the submission and the bounty", false, 11n],
  ["all own credits but the refund, after the patience", true, 11_111n]
])("bought proofs may cost %s", (_, isImpatient, price) => {
  const amounts = { submission: 1n, bounty: 10n, leaf: 100n, bonus: 1_000n, merge: 10_000n, refund: 100_000n }
  const credits = [me, rival].flatMap((account) =>
    Object.entries(amounts).map(([kind, amount]) => ({ account, kind, amount }))
  )
  expect(maxProofPurchasePrice(credits, me, isImpatient)).toBe(price)
})

it.effect.each([[1_000n, [333n, 1_000n]], [0n, [0n, 0n]], [undefined, [undefined, undefined]]])(
  "a price limit of %s is divided among the merges, and applies in full to the final proof",
  ([limit, expected]) =>
    Effect.gen(function*() {
      const limits = []
      const order = (proof) => ({ worth }) => Effect.as(Effect.sync(() => limits.push(worth)), proof)
      const pool = { merge: order(range(0, 3)), proveForL1: order("0x01") }
      yield* provideStandIn({ pool })(assemble(parameters, submit(0, 3).plan, limit))
      expect(limits).toEqual(expected)
    })
)
