/** Each guard before a poster signs a payment. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { budgetInMemory } from "../../../src/chains/l1/account/GasBudget.ts"
import { checkpointDigest } from "../../../src/domain/Checkpoint.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { modelValidators } from "../../../src/laboratory/ModelConsensus.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { CertificateJudge } from "../../../src/rollup/posting/CertificateJudge.ts"
import { PaymentLimit } from "../../../src/rollup/posting/PaymentLimit.ts"
import { batchesUpTo, checkpointOf, root } from "../validator/model.ts"

const validators = { ...modelValidators("guards", 1), epoch: 0n }
const certified = (checkpoint, seed = "guards") => {
  const digest = checkpointDigest({ chainId: 1n, registry: zeroAddress, epoch: 0n }, checkpoint.id)
  return { checkpoint, certificate: certifyDigest(digest, new Map([[0, validatorKeys(seed, 1)[0].secretKey]])) }
}
const batches = batchesUpTo(2)
const first = certified(checkpointOf(root, batches[1]))
const second = checkpointOf(first.checkpoint, batches[2])
const judge = (configured) => {
  return new CertificateJudge(
    { chainId: 1, registry: zeroAddress },
    { validators: Effect.succeed(validators) },
    validators,
    configured
  )
}
const stateWith = (head, live) => ({ head, epoch: 0n, seen: { behind: root, beyond: [live] } })
const test = (name, body) => it.effect(name, () => Effect.gen(body))

test("a first checkpoint that the validators have not certified is refused", function*() {
  assert.match(
    (yield* Effect.flip(judge().validPart([certified(first.checkpoint, "thief")], 0n))).message,
    /have not certified/
  )
})

test("a chain ends before a later checkpoint that they have not certified", function*() {
  assert.lengthOf(yield* judge().validPart([first, certified(second)], 0n), 2)
  assert.lengthOf(yield* judge().validPart([first, certified(second, "thief")], 0n), 1)
})

test("a chain ends before a checkpoint with another parent", function*() {
  assert.lengthOf(yield* judge().validPart([first, certified(checkpointOf(root, batches[2]))], 0n), 1)
})

it("the fees in a log count only if the registry's head commits to them", () => {
  const believing = judge()
  believing.believe(first.checkpoint)
  assert.strictEqual(believing.believedHead(stateWith(first.checkpoint.id, first)), first.checkpoint)
  assert.isUndefined(believing.believedHead(stateWith(first.checkpoint.id, { checkpoint: second })))
})

it("a sole provider's validators count only if the configuration has them", () => {
  const state = stateWith(first.checkpoint.id, first)
  assert.deepStrictEqual(
    [judge(validators.publicKeys).hasCertificate(state), judge().hasCertificate(state) === true],
    [true, false]
  )
})

test("a payment is cut to what is left of the day's limit", function*() {
  const limit = new PaymentLimit(
    budgetInMemory(10n),
    { address: zeroAddress, withLock: () => (work) => work },
    { observe: () => Effect.void }
  )
  yield* limit.count(0, 7n)
  assert.deepStrictEqual([yield* limit.allowed("deposits", 1, 5n), yield* limit.allowed("deposits", 0, 9n)], [3n, 9n])
})
