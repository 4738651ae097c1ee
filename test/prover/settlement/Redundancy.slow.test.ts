// @module-tag realtime
/**
 * Redundancy turns on a real chain with real proofs (RW-4).
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, Layer, Option, Redacted } from "effect"
import { createPublicClient, http } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { fullBlocks } from "../../../bench/Blocks.ts"
import { freshWorld, joinTurns, mergeAll, registerChain, send, settle, updateOf } from "../../../bench/L1World.ts"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import type { Proof } from "../../../src/domain/Proof.ts"
import { redundantEarnings, Transition, transitionClaim } from "../../../src/domain/contracts/Transition.ts"
import { rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { encodeRedundant } from "../../../src/chains/l1/Calls.ts"
import type { RedundancyOpened, RedundancyProven } from "../../../src/chains/l1/logs/Events.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { sharedProofs } from "../../proofs/sharedProofs.ts"

const prover = toAddress(privateKeyToAddress(Redacted.value(l1Accounts.proverKey)))
const holder = toAddress(l1Accounts.sequencer.address)
const { blocks, genesis } = fullBlocks("test", 2)
const headers = blocks.map(({ block }) => block.header)

const services = sharedProofs.pipe(Layer.provideMerge(NodeServices.layer))

layer(services, { excludeTestServices: true })("redundancy on a real chain", (it) => {
  it.effect("RW-4: what L1 commits to is the transition that its events tell", () =>
    Effect.gen(function*() {
      const system = yield* ProofSystem
      const world = yield* freshWorld("redundancy", genesis, 1)
      const { l1 } = world
      assert.deepStrictEqual(yield* l1.turn, {
        inFallback: false,
        index: 0,
        holder: Option.none(),
        endsAt: Option.none()
      })
      yield* joinTurns(world)
      const { checkpoints } = yield* registerChain(world, genesis, [headers[1]!])
      const [a, b] = yield* Effect.all(
        blocks.map(({ witness }) => system.proveBlock(witness.sealed, prover, () => Effect.void)),
        { concurrency: "unbounded" }
      )
      const proof = yield* mergeAll(system, prover, [a!, b!])
      const { statement } = proof
      yield* send(world, {
        address: world.deployment.vault,
        abi: rewardVaultAbi,
        functionName: "fund",
        value: statement.proverFees
      })
      const registeredAt = (yield* l1.latest).timestamp
      const race = yield* l1.turn
      assert.isFalse(race.inFallback)
      assert.isTrue(Option.getOrThrow(race.endsAt) >= registeredAt, "the race runs from the checkpoint on")

      yield* settle(world, yield* updateOf(system, prover, proof, checkpoints))
      const { number, timestamp } = yield* l1.latest
      const events = yield* l1.events(number, number)
      const opened = events.find((event): event is RedundancyOpened => event._tag === "RedundancyOpened")!
      assert.strictEqual(opened.holder, holder)
      assert.strictEqual(opened.closesAt, timestamp + 3_600n)
      const transition = new Transition({
        from: statement.from,
        system: 1,
        leaves: statement.leaves,
        shares: opened.shares,
        holder: opened.holder,
        settledAt: timestamp
      })
      assert.strictEqual(yield* l1.redundancyClaim(statement.to.hash), transitionClaim(transition))
      assert.strictEqual(yield* l1.redundancyClaim(statement.from.hash), 0n)
      assert.deepStrictEqual(yield* l1.reputationOf(prover), { reputation: statement.proverGas, updates: 1n })
      assert.strictEqual(yield* l1.totalReputation, statement.proverGas)

      // The holder proves the first block itself, and has the second from the winner.
      const own = yield* mergeAll(system, prover, [
        yield* system.proveBlock(blocks[0]!.witness.sealed, holder, () => Effect.void),
        b!
      ])
      const redundantOf = Effect.fnUntraced(function*(each: Proof) {
        return {
          transition,
          system: 1,
          provers: each.statement.leaves.map((leaf) => leaf.prover),
          mergers: [],
          proof: yield* system.proveForL1({ submitter: holder, proof: each, ancestry: undefined }, () => Effect.void)
        }
      })
      const redundant = yield* redundantOf(own)
      const copy = yield* redundantOf(proof)
      assert.match((yield* Effect.flip(l1.dryRun({ kind: "redundant", redundant }))).message, /RW4_NotYourTurn/)
      const request = {
        address: world.deployment.stateUpdate,
        abi: stateUpdateAbi,
        functionName: "submitRedundant"
      } as const
      const copied = Effect.tryPromise({
        try: () =>
          createPublicClient({ transport: http(world.url) }).simulateContract({
            ...request,
            args: [encodeRedundant(copy)],
            account: holder
          }),
        catch: String
      })
      assert.match(yield* Effect.flip(copied), /RW4_NothingEarned/)
      yield* send(world, { ...request, args: [encodeRedundant(redundant)] })
      const latest = (yield* l1.latest).number
      const proven = (yield* l1.events(latest, latest)).find((event): event is RedundancyProven =>
        event._tag === "RedundancyProven"
      )!
      const { shares, total } = redundantEarnings(transition, redundant.provers)
      assert.deepStrictEqual(
        [shares[0], shares[1], total],
        [opened.shares[0]! as bigint, 0n, opened.shares[0]! as bigint]
      )
      assert.strictEqual(proven.earned, total)
      assert.strictEqual(yield* l1.creditOf(holder), total)
      assert.strictEqual(
        (yield* l1.reputationOf(holder)).reputation,
        0n,
        "the work counted for the provers of the update"
      )
      assert.strictEqual(yield* l1.redundancyClaim(statement.to.hash), 0n, "it is taken once")
    }).pipe(Effect.scoped))
})
