// @module-tag realtime
/**
 * A rollup that an earlier release has deployed gets the present contracts while three nodes work. Proofs are stand-ins.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { rigValidator, startRig } from "../../../bench/rig/Rig.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { conditions } from "../../../src/domain/Condition.ts"
import { provePossession } from "../../../src/domain/QuorumCertificate.ts"
import { creditKinds } from "../../../src/domain/contracts/Rewards.ts"
import { encodeValidatorKey, readValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { commandsIn } from "../../rollup/deciding.ts"
import { hasGo } from "../../support/go.ts"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"
import { startGeth } from "./Geth.ts"

/** The releases with the sixth, the seventh and the eighth revision of `StateUpdate`. */
const sixth = "fc5d78a4"
const seventh = "f9dbce3c"
const eighth = "51e2d683"
const size = 4
const rollup = {
  market: { highestBaseFee: "100 gwei", ledRuns: true, leadTime: "10 minutes", verifierGas: { update: 20_000 } },
  // The merge shares of a run do not divide by three.
  price: { floor: "1000001 wei", ceiling: "4000004 wei" },
  checkpointInterval: size,
  settling: { blocksPerUpdate: size, maxBlocks: size },
  parameters: { bond: "1 ETH", bonusCap: "1000 gwei", successionDelay: "100 seconds" }
}
const config = { settling: { redundancy: false, profitableOnly: false, maxLoss: "100 ETH", patience: "15 minutes" } }

/** Deploys a rollup with the code of a release, and returns the steps that the tests share. */
const deployBy = Effect.fnUntraced(function*(deployer, rollup) {
  const geth = yield* startGeth("Amsterdam")
  const rig = yield* startRig({ l1: geth, prover: { merges: true }, rollup, deployer })
  const { approve, checking, config, json, ok, proposing, refused } = commandsIn({ ...rig.rollup, url: geth.url })
  writeFileSync(rig.rollup.at("0.key"), encodeValidatorKey(rigValidator.deriveFor("BLS12-381")))

  /** Settles runs until each node has sent one, and the auditors agree. Returns the merge credits of each update. */
  const letEachSettle = Effect.fnUntraced(function*(nodes, auditing = nodes) {
    const fromBlock = yield* Effect.promise(() => geth.client.getBlockNumber())
    const filter = { abi: rewardVaultAbi, eventName: "Credited", fromBlock }
    const credited = (kind) =>
      Effect.promise(async () =>
        (await geth.client.getContractEvents(filter)).filter(({ args }) => creditKinds[args.kind] === kind)
      )
    const submitters = Effect.map(credited("refund"), (all) => new Set(all.map(({ args }) => args.account)).size)
    for (let run = 0; (yield* submitters) < nodes.length; run++) {
      assert.isBelow(run, 9, "each node leads a run")
      const { number } = (yield* rig.addBlocks(size)).at(-1)
      const isSettled = Effect.map(credited("refund"), (all) => all.some(({ args }) => Number(args.number) === number))
      yield* rig.until(`L1 has block ${number}`, isSettled)
    }
    const newest = Number(yield* Effect.promise(() => geth.client.getBlockNumber()))
    for (const { name, state } of auditing) {
      const agrees = Effect.map(state, ({ earnings }) => earnings?.audit.agrees && earnings.audit.l1Block >= newest)
      yield* rig.until(`the auditor of ${name} agrees`, agrees)
    }
    const byUpdate = Map.groupBy(yield* credited("merge"), ({ transactionHash }) => transactionHash)
    return [...byUpdate.values()].map(({ length }) => length)
  })

  /** The validators' key files are named by their seats. */
  let seats = [0]
  /** Has all validators approve a decision, and sends it. Returns what the first was shown, and the command. */
  const pass = async (decision) => {
    await ok(proposing(decision))
    const approvals = []
    for (const seat of seats) approvals.push(await approve(seat))
    const deciding = ["decide", ...approvals.map(({ file }) => file), ...config]
    await ok(deciding)
    return { deciding, shown: approvals[0].shown }
  }
  const listValidators = (validators) =>
    writeFileSync(rig.rollup.at("rollup.json"), JSON.stringify({ ...json("rollup.json"), validators }))

  /** Returns the refusal of a hand-over to the key of a new rollup. */
  const proposeNewScheme = Effect.promise(() => {
    listValidators([{ publicKey: rigValidator.publicKey, possession: provePossession(rigValidator) }])
    return refused(proposing("hand-over"))
  })

  /** Hands over to three validators, whose keys `validator create` makes. Returns their key pairs. */
  const handOver = Effect.gen(function*() {
    const next = [1, 2, 3]
    const keyFiles = next.map((seat) => rig.rollup.at(`${seat}.key`))
    const entries = yield* Effect.forEach(keyFiles, (keyFile) =>
      Effect.promise(async () => {
        rmSync(keyFile)
        return JSON.parse((await lignumHere(["validator", "create", "--key-file", keyFile])).stdout)
      }))
    listValidators(entries)
    yield* Effect.promise(() => pass("hand-over"))
    seats = next
    const pairs = yield* Effect.forEach(keyFiles, (keyFile) => readValidatorKey(keyFile))
    yield* rig.signWith(pairs)
    return pairs
  })

  /** Returns what the validator was shown. */
  const upgrade = Effect.gen(function*() {
    const { deciding, shown } = yield* Effect.promise(() => pass("upgrade"))
    yield* Effect.sleep("102 seconds")
    yield* Effect.promise(() => ok(deciding))
    return shown
  })
  const check = Effect.promise(() => ok([...checking(), "--keys", rig.keys]))
  return { check, handOver, letEachSettle, proposeNewScheme, rig, upgrade }
})

