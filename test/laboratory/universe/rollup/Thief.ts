/** A thief of the first validators' keys. Its calls get a block of their own, so it wins each race. */
import { Array, Effect, Result } from "effect"
import { Checkpoint, checkpointDigest } from "../../../../src/domain/Checkpoint.ts"
import { step } from "../../../../src/domain/contracts/Settlement.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { certifyDigest } from "../../../../src/domain/QuorumCertificate.ts"
import { errorOf } from "../../../../src/laboratory/ModelExecution.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { endOf } from "../Plan.ts"
import { domainIn, validatorsIn } from "./ContractViews.ts"
import type { ValidatorParty } from "./ValidatorParty.ts"
import { headIn, seats, type World } from "./World.ts"

const thief = simulatedAccount(66)

/** The fees that a `dearFork` claims. All true fees of a run are far less. */
export const forkFees = 10n ** 18n

/** What it makes of a checkpoint that the validators offer. No account can pay the high fees. */
const falseFields = {
  stateRoot: () => ({ stateRoot: toHex32(666n) }),
  highFees: () => ({ totalProverFees: 10n ** 27n }),
  lowFees: ({ totalProverFees }) => ({ totalProverFees: totalProverFees / 2n }),
  highGas: () => ({ totalProverGas: 10n ** 12n }),
  lowGas: ({ totalProverGas }) => ({ totalProverGas: totalProverGas / 2n })
}

const inventedHash = (number: number, { at }) => toHex32(BigInt(666_000_000 + 10_000 * at + number))

const invent = (head: Checkpoint, fault, fees = 0n) => {
  const number = head.number + fault.ahead
  const totalProverFees = head.totalProverFees + fees
  return new Checkpoint({ ...head, parent: head.id, number, blockHash: inventedHash(number, fault), totalProverFees })
}

/** Valid blocks of its own, which it proves itself. */
const settle = (head: Checkpoint, checkpoint: Checkpoint, fault) => {
  const leaves = Array.range(head.number + 1, checkpoint.number).map((number) => ({
    blockHash: inventedHash(number, fault),
    prover: thief,
    proverFees: number === checkpoint.number ? checkpoint.totalProverFees - head.totalProverFees : 0n,
    proverGas: 0n
  }))
  const update = {
    system: 1,
    submitter: thief,
    tooFew: 0,
    from: head.blockHash,
    leaves,
    mergers: [],
    checkpoints: [checkpoint]
  }
  return { _tag: "SubmitUpdate", update, proofHolds: true, baseFee: 0n }
}

/** Returns the checkpoint and any further call, or undefined while there is no chance. */
const forge = Effect.fnUntraced(function*(blocks, validators: ReadonlyArray<ValidatorParty>, fault) {
  const { forges = "blockHash" } = fault
  const head = headIn(blocks)
  if (forges === "blockHash") return [invent(head, fault)]
  if (forges === "fork" || forges === "dearFork") {
    const checkpoint = invent(head, fault, forges === "fork" ? 0n : forkFees)
    return blocks.at(-1).state.tip.hash === head.blockHash ? [checkpoint, settle(head, checkpoint, fault)] : undefined
  }
  const offers = yield* Effect.forEach(validators, ({ offer }) => offer)
  const offered = offers.flatMap((offer) => offer?.checkpoints ?? []).find(({ parent }) => parent === head.id)
  return offered && [new Checkpoint({ ...offered, ...falseFields[forges](offered) })]
})

const registration = (world: World, blocks, checkpoint: Checkpoint) => {
  const { publicKeys } = validatorsIn(blocks)
  const stolen = seats.before.map((name) => world.keyOf(name)).filter(({ publicKey }) => publicKeys.includes(publicKey))
  const keys = new Map(stolen.map(({ publicKey, secretKey }) => [publicKeys.indexOf(publicKey), secretKey]))
  const certificate = certifyDigest(checkpointDigest(domainIn(blocks), checkpoint.id), keys)
  return { _tag: "RegisterCheckpoint", checkpoint, certificate, signatureHolds: true }
}

/** Waits for its chance until the fault ends. */
export const steal = Effect.fnUntraced(function*(world: World, validators: ReadonlyArray<ValidatorParty>, fault) {
  const { journal, l1 } = world
  for (; journal.now < endOf(fault); yield* Effect.sleep("1 second")) {
    const blocks = yield* l1.blocks
    const [checkpoint, ...more] = (yield* forge(blocks, validators, fault)) ?? []
    if (checkpoint === undefined) continue
    const send = (before, call, at) => {
      const done = step(before.state, { ...call, sender: thief, at })
      const outcome = Result.isSuccess(done) ? "done" : errorOf(done.failure)
      journal.write("THIEF", `${call._tag} ${checkpoint.number}: ${outcome}`)
      if (Result.isFailure(done)) return before
      return { state: done.success.state, effects: [...before.effects, ...done.success.effects] }
    }
    const calls = [registration(world, blocks, checkpoint), ...more]
    return yield* l1.amend((state, at) => {
      return calls.reduce((before, call) => send(before, call, at), { state, effects: [] })
    })
  }
})
