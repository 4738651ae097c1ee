import { assert, it } from "@effect/vitest"
import { Result } from "effect"
import { checkpointDigest } from "../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import {
  signDigest,
  validatorKeyPairFrom,
  ValidatorSet,
  verifyCertificate
} from "../../../src/domain/QuorumCertificate.ts"
import { Gathering } from "../../../src/domain/source/Gathering.ts"
import { offeredCheckpoints, offeredNumbers } from "../../../src/domain/source/OfferedCheckpoints.ts"
import { batchesUpTo, root, rules } from "../../rollup/validator/model.ts"

const pairs = ["a", "b", "c", "d"].map(validatorKeyPairFrom)
const set = new ValidatorSet({ epoch: 0n, publicKeys: pairs.map(({ publicKey }) => publicKey) })
const domain = { chainId: 1n, registry: zeroAddress, epoch: 0n }

const offerOf = (newest, fork, pace = rules) => {
  const batches = batchesUpTo(newest, fork)
  return offeredCheckpoints(pace, root, offeredNumbers(pace, 0).flatMap((number) => batches[number] ?? []))
}

const gathered = (...offers) => {
  const gathering = new Gathering(root.id, set, domain)
  offers.forEach((offer, seat) => gathering.hear(seat, offer))
  return gathering
}

const goalOf = (gathering) => gathering.unsigned(-1).map(({ number }) => number)

it.each([
  [2, 6, 17, [6, 12, 16]],
  [4, 6, 12, [4, 8, 12]],
  [10, 6, 25, [10, 20]],
  [1, 2, 50, [2, 4, 6, 8, 10, 12, 14, 16]],
  [1, 256, 40, [32, 40]]
])(
  "with an interval of %i and updates of %i, %i waiting batches get the checkpoints %j",
  (checkpointInterval, maxBlocks, newest, numbers) => {
    const offer = offerOf(newest, undefined, { checkpointInterval, maxBlocks })
    assert.deepStrictEqual(goalOf(gathered(offer, offer, offer)), numbers)
  }
)

it("asks for what a quorum has, stays with it, and asks for less when a signer fails", () => {
  const gathering = gathered(offerOf(40), offerOf(9), offerOf(10), offerOf(4))
  gathering.hear(1, offerOf(12))
  assert.deepStrictEqual(goalOf(gathering), [6, 8])
  gathering.hear(0, [])
  assert.deepStrictEqual(goalOf(gathering), [4])
})

it("names the forked validator alone, and lets nobody sign a fork without a quorum", () => {
  const dissents = (gathering) => [0, 1, 2, 3].map((seat) => gathering.dissent(seat))
  assert.deepStrictEqual(dissents(gathered(offerOf(6), offerOf(6, 3), offerOf(6))), [
    undefined,
    4,
    undefined,
    undefined
  ])
  const split = gathered(offerOf(6), offerOf(6), offerOf(6, 1), offerOf(6, 1))
  assert.deepStrictEqual([goalOf(split), dissents(split)], [[], [2, 2, 2, 2]])
})

it("CP-2: adds up only valid signatures", () => {
  const offer = offerOf(2)
  const gathering = gathered(offer, offer, offer, offer)
  const signatures = pairs.map(({ secretKey }) => signDigest(secretKey, checkpointDigest(domain, offer[0].id)))
  for (const wrong of [signatures[0], "0x", `0x${"00".repeat(128)}`]) {
    gathering.add(1, offer[0], wrong)
    assert.isFalse(gathering.isValid(1, offer[0]))
  }
  gathering.add(1, offer[0], signatures[0])
  for (const seat of [0, 2, 3]) {
    assert.isEmpty(gathering.certified())
    gathering.add(seat, offer[0], signatures[seat])
  }
  const [{ certificate, checkpoint }] = gathering.certified()
  assert.strictEqual(certificate.signers, 0b1101n)
  assert.isTrue(Result.isSuccess(verifyCertificate(set, domain, checkpoint, certificate)))
})

it("checks a quorum's BLS signatures as one, and still finds a wrong one that comes later", () => {
  const offer = offerOf(2, 1)
  const blsPairs = pairs.map((pair) => pair.deriveFor("BLS12-381"))
  const blsSet = new ValidatorSet({ epoch: 0n, publicKeys: blsPairs.map(({ publicKey }) => publicKey) })
  const gathering = new Gathering(root.id, blsSet, domain)
  for (const seat of blsPairs.keys()) gathering.hear(seat, offer)
  const signatures = blsPairs.map(({ secretKey }) => signDigest(secretKey, checkpointDigest(domain, offer[0].id)))
  // Two are swapped. Only a check of their sum accepts them, as L1 does.
  for (const [seat, signer] of [1, 0, 2].entries()) gathering.add(seat, offer[0], signatures[signer])
  assert.lengthOf(gathering.certified(), 1)
  assert.isTrue([0, 1, 2].every((seat) => gathering.isValid(seat, offer[0])))
  gathering.add(3, offer[0], signatures[0])
  assert.strictEqual(gathering.certified()[0].certificate.signers, 0b0111n)
  assert.isFalse(gathering.isValid(3, offer[0]))
})

it("CP-2: takes no signature from a neighbour's seat", () => {
  const offer = offerOf(2)
  const [first, second] = pairs.map(({ secretKey }) => signDigest(secretKey, checkpointDigest(domain, offer[0].id)))
  for (const wrong of [[second, first], [first + second.slice(2), "0x"]]) {
    const gathering = gathered(offer, offer, offer, offer)
    wrong.forEach((signature, seat) => gathering.add(seat, offer[0], signature))
    assert.deepStrictEqual([0, 1].map((seat) => gathering.isValid(seat, offer[0])), [false, false])
  }
})

it("gives up a certificate whose signers have replaced the batch", () => {
  const [dropped] = offerOf(2)
  const gathering = gathered([dropped], [dropped], [dropped])
  const digest = checkpointDigest(domain, dropped.id)
  for (const seat of [0, 1, 2]) gathering.add(seat, dropped, signDigest(pairs[seat].secretKey, digest))
  assert.lengthOf(gathering.certified(), 1)
  // A validator that has signed the dropped batch 2 no longer offers that number.
  const checkpoints = offerOf(4, 1).slice(1)
  for (const seat of [0, 1, 2]) gathering.hear(seat, checkpoints)
  assert.lengthOf(gathering.certified(), 1)
  for (const seat of [0, 1, 2]) {
    gathering.hearObjections(seat, { checkpoints, taken: [2] })
    gathering.hear(seat, checkpoints)
  }
  assert.deepStrictEqual([gathering.certified(), goalOf(gathering)], [[], [4]])
})