/** The codes of the nodes' errors and alarms, except the notice of the upgrade. */
const alarmsOf = (nodes) => {
  const alarms = nodes.flatMap(({ log }) => log).filter(({ code = "", level }) =>
    level === "ERROR" || code in conditions
  )
  return [...new Set(alarms.map(({ code, message }) => code ?? message))].filter((code) => code !== "SuccessorNamed")
}

it.live.skipIf(!hasGo || !hasRevision(sixth))(
  "ST-10: from 0.10.0, every auditor agrees with L1 before and after",
  () =>
    Effect.gen(function*() {
      const { check, letEachSettle, rig, upgrade } = yield* deployBy(yield* checkoutOf(sixth), rollup)
      const nodes = yield* rig.startNodes(3, { config })
      assert.match(yield* check, /✓ their code: .*sixth revision/)
      assert.sameMembers([...new Set(yield* letEachSettle(nodes))], [size - 1])

      assert.match(yield* upgrade, /PROVERS MUST UPDATE LIGNUM[^]*MoneyDiffers/)
      assert.include(yield* letEachSettle(nodes), 1)
      assert.notInclude(yield* check, "revision")
      assert.deepStrictEqual(alarmsOf(nodes), [])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)

it.live.skipIf(!hasGo || !hasRevision(seventh))(
  "ST-10, ST-12: from 0.11.0 to a short lead, nodes of both releases keep settling, and no auditor disagrees",
  () =>
    Effect.gen(function*() {
      const checkout = yield* checkoutOf(seventh, "locked")
      const market = { ...rollup.market, patience: "14 minutes", leadTime: "21 minutes" }
      const { check, letEachSettle, rig, upgrade } = yield* deployBy(checkout, { ...rollup, market })
      // These start first, because bundling their command blocks this process, which also serves the ledger.
      const updated = yield* rig.startNodes(2, { config })
      const old = yield* rig.startNodes(1, { config, checkout })
      assert.match(yield* check, /✓ their code: .*seventh revision/)
      yield* letEachSettle([...old, ...updated])

      const path = rig.rollup.at("rollup.json")
      writeFileSync(path, readFileSync(path, "utf8").replace("21 minutes", "8 minutes"))
      assert.match(yield* upgrade, /PROVERS MUST UPDATE LIGNUM[^]*lead time changes from 21m to 8m/)
      // The old node does not know the new revision, so it asks for an update instead of auditing.
      yield* letEachSettle([...old, ...updated], updated)
      assert.notInclude(yield* check, "revision")
      assert.deepStrictEqual([alarmsOf(old), alarmsOf(updated)], [["RevisionUnknown"], []])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)

it.live.skipIf(!hasGo || !hasRevision(eighth))(
  "CP-3, ST-10: from 0.12.0, BLS validators hand over to new BLS validators, who upgrade the rollup",
  () =>
    Effect.gen(function*() {
      const market = { ...rollup.market, patience: "14 minutes", leadTime: "21 minutes" }
      const steps = yield* deployBy(yield* checkoutOf(eighth), { ...rollup, market })
      const { check, handOver, letEachSettle, proposeNewScheme, rig, upgrade } = steps
      const nodes = yield* rig.startNodes(2, { config })
      yield* letEachSettle(nodes)

      assert.match(yield* proposeNewScheme, /is a secp256k1 key, and this rollup's validators sign with BLS12-381/)
      const pairs = yield* handOver
      assert.deepStrictEqual(pairs.map(({ secretKey }) => secretKey.scheme), Array(3).fill("BLS12-381"))
      yield* letEachSettle(nodes)

      const path = rig.rollup.at("rollup.json")
      writeFileSync(path, readFileSync(path, "utf8").replace("21 minutes", "8 minutes"))
      assert.match(yield* upgrade, /lead time changes from 21m to 8m/)
      yield* letEachSettle(nodes)
      assert.match(yield* check, /✓ the signature scheme[^]*✓ the validators/)
      assert.deepStrictEqual(alarmsOf(nodes), [])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
