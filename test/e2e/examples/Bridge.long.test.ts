// @module-tag realtime
/** The example of a bridge, as its README runs it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createPublicClient, http, parseEther, toFunctionSelector } from "viem"
import { bridgeAbi } from "../../../examples/bridge/contract.ts"
import { soon } from "../connect.ts"
import { copyExample } from "./copyExample.ts"

const copied = copyExample({
  folder: "bridge",
  files: [
    "README.md",
    "accounts.ts",
    "bridge.circom",
    "contract.ts",
    "deploy.ts",
    "node.json",
    "rollup.json",
    "rollup.ts",
    "user.ts"
  ],
  ports: [8545, 4600],
  // The keys are built faster for updates that end at most one block before their checkpoint.
  // Blocks come slowly enough for a prover on a busy machine.
  changes: {
    "6 seconds": "12 seconds",
    "10 seconds": "1 second",
    "bridge.circom --directory": "bridge.circom --max-headers 1 --directory"
  }
})

it.live("the README's commands move ether from L1 to a rollup, which is killed meanwhile, and back to L1 exactly once (ST-9)", () =>
  Effect.gen(function*() {
    const { at, commands: { chain, deployment, programs, use }, run, said, start, urls: [l1] } = yield* copied
    const [sequencer, node] = programs!.split("\n")
    const [deposit, withdraw] = use!.split("\n")

    yield* Effect.gen(function*() {
      yield* start(chain!)
      yield* Effect.retry(Effect.tryPromise(() => fetch(l1!)), soon)
      yield* run(deployment!)
      yield* Effect.scoped(Effect.gen(function*() {
        yield* start(sequencer!)
        yield* run(deposit!)
      }))
      yield* start(sequencer!)
      yield* start(node!)

      // Ether of another user, which a second payment could take.
      const user = readFileSync(at("user.key"))
      writeFileSync(at("user.key"), "0x7c852118294e51e653712a81e05800f419141751be58f605c371e15141b007a6")
      yield* run(deposit!)
      writeFileSync(at("user.key"), user)
      yield* run(withdraw!)

      const client = createPublicClient({ transport: http(l1) })
      const { address } = JSON.parse(readFileSync(at("bridge.json"), "utf8")) as { readonly address: `0x${string}` }
      const [payment, ...others] = yield* Effect.promise(() =>
        client.getContractEvents({ address, abi: bridgeAbi, eventName: "Withdrawn", fromBlock: 0n, strict: true })
      )
      assert.deepStrictEqual([payment!.args.amount, others], [parseEther("5"), []])
      assert.strictEqual(yield* Effect.promise(() => client.getBalance({ address })), parseEther("5"))
      const { input } = yield* Effect.promise(() => client.getTransaction({ hash: payment!.transactionHash }))
      const again = yield* Effect.flip(Effect.tryPromise(() => client.call({ to: address, data: input })))
      assert.include(String(again.cause), toFunctionSelector("NothingToPay()"))
    }).pipe(Effect.onError(() => Effect.sync(() => console.error(said()))))
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
