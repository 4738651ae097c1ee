/** Faults of the prover, the ledger and the disk that end. The node must settle again without a command (ND-4). */
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Latch } from "effect"
import { CallRefused, L1, L1Unavailable, outOfGas } from "../../../src/chains/l1/L1.ts"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { VerificationHung } from "../../../src/proofs/ProofSystem.ts"
import { Jobs } from "../../../src/prover/jobs/Jobs.ts"
import { JobsDesk } from "../../../src/prover/jobs/JobsDesk.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { pass } from "../../laboratory/simulation/virtual.ts"
import { said } from "../../laboratory/simulation/world.ts"
import { failed, inBuild, settles, tip, withNode } from "./faultyNode.ts"
import { Knobs, strangersProof } from "./model.ts"
import { stubOf } from "../../support/stub.ts"

const bundles = {}
const merges = { merges: true }

/** The minutes within which a node settles again. */
const promised = 15

const right = () => undefined
const when = (kind, answer) => (request, usual) => request.kind === kind ? answer(usual, request) : undefined

/** Lets a fault last, with an alarm that names it in each of its last minutes. Nothing is settled beyond `upTo`. */
const lasts = Effect.fnUntraced(function*(node, minutes, alarm, upTo = 0) {
  yield* pass(`${minutes / 2} minutes`)
  for (let seconds = 0; seconds < 30 * minutes; seconds += 10) {
    yield* pass(10)
    assert.match(yield* node.alarms, alarm, `after ${30 * minutes + seconds} s`)
  }
  assert.isAtMost(yield* tip, upTo)
})

const recovers = Effect.fnUntraced(function*(node, minutes = promised) {
  yield* settles(6, minutes)
  // The last blocks wait for the node's patience. After a long fault, they are late.
  const endsWithin = (alarms) => /^SettlingLate:[^\n]*$/.test(alarms) ? 60 * promised : 120
  for (let seconds = 0, alarms; (alarms = yield* node.alarms) !== "" && seconds < endsWithin(alarms); seconds += 5) {
    yield* pass(5)
  }
  assert.strictEqual(yield* node.alarms, "")
})

describe("new keys", () => {
  for (const system of [bundles, merges]) {
    withNode(`replace old proofs and jobs, ${system.merges ? "with" : "without"} merges`, system, function*(node) {
      Object.assign(node, { keys: 1, build: 1 })
      node.answer = when("prove", (_, { block }) => block === 5 ? Effect.never : undefined)
      yield* node.start
      const planner = () => Context.get(node.services, TreePlanner)
      yield* pass(50)
      assert.isTrue(yield* planner().offer({ proof: inBuild(1, strangersProof(6)) }))
      assert.strictEqual(node.count("prove", 5), 1)

      Object.assign(node, { keys: 0, build: 0, answer: right })
      yield* node.start
      yield* pass(1)
      const refusal = yield* Effect.flip(planner().offer({ proof: inBuild(1, strangersProof(7)) }))
      assert.strictEqual(refusal._tag, "ProofInvalid")
      yield* recovers(node, 1)
      assert.deepStrictEqual([1, 5, 6].map((block) => node.count("prove", block)), [2, 2, 1])
    })
  }
})

describe("a wrong witness", () => {
  const wrongFor = (block) => (witness) => {
    return witness.header.number === block ? new BlockWitness({ ...witness, data: "wrong" }) : witness
  }
  const onWrong = (answer) =>
    when("prove", (usual, { witness }) => witness.data === "wrong" ? answer(usual) : undefined)

  for (
    const [name, answer, alarm] of [
      ["calls it invalid", () => failed("a node is missing", false), /JobQuarantined.* block 3 .*a node is missing/],
      ["crashes on it", () => failed("a panic", true), /(ProverFailing|JobQuarantined).*a panic/],
      ["makes garbage of it", Effect.map((proof) => inBuild(9, proof)), /(ProverFailing|JobQuarantined).*not valid/]
    ]
  ) {
    withNode(`is read again if the prover ${name}`, bundles, function*(node) {
      Object.assign(node, { witness: wrongFor(3), answer: onWrong(answer) })
      yield* node.start
      yield* lasts(node, 4, alarm, 2)
      node.witness = (witness) => witness
      yield* recovers(node, 3)
    })
  }

  withNode("is replaced at once after a restart", bundles, function*(node) {
    Object.assign(node, { witness: wrongFor(3), answer: onWrong(() => failed("a node is missing", false)) })
    yield* node.start
    yield* pass(40)
    node.witness = (witness) => witness
    yield* node.start
    yield* recovers(node, 1)
  })

  withNode("is replaced if the ledger corrects it during the attempt", bundles, function*(node) {
    const slowly = () => Effect.delay(failed("a node is missing", false), "30 seconds")
    Object.assign(node, { witness: wrongFor(3), answer: onWrong(slowly) })
    yield* node.start
    yield* pass(25)
    node.witness = (witness) => witness
    yield* recovers(node, 2)
    assert.strictEqual(node.count("prove", 3), 2)
  })

  for (const retry of [false, true]) {
    withNode(`gives way to another ledger's throughout a slow proof, with retry: ${retry}`, bundles, function*(node) {
      const refuse = onWrong(() => failed("a node is missing", retry))
      Object.assign(node, { witness: wrongFor(1), hasRightLedgerToo: true })
      const slowly = when("prove", (usual, { block }) => block === 1 ? Effect.delay(usual, "3 minutes") : usual)
      node.answer = (request, usual) => refuse(request, usual) ?? slowly(request, usual)
      yield* node.start
      yield* pass("150 seconds")
      // The planner starts over, and asks for the running proof again.
      yield* Context.get(node.services, Store).dropProofs([])
      yield* recovers(node, 3)
    })
  }

  withNode("costs no proof that is running or made", bundles, function*(node) {
    node.answer = when("prove", (usual, { block }) => block === 2 ? Effect.delay(usual, "3 minutes") : undefined)
    yield* node.start
    yield* pass(20)
    node.witness = (witness) => witness.header.number > 2 ? witness : new BlockWitness({ ...witness, data: "other" })
    yield* recovers(node, 4)
    assert.deepStrictEqual([node.count("prove", 1), node.count("prove", 2)], [1, 1])
  })
})

