/**
 * Scenarios in which a node's own machine fails: its disk, its clock or its prover.
 */
import { Effect, Option, Ref, Schedule, Stream } from "effect"
import { HexBytes, toHex32, TransactionHash } from "../../../../src/domain/Hash.ts"
import { Outgoing, Variant } from "../../../../src/domain/outbox/Outgoing.ts"
import { ProvingFailed } from "../../../../src/proofs/ProofSystem.ts"
import { JobId, JobSpec } from "../../../../src/prover/jobs/Jobs.ts"
import { nonceIn } from "../../../../src/laboratory/ModelChain.ts"
import { hashOf, ModelTransaction, rawOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { Wei } from "../../../../src/domain/Amount.ts"
import { asSoleWriter } from "../../../../src/prover/store/Fence.ts"
import { firstSystemOf } from "../World.ts"
import { type Episode, episodes, lasting, noUpdate } from "./Episode.ts"
import { type Stage, wait } from "./Stage.ts"

/** Runs something when the node has been up for a while. */
const soon = <E, R>(effect: Effect.Effect<unknown, E, R>) => Effect.forkScoped(Effect.delay(effect, "20 seconds"))

const readOnlyDisk = (stage: Stage): Episode => ({
  fault: soon(lasting(stage.sql.unsafe("PRAGMA query_only = 1"), stage.sql.unsafe("PRAGMA query_only = 0"))),
  alarms: ["DatabaseUnavailable"],
  mayRaise: ["StepFailing"],
  within: 2
})

const wrongClock = ({ node }: Stage): Episode => ({
  fault: lasting(Effect.sync(() => node.time.error = 120_000), Effect.sync(() => node.time.error = 0)),
  alarms: ["ClockOff"],
  within: 2
})

const brokenProver = ({ node: { operator: { prover } } }: Stage): Episode => ({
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
const hugeJob = ({ node: { operator: { jobs } } }: Stage): Episode => {
  const id = JobId.make("huge")
  const submit = Effect.gen(function*() {
    const [{ hosts }] = yield* Stream.runCollect(
      Stream.take(Stream.filter(jobs.changes, (view) => view.hosts.length > 0), 1)
    )
    const requires = { proofSystem: hosts[0].can.proofSystems[0], cores: 1, memory: 10 ** 9 }
    const about = { id, kind: "block", subject: "a huge proof", size: "big" } as const
    yield* jobs.submit([new JobSpec({ ...about, requires, priority: 0, input: Uint8Array.of(0) })])
  })
  return {
    fault: soon(lasting(submit, jobs.cancel([id], "no host can do it"))),
    alarms: ["JobsStuck"],
    within: 2
  }
}

const damagedNotes = (stage: Stage): Episode => ({
  fault: Effect.all([
    stage.node.start,
    wait(60),
    stage.node.stop,
    Effect.orDie(stage.sql`UPDATE notes SET body = body || '!'`)
  ]),
  alarms: ["RowUnreadable"],
  alarmsStay: true,
  within: 1
})

const damagedProof = (stage: Stage): Episode => ({
  fault: Effect.orDie(stage.sql`INSERT INTO proofs (id, end_number, start_number, end_hash, system, body)
    VALUES ('0x', 1000, 999, '0x', ${firstSystemOf(stage.run.plan)}, '{')`),
  alarms: ["RowUnreadable"],
  alarmsStay: true,
  within: 1
})

/** Waits until L1's mempool has an update of the node, and returns it. */
const pendingUpdate = ({ chain, node: { operator: { store } } }: Stage): Effect.Effect<Outgoing> => {
  const look = Effect.gen(function*() {
    const pending = Option.getOrUndefined(yield* Effect.orDie(store.inFlight))
    return pending?.kind === "update" && (yield* chain.waits(pending.id)) ? pending : undefined
  })
  // L1 may include an update within a second.
  const schedule = Schedule.spaced("250 millis")
  return Effect.map(Effect.repeat(look, { schedule, until: (found) => found !== undefined }), (found) => found!)
}

/** The row of a pending update becomes unreadable. The node signs nothing until L1 has used its nonce. */
const damagedTransaction = (stage: Stage): Episode => ({
  fault: Effect.forkScoped(Effect.flatMap(pendingUpdate(stage), ({ id }) => {
    return Effect.orDie(stage.sql`UPDATE outgoing SET body = '{' WHERE hash = ${id}`)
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
const plantedTransaction = (stage: Stage): Episode => ({
  fault: Effect.gen(function*() {
    const { account, store } = stage.node.operator
    const nonce = nonceIn(yield* stage.chain.head, account)
    const fees = { gas: 100_000n, maxFeePerGas: 10n ** 9n, maxPriorityFeePerGas: 10n ** 9n }
    const raw = rawOf(
      new ModelTransaction({ sender: account, nonce, ...fees, call: { kind: "fund", amount: Wei.make(7n) } })
    )
    const plant = store.putOutgoing(storedAs({ key: "planted", nonce }, raw, hashOf(raw)), []).pipe(asSoleWriter)
    yield* Effect.forkScoped(Effect.repeat(plant, { schedule: Schedule.spaced("1 second"), until: (isKept) => isKept }))
  }),
  alarms: ["StoredTransactionForeign"],
  alarmsStay: true,
  within: 2,
  afterwards: Effect.map(stage.chain.blocks, (blocks) => {
    const isSent = blocks.flatMap(({ transactions }) => transactions)
      .some(({ transaction: { call, sender } }) => call.kind === "fund" && sender === stage.node.operator.account)
    return isSent ? "it has sent the transfer" : undefined
  })
})

/** A second settler tries to store its own transactions: beside a pending one, and for an update that is done. */
const secondWriter = (stage: Stage): Episode => {
  const { node: { operator: { store } }, run: { journal } } = stage
  const refuse = Effect.fnUntraced(function*(what: string, model: Pick<Outgoing, "key" | "nonce">) {
    const isKept = yield* store.putOutgoing(
      storedAs(model, HexBytes.make("0x01"), TransactionHash.make(toHex32(1n))),
      []
    ).pipe(asSoleWriter)
    if (isKept) journal.violate("once", `${stage.node.name} stores ${what}`)
    return undefined
  })
  return {
    fault: Effect.forkScoped(Effect.flatMap(pendingUpdate(stage), ({ nonce }) => {
      return refuse("two pending transactions", { key: "another", nonce: nonce + 1 })
    })),
    reaction: noUpdate(stage),
    within: 9,
    afterwards: Effect.flatMap(Effect.orDie(store.allOutgoing), (all) => {
      const done = all.findLast(({ kind }) => kind === "update")
      return done === undefined ? Effect.succeed("it keeps no update") : refuse("an update twice", done)
    })
  }
}

export const machineScenarios = episodes({
  readOnlyDisk,
  wrongClock,
  brokenProver,
  hugeJob,
  damagedNotes,
  damagedProof,
  damagedTransaction,
  plantedTransaction,
  secondWriter
})
