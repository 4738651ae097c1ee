/**
 * Drills in which a node's own machine fails: its disk, its clock or its prover.
 */
import { Effect, Option, Ref, Schedule } from "effect"
import { HexBytes, toHex32, TransactionHash } from "../../../src/domain/Hash.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { JobId, JobSpec } from "../../../src/prover/jobs/Jobs.ts"
import { nonceIn } from "../../../src/laboratory/ModelChain.ts"
import { hashOf, ModelTransaction, rawOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Wei } from "../../../src/domain/Amount.ts"
import { firstSystemOf } from "../World.ts"
import { type Drill, lasting, minedSince, noUpdate, type Scene, sqlOf } from "./Drill.ts"

/** Runs something when the node has been up for a while. */
const soon = <E, R>(effect: Effect.Effect<unknown, E, R>) => Effect.forkScoped(Effect.delay(effect, "20 seconds"))

const readOnlyDisk = (scene: Scene): Drill => ({
  fault: soon(lasting(sqlOf(scene).unsafe("PRAGMA query_only = 1"), sqlOf(scene).unsafe("PRAGMA query_only = 0"))),
  alarms: ["DatabaseUnavailable"],
  mayRaise: ["StepFailing"],
  within: 2
})

const wrongClock = ({ node }: Scene): Drill => ({
  fault: lasting(Effect.sync(() => node.clockError = 120_000), Effect.sync(() => node.clockError = 0)),
  alarms: ["ClockOff"],
  within: 2
})

const brokenProver = ({ node: { operator: { prover } } }: Scene): Drill => ({
  fault: Effect.flatMap(Ref.get(prover.failure), (usual) => {
    const broken = (number: number) => {
      return new ProvingFailed({ subject: `block ${number}`, reason: "it crashed", retry: true })
    }
    return lasting(Ref.set(prover.failure, broken), Ref.set(prover.failure, usual))
  }),
  alarms: ["ProverFailing"],
  mayRaise: ["JobQuarantined"],
  within: 6
})

/** A job needs more memory than the host has. */
const hugeJob = ({ node: { operator: { jobs } } }: Scene): Drill => {
  const id = JobId.make("huge")
  const requires = { proofSystem: "another", cores: 1, memory: 10 ** 9 }
  const job = new JobSpec({
    id,
    kind: "block",
    subject: "a huge proof",
    size: "big",
    requires,
    priority: 0,
    input: Uint8Array.of(0)
  })
  return {
    fault: soon(lasting(jobs.submit([job]), jobs.cancel([id], "no host can do it"))),
    alarms: ["JobsStuck"],
    within: 2
  }
}

const damagedNotes = (scene: Scene): Drill => ({
  fault: Effect.orDie(sqlOf(scene)`UPDATE notes SET body = body || '!'`),
  alarms: ["RowUnreadable"],
  alarmsStay: true,
  within: 1
})

const damagedProof = (scene: Scene): Drill => ({
  fault: Effect.orDie(sqlOf(scene)`INSERT INTO proofs (id, end_number, start_number, end_hash, system, body)
    VALUES ('0x', 1000, 999, '0x', ${firstSystemOf(scene.plan)}, '{')`),
  alarms: ["RowUnreadable"],
  alarmsStay: true,
  within: 1
})

/** Waits until L1's mempool has an update of the node, and returns it. */
const pendingUpdate = ({ chain, node: { operator: { store } } }: Scene): Effect.Effect<Outgoing> => {
  const look = Effect.gen(function*() {
    const pending = Option.getOrUndefined(yield* Effect.orDie(store.inFlight))
    return pending?.kind === "update" && (yield* chain.waits(pending.id)) ? pending : undefined
  })
  const schedule = Schedule.spaced("1 second")
  return Effect.map(Effect.repeat(look, { schedule, until: (found) => found !== undefined }), (found) => found!)
}

/** The row of a pending update becomes unreadable. The node signs nothing until L1 has used its nonce. */
const damagedTransaction = (scene: Scene): Drill => ({
  fault: Effect.forkScoped(Effect.flatMap(pendingUpdate(scene), ({ id }) => {
    return Effect.orDie(sqlOf(scene)`UPDATE outgoing SET body = '{' WHERE hash = ${id}`)
  })),
  alarms: ["StoredTransactionUnreadable"],
  within: 9
})

const storedAs = (model: Pick<Outgoing, "key" | "nonce">, raw: HexBytes, hash: TransactionHash): Outgoing => {
  const variants = [new Variant({ raw, hash, cancels: false })] as const
  const details = { subject: "a planted transaction", block: null, worth: null, expiresAt: null }
  return new Outgoing({ kind: "update", key: model.key, nonce: model.nonce, state: "pending", ...details, variants })
}

/** Someone has put a transfer into the store. The node must not send it. */
const plantedTransaction = (scene: Scene): Drill => ({
  fault: Effect.gen(function*() {
    const { account, store } = scene.node.operator
    const nonce = nonceIn(yield* scene.chain.head, account)
    const fees = { gas: 100_000n, maxFeePerGas: 10n ** 9n, maxPriorityFeePerGas: 10n ** 9n }
    const raw = rawOf(
      new ModelTransaction({ sender: account, nonce, ...fees, call: { kind: "fund", amount: Wei.make(7n) } })
    )
    const plant = store.putOutgoing(storedAs({ key: "planted", nonce }, raw, hashOf(raw)), [])
    yield* Effect.forkScoped(Effect.repeat(plant, { schedule: Schedule.spaced("1 second"), until: (isKept) => isKept }))
  }),
  alarms: ["StoredTransactionForeign"],
  alarmsStay: true,
  within: 2,
  afterwards: Effect.map(minedSince(scene), (mined) => {
    return mined.some(({ transaction }) => transaction.call.kind === "fund") ? "it has sent the transfer" : undefined
  })
})

/** A second settler tries to store its own transactions: beside a pending one, and for an update that is done. */
const secondWriter = (scene: Scene): Drill => {
  const { journal, node: { operator: { store } } } = scene
  const refuse = Effect.fnUntraced(function*(what: string, model: Pick<Outgoing, "key" | "nonce">) {
    const isKept = yield* store.putOutgoing(
      storedAs(model, HexBytes.make("0x01"), TransactionHash.make(toHex32(1n))),
      []
    )
    if (isKept) journal.violate("once", `${scene.node.name} stores ${what}`)
    return undefined
  })
  return {
    fault: Effect.forkScoped(Effect.flatMap(pendingUpdate(scene), ({ nonce }) => {
      return refuse("two pending transactions", { key: "another", nonce: nonce + 1 })
    })),
    reaction: noUpdate(scene),
    within: 9,
    afterwards: Effect.flatMap(Effect.orDie(store.allOutgoing), (all) => {
      const done = all.findLast(({ kind }) => kind === "update")
      return done === undefined ? Effect.succeed("it keeps no update") : refuse("an update twice", done)
    })
  }
}

export const hostDrills = {
  readOnlyDisk,
  wrongClock,
  brokenProver,
  hugeJob,
  damagedNotes,
  damagedProof,
  damagedTransaction,
  plantedTransaction,
  secondWriter
}
