// @module-tag realtime
/** What checkpoints of small and large validator sets cost on geth, and that they settle. Proofs are stand-ins. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect, Logger } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"
import { checkpointRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import {
  maxValidators,
  provePossession,
  quorumOf,
  validatorKeyPairFrom
} from "../../../src/domain/QuorumCertificate.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "./Geth.ts"

const size = 4
const rollup = { checkpointInterval: size, settling: { blocksPerUpdate: size, maxBlocks: size } }
const config = { settling: { redundancy: false, profitableOnly: false, maxLoss: "100 ETH" } }

it.live.each([
  [1, 190_000],
  [4, 205_000],
  [16, 270_000],
  [maxValidators, 530_000]
])("CP-2: a checkpoint of %d validators takes at most %d gas, and settles", ([count, most]) =>
  Effect.gen(function*() {
    const pairs = Array.makeBy(count, (i) => validatorKeyPairFrom(`seat ${i}`))
    const validators = pairs.map((pair) => ({ publicKey: pair.publicKey, possession: provePossession(pair) }))
    const geth = yield* startGeth("Amsterdam")
    const rig = yield* startRig({ l1: geth, rollup: { ...rollup, validators } })
    const [node] = yield* rig.startNodes(1, { config })

    /** Returns the gas of the next checkpoint with so many signers, once its blocks have settled. */
    const measure = Effect.fnUntraced(function*(signers) {
      yield* rig.signWith(pairs.slice(0, signers))
      const { number } = (yield* rig.addBlocks(size)).at(-1)
      yield* rig.settled(number)
      const filter = { abi: checkpointRegistryAbi, eventName: "CheckpointRegistered", fromBlock: 0n }
      const [{ args, transactionHash: hash }] = yield* Effect.promise(() => {
        return geth.client.getContractEvents({ ...filter, args: { number: BigInt(number) } })
      })
      assert.strictEqual(args.signers, 2n ** BigInt(signers) - 1n)
      return Number((yield* Effect.promise(() => geth.client.getTransactionReceipt({ hash }))).gasUsed)
    })
    const quorum = yield* measure(quorumOf(count))
    const all = yield* measure(count)
    console.log(`${count} validators: ${quorum} gas with a quorum, and ${all} with all`)
    assert.isAtMost(Math.max(quorum, all), most)
    assert.deepStrictEqual(node.log.filter(({ level }) => level === "ERROR"), [])
  }).pipe(Effect.scoped, Effect.provide([NodeServices.layer, Logger.layer([])])), { skip: !hasGo })
