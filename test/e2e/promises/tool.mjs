/**
 * An operator's tool, which `PreviousRelease.heavy.test.ts` copies into the checkout of a release. It follows a node
 * until a block is settled, calls each public role, and prints the answers.
 */
import { Effect, Stream } from "effect"

const lignum = await import(new URL("src/prover/index.ts", import.meta.url))
const [location, block] = process.argv.slice(2).map((argument) => JSON.parse(argument))

const settledIn = ({ changes }) => Stream.runHead(Stream.filter(changes, ({ tip }) => tip.number >= block))

const tool = Effect.gen(function*() {
  const settled = (yield* settledIn(yield* lignum.CheckpointWatcher)).value.tip.number
  const planned = (yield* settledIn(yield* lignum.TreePlanner)).value.tip.number
  const { hosts } = yield* (yield* lignum.ProverPool).state
  const { fee } = yield* (yield* lignum.FeeController).quote({ proverGas: 1_000n, blocks: 1 })
  const { activity } = yield* (yield* lignum.Settler).state
  const auditor = yield* lignum.RewardAuditor
  const { account } = yield* auditor.state
  yield* auditor.claim
  console.log(JSON.stringify({ account, activity, fee: String(fee), hosts: hosts.length, planned, settled }))
})

await Effect.runPromise(Effect.provide(tool, lignum.connectToNode(location)))