describe("a wrong build", () => {
  for (const system of [bundles, merges]) {
    for (const restart of [true, false]) {
      const name = `${restart ? "after a" : "without a"} restart, ${system.merges ? "with" : "without"} merges`
      withNode(`has its proofs made again, and those that it accepted from peers: ${name}`, system, function*(node) {
        node.build = 1
        yield* node.start
        yield* pass(7)
        assert.isTrue(yield* Context.get(node.services, TreePlanner).offer({ proof: inBuild(1, strangersProof(1)) }))
        yield* lasts(node, 2, /ProofRefused/)
        assert.strictEqual(node.count("prove", 2), 1, "L1's refusal alone deletes no proof of a block")
        node.build = 0
        if (restart) yield* node.start
        yield* recovers(node, restart ? 1 : promised)
      })
    }
  }

  withNode("leaves no limit on the size of updates behind", bundles, function*(node) {
    node.build = 1
    yield* node.start
    yield* lasts(node, 2, /ProofRefused/)
    node.build = 0
    yield* recovers(node)
    const sizes = (yield* said("StateUpdated")).map(({ from, to }) => to.number - from.number)
    assert.isAtMost(sizes.filter((size) => size === 1).length, 1, sizes.join())
  })

  withNode("loses its wrong merge, and keeps the right parts", merges, function*(node) {
    const garbage = Effect.map((proof) => inBuild(9, proof))
    node.answer = ({ kind }, usual) => kind === "merge" ? garbage(usual) : kind === "verify" ? Effect.void : undefined
    yield* node.start
    yield* lasts(node, 2, /ProofRefused/)
    node.answer = right
    yield* recovers(node)
    for (const block of [1, 2, 3, 4]) assert.strictEqual(node.count("prove", block), 1)
  })

  withNode("has its final proof made again, less and less often", bundles, function*(node) {
    node.answer = when("encode", () => Effect.succeed("0x00"))
    yield* node.start
    yield* pass("2 minutes")
    const before = node.count("encode")
    yield* lasts(node, 2, /ProofRefused/)
    assert.isAtMost(node.count("encode") - before, 4)
    node.answer = right
    yield* recovers(node)
    assert.strictEqual(node.count("prove", 1), 1)
  })
})

