/** The example as its README runs it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schedule } from "effect"
import assert from "node:assert/strict"
import { readFileSync, writeFileSync } from "node:fs"
import { it } from "node:test"
import { readSettlements } from "../../bench/rig/Settlements.ts"
import { readDeployment } from "../../src/chains/l1/contracts/Deployment.ts"
import { copyExample } from "../examples/copyExample.ts"

const copied = copyExample({
  folder: "zkvm",
  files: ["README.md", "keys", "node.json", "payments.ts", "rollup.json", "rollup.ts"],
  ports: [8545, 8080, 4600, 9000],
  changes: {},
  // `main.ts` has run it, in the example's own folder.
  notRun: ["cargo install --locked --path prover"]
})

const soon = Schedule.spaced("1 second")
const answers = (url) => Effect.retry(Effect.tryPromise(() => fetch(url)), soon)

const program = Effect.gen(function*() {
  const { at, commands: [, chain, deployment, programs, use], run, said, start, urls: [l1, api] } = yield* copied
  writeFileSync(at("rollup.ts"), readFileSync(at("rollup.ts"), "utf8").replace("8080", new URL(api).port))
  return yield* Effect.gen(function*() {
    yield* start(`${chain} --silent`)
    yield* answers(l1)
    yield* run(deployment)
    const { credits, updates } = readSettlements({ url: l1, deployment: yield* readDeployment(at("join.json")) })
    yield* Effect.forEach(programs.split("\n"), (line) => start(line))
    yield* answers(api)
    // Only blocks with fees earn credits.
    yield* Effect.forkScoped(Effect.repeat(run(use), soon))

    /** The submitters that have settled a proof of the other prover, which they verified first. */
    const trusting = Effect.gen(function*() {
      const leaves = (yield* credits).filter(({ kind }) => kind === "leaf")
      const shared = (yield* updates).filter(({ from, submitter, to }) =>
        leaves.some(({ account, block }) => block > from && block <= to && account !== submitter)
      )
      return new Set(shared.map(({ submitter }) => submitter))
    })
    yield* Effect.repeat(trusting, { schedule: soon, until: ({ size }) => size === 2 })
    assert.doesNotMatch(said(), /PeerCutOff|ProverFailing|ProofRefused/)
    return yield* updates
  }).pipe(Effect.timeout("10 minutes"), Effect.onError(() => Effect.sync(() => console.error(said()))))
})

it("two nodes prove the blocks, and each settles proofs of the other", async (test) => {
  const updates = await Effect.runPromise(program.pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
  test.diagnostic(`${updates.length} updates settled ${updates.at(-1).to} blocks`)
})
