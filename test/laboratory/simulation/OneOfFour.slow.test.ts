/** One of four validators has each fault that a server can have. Two nodes with their defaults must not suffer much. */
import { Clock, Duration, Effect, Random, Stream, SubscriptionRef } from "effect"
import { expect, test } from "vitest"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { followLedger } from "../../../src/chains/ledger/MovingLedger.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { quietly } from "./virtual.ts"
import { said, worldOf } from "./world.ts"

const blocks = 12
const blockSeconds = 30
const proofTime = Duration.seconds(20)

const refuse = (number) => new LedgerUnavailable({ number, reason: "it does not have that" })
const anew = Random.nextIntBetween(1, 2 ** 30)

/** An honest validator has a witness three seconds after its block. */
const honest = (ledger) => ({
  ...ledger,
  witness: Effect.fnUntraced(function*(number) {
    const witness = yield* ledger.witness(number)
    const now = yield* Clock.currentTimeMillis
    return now < 1_000 * Number(witness.header.timestamp + 3n) ? yield* refuse(number) : witness
  })
})

/** Serves a witness at once, with other data each time. */
const spoiling = (kind) => (ledger) => ({
  witness: (number) =>
    Effect.zipWith(ledger.witness(number), anew, (witness, n) => new BlockWitness({ ...witness, data: [kind, n] }))
})

const forge = (header) => Effect.map(anew, (n) => new Header({ ...header, timestamp: BigInt(n) }))
const forged = (header) => Stream.fromEffect(forge(header))

/** Sends a header so many seconds after its block. */
const at = (header, seconds) =>
  Stream.fromEffect(Effect.flatMap(Clock.currentTimeMillis, (now) => {
    return Effect.delay(Effect.succeed(header), 1_000 * (Number(header.timestamp) + seconds) - now)
  }))

/** Sends the first two blocks as they are, so that the nodes have chosen this server, and the others through `send`. */
const sending = (send) => (ledger) => ({
  blocks: (from) =>
    Stream.flatMap(ledger.blocks(from), (header) => header.number > 2 ? send(header) : Stream.make(header))
})

const faults = {
  "refuses everything": () => ({ blocks: (from) => Stream.fail(refuse(from)), witness: (n) => Effect.fail(refuse(n)) }),
  "hangs": () => ({ genesis: Effect.never, blocks: () => Stream.never, witness: () => Effect.never }),
  "hangs at witnesses": () => ({ witness: () => Effect.never }),
  "answers just within the hedge delay": (ledger) => ({ witness: (n) => Effect.delay(ledger.witness(n), 4_900) }),
  "has witnesses that the prover refuses": spoiling("refused"),
  "has witnesses on which the prover crashes": spoiling("crash"),
  "has wrong witnesses, and a new address every 15 seconds": spoiling("refused"),
  "has witnesses with wrong parents": (ledger) => ({
    witness: Effect.fnUntraced(function*(number) {
      const witness = yield* ledger.witness(number)
      return new BlockWitness({ ...witness, parent: yield* forge(witness.parent) })
    })
  }),
  "has wrong headers": sending(forged),
  "sends each header wrongly first": sending((header) =>
    Stream.concat(forged(header), at(header, header.number % 2 === 0 ? 11 : 29))
  ),
  "sends each header just after its checkpoint": sending((header) => at(header, header.number % 2 === 0 ? 18 : 47)),
  "trickles its headers": sending((header) => at(header, 10 * header.number))
}

/** A program that needs half of a proof's time to find a witness wrong. */
const checking = (model) => ({
  ...model,
  proveBlock: (witness, ...rest) => {
    if (!Array.isArray(witness.data)) return model.proveBlock(witness, ...rest)
    const failure = new ProvingFailed({
      subject: "a block",
      reason: "wrong witness",
      retry: witness.data[0] === "crash"
    })
    return Effect.delay(Effect.fail(failure), Duration.divideUnsafe(proofTime, 2))
  }
})

/** Returns the seconds from each block to its update. */
const play = async (name, seed) => {
  const program = Effect.gen(function*() {
    const ledger = yield* LedgerSource
    const listWith = (address) => [`faulty-${address}`, "b", "c", "d"].map((host) => `http://${host}`).join()
    const urls = yield* SubscriptionRef.make(listWith(0))
    const move = Effect.delay(Effect.flatMap(anew, (n) => SubscriptionRef.set(urls, listWith(n))), "15 seconds")
    if (name.includes("new address")) yield* Effect.forkScoped(Effect.forever(move))
    const connect = (url, change) =>
      Effect.succeed(change({ ...honest(ledger), name: url, ...url.includes("faulty") && faults[name]?.(ledger) }))
    for (const [place, prover] of ["alice", "bob"].entries()) {
      const options = { name: prover, account: simulatedAccount(place + 1), programs: checking }
      const settings = {
        proofs: { blockTime: () => proofTime },
        settling: { blocksPerUpdate: 2, profitableOnly: false }
      }
      const servers = yield* followLedger(SubscriptionRef.changes(urls), connect)
      yield* (yield* Effect.provideService(makeOperator({ ...options, ...settings }), LedgerSource, servers)).start
    }
    yield* Effect.sleep(Duration.seconds(blocks * blockSeconds + 300))
    const updates = yield* said("StateUpdated")
    const headers = yield* Stream.runCollect(Stream.take(ledger.blocks(1), blocks))
    const waitOf = ({ number, timestamp }) =>
      (updates.find(({ to }) => to.number >= number)?.time ?? Infinity) - Number(timestamp)
    return headers.map(waitOf)
  })
  const world = worldOf(seed, {
    ledger: { blockTime: Duration.seconds(blockSeconds), length: blocks },
    chain: { slot: Duration.seconds(12), emptyBlocks: Duration.seconds(12) }
  })
  return Effect.runPromise(await runVirtual(Effect.provide(Effect.scoped(program), [world, quietly]), { seed }))
}

const meanOf = (waits) => waits.reduce((sum, wait) => sum + wait) / waits.length

let usual

test.each(Object.keys(faults))("blocks settle within twice their usual time if the first server %s", async (name) => {
  usual ??= await play("no fault", "one of four")
  expect(meanOf(usual)).toBeLessThan(2 * blockSeconds)
  const waits = await play(name, "one of four")
  for (const [place, wait] of waits.entries()) expect(wait).toBeLessThanOrEqual(2 * usual[place])
  expect(waits.at(-1), "in the end, the fault costs nothing").toBe(usual.at(-1))
})