describe("a prover that is broken for a while", () => {
  const slowly = Effect.delay("20 seconds")
  const faulty = /(ProverFailing|JobQuarantined)/
  for (
    const [name, system, minutes, answer, alarm] of [
      ["crashes at every block", bundles, 30, when("prove", () => failed("exit code 139", true)), /exit code 139/],
      ["calls every block invalid", bundles, 10, when("prove", () => slowly(failed("no opcode", false))), /no opcode/],
      ["makes garbage", bundles, 4, when("prove", Effect.map((proof) => inBuild(9, proof))), faulty],
      ["calls every merge invalid", merges, 4, when("merge", () => failed("no recursion", false)), /no recursion/],
      ["calls every update invalid", bundles, 2, when("encode", () => failed("no wrap", false)), /no wrap/],
      ["has a verifier that crashes", bundles, 4, when("verify", () => Effect.die("no verdict")), /no verdict/]
    ]
  ) {
    withNode(name, system, function*(node) {
      node.answer = answer
      yield* node.start
      yield* lasts(node, minutes, alarm, 2)
      node.answer = right
      yield* recovers(node)
    })
  }

  withNode("is replaced, if only a new process works", bundles, function*(node) {
    node.answer = when("prove", () => node.restarts.includes("prover") ? undefined : failed("poisoned", false))
    yield* node.start
    // The jobs leave quarantine after less than four minutes, and the host must take each of them at once.
    yield* recovers(node, 5)
  })

  withNode("hangs", bundles, function*(node) {
    const thaw = yield* Latch.make()
    node.answer = when("prove", (usual, { block }) => block === 2 ? thaw.whenOpen(usual) : usual)
    yield* node.start
    yield* pass("16 minutes")
    yield* lasts(node, 1, /SettlingStalled.*block 2/, 1)
    yield* thaw.open
    yield* recovers(node, 1)
  })

  for (const defect of ["no verdict", new VerificationHung({ system: "groth16", after: "10m" })]) {
    withNode(`keeps a finished job's proof while the verifier gives no answer: ${defect}`, bundles, function*(node) {
      // The host's check passes. Then the verifier forgets that, as after a restart, and breaks before the pool asks.
      node.answer = when("verify", (usual) => node.count("verify") > 1 ? Effect.die(defect) : usual)
      node.remembers = false
      yield* node.start
      yield* lasts(node, 4, /no verdict|gave no answer/)
      Object.assign(node, { answer: right, remembers: true })
      yield* recovers(node)
      assert.strictEqual(node.count("prove", 1), 1)
    })
  }

  withNode("is named if its host accepts proofs that the pool's verifier refuses", bundles, function*(node) {
    let isAccepted = false
    node.remembers = false
    node.answer = ({ kind }, usual) => {
      if (kind === "prove") return Effect.map(usual, (proof) => inBuild(9, proof))
      return kind === "verify" && (isAccepted = !isAccepted) ? Effect.void : undefined
    }
    yield* node.start
    yield* lasts(node, 4, /StepFailing.*the host .*not valid/)
    Object.assign(node, { answer: right, remembers: true })
    yield* recovers(node)
  })
})

withNode("a full disk costs no proof", bundles, function*(node) {
  const { sql } = yield* Database
  yield* node.start
  yield* pass(8)
  yield* sql.unsafe("PRAGMA max_page_count = 1")
  yield* lasts(node, 4, /DatabaseUnavailable.*full/, 4)
  yield* sql.unsafe("PRAGMA max_page_count = 1000000")
  yield* recovers(node, 1)
  assert.deepStrictEqual([1, 2, 3, 4].map((block) => node.count("prove", block)), [1, 1, 1, 1])
})

describe("no proof is made twice", () => {
  for (
    const [name, refusal] of [
      ["a gas limit", new CallRefused({ error: outOfGas })],
      ["a provider that is down", new L1Unavailable({ operation: "an estimate", reason: "it is down" })],
      ["a provider that calls proofs invalid", new CallRefused({ error: "ST3_ProofInvalid()" })]
    ]
  ) {
    withNode(`after ${name}`, merges, function*(node) {
      const l1 = yield* L1
      let isFaulty = true
      const dryRun = (call) => Effect.suspend(() => isFaulty ? Effect.fail(refusal) : l1.dryRun(call))
      yield* Effect.provideService(node.start, L1, stubOf(l1, { dryRun }))
      yield* pass(90)
      isFaulty = false
      yield* settles(6, 1)
      assert.deepStrictEqual([1, 2, 3, 4].map((block) => node.count("prove", block)), [1, 1, 1, 1])
      assert.strictEqual(node.count("merge", 2), 1)
    })
  }

  withNode("after a lost race", bundles, function*(node) {
    node.answer = when("encode", Effect.delay("10 seconds"))
    yield* node.start
    while (node.count("encode") === 0) yield* pass(1)
    yield* (yield* Knobs).settleForeign(2)
    yield* settles(6, 2)
    assert.deepStrictEqual([3, 4, 5, 6].map((block) => node.count("prove", block)), [1, 1, 1, 1])
  })
})

describe("the operator's commands on a running node", () => {
  const deskOf = ({ services }) => JobsDesk.pipe(Effect.provide(JobsDesk.layer), Effect.provideContext(services))

  withNode("`retry` reads the witness again at once", bundles, function*(node) {
    node.witness = (witness) => new BlockWitness({ ...witness, data: witness.header.number === 1 ? "wrong" : "right" })
    node.answer = when("prove", (_, { witness }) => witness.data === "wrong" ? failed("invalid", false) : undefined)
    yield* node.start
    yield* pass(130)
    node.witness = (witness) => witness
    const [{ id }] = yield* Context.get(node.services, Jobs).list({ states: ["quarantined"], most: 1 })
    yield* (yield* deskOf(node)).retry({ job: id })
    yield* settles(2, 0.25)
  })

  withNode("`forget` makes the node prove that block again, and no other", merges, function*(node) {
    node.answer = when("encode", Effect.delay("1 minute"))
    yield* node.start
    yield* pass(40)
    const { proofs } = yield* (yield* deskOf(node)).forget({ block: BlockNumber.make(2) })
    assert.isAtLeast(proofs, 2)
    const left = yield* Context.get(node.services, Store).proofsBeyond(BlockNumber.make(1))
    assert.isFalse(left.some(({ statement }) => statement.from.number < 2))
    yield* settles(4, 5)
    assert.deepStrictEqual([1, 2, 3].map((block) => node.count("prove", block)), [1, 2, 1])
  })
})
