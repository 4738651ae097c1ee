/** Checks before the consent that must not take an outage for a refusal. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, FileSystem, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { ProviderOf } from "../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { deploymentChecks } from "../../../src/cli/check/deployment.ts"
import { isTransient } from "../../../src/platform/errors/Transient.ts"
import { expectKeysOf } from "../../../src/prover/node/ProofPorts.ts"
import { leastJoin } from "../../prover/node/configurations.ts"

const head = { number: "0x1", hash: `0x${"11".repeat(32)}`, timestamp: "0x0" }
const gateway = { status: 502, reason: "HTTP status 502" }
const missingMethod = { code: -32_601, reason: "the method does not exist" }

/** Runs a step in virtual time, with a stand-in for a provider of chain 1 that answers calls with `answer`. */
const withCalls = Effect.fnUntraced(function*(step, answer) {
  const known = { eth_chainId: "0x1", eth_getBlockByNumber: head }
  const request = ({ method }) => method in known ? Effect.succeed(known[method]) : answer()
  const fiber = yield* Effect.forkChild(Effect.provideService(step, ProviderOf, () => ({ name: "l1", request })))
  while (fiber.pollUnsafe() === undefined) yield* TestClock.adjust("10 seconds")
  return yield* Fiber.join(fiber)
}, Effect.provide(NodeServices.layer))

it.effect.each([
  ["an outage", gateway, "L1Unavailable", true],
  ["a refusal", missingMethod, "KeysForeign", false]
])("keys that join.json lacks, and %s of L1", ([, error, condition, isWaitedFor]) =>
  Effect.gen(function*() {
    const keys = `${import.meta.dirname}/../../../examples/cometbft/keys`
    const deployment = Schema.decodeUnknownSync(Deployment)(leastJoin)
    const checking = expectKeysOf(deployment, { contracts: "join.json", url: "http://l1" }, { keys })
    const failure = yield* withCalls(Effect.flip(checking), () => Effect.fail(new ProviderError(error)))
    expect([failure.condition._tag, isTransient(failure)]).toEqual([condition, isWaitedFor])
  }))

it.effect("a switched-off verifier is no fault if L1 was down while the active contract was looked up", () => {
  let isDown = true
  const checking = Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const file = `${yield* fs.makeTempDirectoryScoped()}/join.json`
    const proofSystems = { groth16: { id: 1, verifier: leastJoin.vault, verifyingKeys: head.hash } }
    yield* fs.writeFileString(file, JSON.stringify({ ...leastJoin, proofSystems }))
    const rollup = { file, l1: "http://l1", config: Option.none(), verifiers: [], asProver: true }
    const { checks } = yield* deploymentChecks(rollup)
    isDown = false
    yield* Effect.sleep("1 minute")
    return yield* Effect.flip(checks.find(({ subject }) => subject === "the verifiers").look)
  }).pipe(Effect.scoped)
  const answer = () => isDown ? Effect.fail(new ProviderError(gateway)) : Effect.succeed(`0x${"00".repeat(32)}`)
  return Effect.map(withCalls(checking, answer), (finding) => {
    expect(finding).toMatchObject({ isTransient: true, problem: expect.stringContaining("502") })
  })
})
