/** One of four validators has each fault that a server can have. Two nodes with their defaults must not suffer much. */
import { Clock, Duration, Effect, Random, Stream, SubscriptionRef } from "effect"
import { expect, test } from "vitest"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { followLedger } from "../../../src/chains/ledger/MovingLedger.ts"
import { decideCopy } from "../../../src/chains/link/Following.ts"
import { emptyListing, keyIdOf, maxListed } from "../../../src/chains/link/Listing.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { joinWith } from "../../chains/link/whole.ts"
import { quietly } from "./virtual.ts"
import { said, worldOf } from "./world.ts"

const keys = validatorKeys("one of four", 4)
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
  "turns to wrong witnesses just before a checkpoint": (ledger) => ({
    witness: (number) => (number < 4 ? ledger : spoiling("crash")(ledger)).witness(number)
  }),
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

/**
 * Returns the `ledger.url` that a link's reader makes of two announcements. The team's validator lists all four, and the
 * faulty one as many addresses of its own as it may.
 */
const announce = (faultySeat, address) => {
  const seated = keys.map(({ publicKey }) => publicKey)
  const hosts = ["b", "c", "d"].toSpliced(faultySeat, 0, "faulty")
  const validators = seated.map((publicKey, seat) => ({ keyId: keyIdOf(publicKey), url: `http://${hosts[seat]}` }))
  const team = { ...emptyListing, validators, ledgers: validators.map(({ url }) => url) }
  const ledgers = Array.from({ length: maxListed }, (_, place) => `http://faulty-${address}-${place}`)
  const faulty = {
    ...emptyListing,
    ledgers,
    validators: validators.map((each, seat) => ({ ...each, url: ledgers[seat] }))
  }
  const listings = { b: team, faulty }
  return decideCopy(joinWith({}), {
    announcements: seated.map((publicKey, seat) => ({ publicKey, listing: listings[hosts[seat]] ?? emptyListing })),
    unsigned: { listing: team, time: 0 },
    isLinkSigned: true,
    now: 0,
    fingerprint: "",
    seated,
    refused: new Set(),
    unreachable: new Set(),
    ownConfirmations: 0
  }).ledger.url
}

/** Each makes the list of servers from a number, which changes when the faulty validator moves. */
const lists = {
  "the first server": (address) => [`faulty-${address}`, "b", "c", "d"].map((host) => `http://${host}`).join(),
  "the first validator, with 16 addresses,": (address) => announce(0, address),
  "the last validator, with 16 addresses,": (address) => announce(3, address)
}

/** Returns the seconds from each block to its update. */
const play = async (name, listWith, seed = "one of four") => {
  const program = Effect.gen(function*() {
    const ledger = yield* LedgerSource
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

const plays = Object.keys(lists).flatMap((who) => Object.keys(faults).map((name) => [who, name]))

test.each(plays)("blocks settle within twice their usual time if %s %s", async (who, name) => {
  usual ??= await play("no fault", lists["the first server"])
  expect(meanOf(usual)).toBeLessThan(2 * blockSeconds)
  const waits = await play(name, lists[who])
  for (const [place, wait] of waits.entries()) expect(wait).toBeLessThanOrEqual(2 * usual[place])
  expect(waits.at(-1), "in the end, the fault costs nothing").toBe(usual.at(-1))
})
