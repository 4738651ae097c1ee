// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { createWalletClient, encodeFunctionResult, getAbiItem, http, publicActions, toFunctionSelector } from "viem"
import { fullBlocks } from "../../../bench/Blocks.ts"
import { freshWorld } from "../../../bench/L1World.ts"
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { l1ChainId } from "../../../src/devnet/DevnetConfig.ts"
import { type Address, toAddress } from "../../../src/domain/Hash.ts"
import { checkpointRegistryAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import * as ViemL1 from "../../../src/chains/l1/ViemL1.ts"
import { leadChecks } from "../../../src/prover/checks/NodeChecks.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"

const abi = checkpointRegistryAbi
const isAsked = (data: string, functionName: "stateUpdate" | "predecessorOf") =>
  data.startsWith(toFunctionSelector(getAbiItem({ abi, name: functionName })))
const other = toAddress(`0x${"66".repeat(20)}`)

/** A fresh chain behind a provider that can name another state update, and a node's client that asks it first. */
const scene = Effect.fnUntraced(function*(more: (url: string) => ReadonlyArray<string>) {
  const world = yield* freshWorld("office", fullBlocks("office", 1).genesis, 4)
  const { stateUpdate } = world.deployment
  const provider = yield* startHostileProvider(world.url)
  /** The contracts that were called. */
  const called = new Set<Address>()
  const name = (found: Address) =>
    provider.lie("eth_call", ([call], ask) => {
      const { data, to } = call as { readonly data: string; readonly to: string }
      called.add(toAddress(to))
      if (isAsked(data, "stateUpdate")) return encodeFunctionResult({ abi, functionName: "stateUpdate", result: found })
      return isAsked(data, "predecessorOf")
        ? encodeFunctionResult({ abi, functionName: "predecessorOf", result: stateUpdate })
        : ask()
    })
  const { block, ...contracts } = world.deployment
  const options = {
    ...contracts,
    url: [provider.url, ...more(world.url)],
    chainId: l1ChainId,
    signer: operatorAccount(0).account,
    deployedAt: block
  }
  const l1 = Context.get(
    yield* Layer.build(Layer.provide(ViemL1.layer, Layer.succeed(ViemL1.ViemL1Options, options))),
    L1
  )
  return { world, called, name, l1 }
})

describe("ST-10: the state update in office", () => {
  it.live("is not chosen by one lying provider: the node would pay for updates that another contract takes", () =>
    Effect.gen(function*() {
      const { called, l1, name, world } = yield* scene((honest) => [honest])
      name(other)
      const { message } = yield* Effect.flip(l1.turn)
      assert.match(message, /answer eth_call differently/)
      assert.deepStrictEqual([...called], [world.deployment.registry])

      name(world.deployment.stateUpdate)
      assert.deepStrictEqual(yield* l1.turn, yield* world.l1.turn)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("is asked for again when blocks are read again: a reorganisation took back the succession", () =>
    Effect.gen(function*() {
      const { called, l1, name, world } = yield* scene(() => [])
      const { number } = yield* l1.latest
      name(other)
      yield* l1.events(number, number)
      yield* Effect.exit(l1.turn)
      assert.isTrue(called.has(other), "the node follows a successor")

      name(world.deployment.stateUpdate)
      yield* l1.events(number, number)
      called.clear()
      assert.deepStrictEqual(yield* l1.turn, yield* world.l1.turn)
      assert.isFalse(called.has(other))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})

it.live("ST-12: a node whose key is not the leader's warns until the leader has named that key", () =>
  Effect.gen(function*() {
    const { deployment, url } = yield* freshWorld("office", fullBlocks("office", 1).genesis, 4)
    const { account } = operatorAccount(0)
    const l1 = { url, prover: { account: toAddress(account.address) } }
    const checksOf = (key, leadTime) =>
      leadChecks({ l1, rollup: { parameters: { market: { leadTime } } } }, deployment, key)
    assert.isEmpty([...checksOf(other, 0), ...checksOf(l1.prover.account, 60)])
    const [{ look }] = checksOf(other, 60)
    assert.include(yield* look, { _tag: "SenderNotNamed", sender: other, stateUpdate: deployment.stateUpdate })

    const wallet = createWalletClient({ account, transport: http(url), pollingInterval: 20 }).extend(publicActions)
    const call = { address: deployment.stateUpdate, abi: stateUpdateAbi, functionName: "nameSender", args: [other] }
    yield* Effect.promise(async () => wallet.waitForTransactionReceipt({ hash: await wallet.writeContract(call) }))
    assert.isUndefined(yield* look)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
