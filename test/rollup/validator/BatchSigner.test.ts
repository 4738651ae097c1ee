/** Each guard before a validator's signature, without the callers whose checks would hide it. */
import { assert, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { toHex32, zeroAddress } from "../../../src/domain/Hash.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { Signer } from "../../../src/rollup/validator/BatchSigner.ts"
import { openSigningRecord } from "../../../src/rollup/validator/SigningRecord.ts"
import { noTrace } from "../../../src/rollup/validator/SigningTrace.ts"
import { SlashingProtection } from "../../../src/rollup/validator/SlashingProtection.ts"
import { database } from "./committee.ts"
import { batchesUpTo, checkpointOf, root, rules } from "./model.ts"

const [key, other] = validatorKeys("guards", 2)
const signatory = { chainId: 1n, registry: zeroAddress, publicKey: key.publicKey }
const batches = batchesUpTo(2)
const forked = batchesUpTo(2, 1)
const [checkpoint, rival] = [batches, forked].map((all) => checkpointOf(root, all[2]))

/** Stand-ins for all parts of a signer that would sign batch 2. A test breaks one. */
const soundParts = () => {
  const validators = [{ epoch: 0n, publicKeys: [key.publicKey] }]
  const rollup = { behind: root, beyond: [], tip: root.block, generation: 0, reverts: [], validators }
  const store = {
    batches,
    syncStatus: { newest: batches[2] },
    at: (...numbers) => Effect.sync(() => numbers.flatMap((number) => store.batches[number] ?? [])),
    continues: () => Effect.succeed(true)
  }
  return {
    key,
    rollup,
    store,
    pace: rules,
    protection: { isComplete: true, takenAfter: () => Effect.succeed([]), note: () => Effect.void },
    maker: { isInStepWith: () => true, confirm: () => Effect.void },
    pause: { extras: () => Effect.succeed({}) },
    follower: { present: Effect.succeed(rollup), finalGeneration: 0 },
    l1: signatory
  }
}

const test = (name, body) => it.effect(name, () => Effect.provide(Effect.gen(body), [Alarms.layer, Logger.layer([])]))

test("with sound parts, it signs", function*() {
  assert.strictEqual((yield* new Signer(soundParts()).sign(root.id, 2)).checkpoint.id, checkpoint.id)
})

const faults = {
  "its key has left the set": [
    ({ rollup }) => rollup.validators.push({ epoch: 1n, publicKeys: [other.publicKey] }),
    /not in L1's/
  ],
  "it has signed another batch with the number": [
    ({ protection }) => protection.takenAfter = () => Effect.succeed([2]),
    /another batch 2/
  ],
  "its batches are not in step with L1": [({ maker }) => maker.isInStepWith = () => false, /signs only/],
  "its batches do not continue L1's head": [({ store }) => store.continues = () => Effect.succeed(false), /signs only/],
  "its node does not confirm the batch": [
    ({ maker }) => maker.confirm = () => Effect.fail({ message: "forked" }),
    /forked/
  ],
  "the record does not take the checkpoint": [
    ({ protection }) => protection.note = () => Effect.fail({ message: "disk" }),
    /disk/
  ],
  "a gap in the record opens while it asks its node": [
    ({ maker, protection }) => maker.confirm = () => Effect.sync(() => protection.isComplete = false),
    /record is incomplete/
  ],
  "the batch is replaced after the offer": [
    ({ store }) => {
      const { at } = store
      store.at = (...numbers) => Effect.tap(at(...numbers), () => Effect.sync(() => store.batches = forked))
    },
    /just replaced/
  ]
}

for (const [name, [spoil, words]] of Object.entries(faults)) {
  test(`signs nothing if ${name}`, function*() {
    const parts = soundParts()
    spoil(parts)
    assert.match((yield* Effect.flip(new Signer(parts).sign(root.id, 2))).message, words)
  })
}

test("signs no batch after another parent than it offers", function*() {
  assert.match((yield* Effect.flip(new Signer(soundParts()).sign(toHex32(9n), 2))).message, /signs only/)
})

const openProtection = Effect.flatMap(database, (sql) => {
  const store = {
    lastSigned: () => Effect.undefined,
    traceOf: () => Effect.succeed(noTrace),
    putTrace: () => Effect.void,
    noteSigned: () => Effect.void
  }
  return SlashingProtection.open({ sql, signatory, store }, undefined)
})

test("the record refuses a second batch for a number", function*() {
  const protection = yield* openProtection
  yield* Effect.replicateEffect(protection.note(checkpoint, 0, 0), 2)
  assert.strictEqual((yield* Effect.flip(protection.note(rival, 0, 0)))._tag, "SignedAnother")
})

test("a revert frees a number only once it is final", function*() {
  const protection = yield* openProtection
  yield* protection.note(checkpoint, 0, 0)
  assert.isTrue(yield* Effect.isFailure(protection.note(rival, 1, 0)))
  assert.isTrue(yield* Effect.isSuccess(protection.note(rival, 1, 1)))
})

test("a signature that is repeated after a revert binds beyond that revert", function*() {
  const protection = yield* openProtection
  for (const generation of [0, 1, 0]) yield* protection.note(checkpoint, generation, 0)
  assert.isTrue(yield* Effect.isFailure(protection.note(rival, 1, 1)))
})

test("a sequencer's validator signs one block for a number", function*() {
  const record = yield* openSigningRecord(":memory:")
  yield* Effect.replicateEffect(record.note(signatory, checkpoint), 2)
  assert.strictEqual((yield* Effect.flip(record.note(signatory, rival)))._tag, "SignedAnother")
})
