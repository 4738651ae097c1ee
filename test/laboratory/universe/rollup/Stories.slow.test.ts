/** Incidents that operators of other chains have reported, and a few seeds. Each run checks all invariants. */
import { afterAll, assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { readPlan } from "../PlanFile.ts"
import { Runner } from "../Runner.ts"
import { posterNames, proverNames, RollupPlan } from "./Plan.ts"
import { rollupPlanOf, simplePlanOf } from "./RandomPlan.ts"
import { seats } from "./World.ts"

const runner = new Runner()
afterAll(() => runner.stop())

const usual = {
  side: "rollup",
  seed: "story",
  providers: 1,
  checkpointInterval: 2,
  sharedAccount: false,
  market: false,
  flags: false
}

const play = async (plan) => {
  const { log, violation } = await runner.run(Schema.decodeSync(RollupPlan)({ ...usual, ...plan }))
  assert.isUndefined(violation, violation?.detail)
  return log.join("\n")
}

const stored = (name) => readPlan(new URL(`plans/${name}.json`, import.meta.url))

/** What the team had to do. */
const proceduresIn = (log) => Array.from(log.matchAll(/ TEAM +(.*)/g), ([, name]) => name)

test("reorganisations drop or move the payments, and the fees are still exact", async () => {
  const faults = [[100, 7, 0], [220, 18, 50]].map(([at, depth, keptPercent]) => ({
    _tag: "Reorg",
    at,
    depth,
    keptPercent
  }))
  assert.match(
    await play({ faults, sharedAccount: true, market: true }),
    /poster-1 Warn: L1 replaced block[^]*all is well/
  )
})

test("a hand-over overtakes a registration, and the new set signs", async () => {
  const log = await play({
    faults: [{ _tag: "Kill", at: 0, lasts: 100, parties: ["poster-2"] }, { _tag: "HandOver", at: 70, lasts: 60 }]
  })
  assert.match(log, /checkpoint 2 by .*: CP2_[^]*validator-5 signs/)
})

test("a provider passes no transaction on, and the poster does not blame the price of gas", async () => {
  const log = await play({
    faults: [{ _tag: "Provider", at: 30, lasts: 300, parties: posterNames, providers: [0], how: "dropsTransactions" }]
  })
  assert.match(log, /poster-1 Error: a checkpoint is overdue: .*nonce 0.*provider/)
  assert.notMatch(log, /until gas is cheaper/)
})

test("L1 stops finalizing, and the poster learns that from the validators", async () => {
  assert.match(
    await play({ faults: [{ _tag: "NoFinality", at: 0, lasts: 480 }] }),
    /poster-1 Error: a checkpoint is overdue: .*final/
  )
})

test("all clients give a faulty witness until they are updated, and no revert is needed", async () => {
  const log = await play({ faults: [{ _tag: "Source", at: 0, lasts: 100, parties: seats.before, how: "badWitness" }] })
  assert.include(log, "the witness lacks a trie node")
  assert.notMatch(log, /: revert by/)
})

test("the chain drops registered blocks that no prover can prove, and goes on after a finalized revert", async () => {
  const log = await play({ faults: [{ _tag: "Rollback", at: 20, lasts: 80, invalid: true }] })
  assert.match(
    log,
    /watch +block 1 has been final .* waits for the provers; SourceForked at[^]*: revert by[^]*all is well/
  )
  assert.notMatch(log.slice(0, log.search(/: update by|update by .*: tip/)), /no block is overdue/)
})

test("a thief certifies an invented batch, and all go on after a hand-over and a revert", async () => {
  const log = await play({
    faults: [{ _tag: "Theft", at: 150, lasts: 1, ahead: 2 }, { _tag: "HandOver", at: 200, lasts: 10 }]
  })
  assert.match(log, /: revert by[^]*validator-5 signs[^]*all is well/)
})

test("the chain drops settled blocks, and the team restarts the ledger", async () => {
  const log = await play({ faults: [{ _tag: "Rollback", at: 20, lasts: 180, invalid: false }], governor: true })
  assert.deepStrictEqual(proceduresIn(log), ["restart the ledger"])
})

test("batches of a wrong join.json settle, and the ledger restarts without their headers", async () => {
  const log = await play(stored("wrong-first-file"))
  assert.deepStrictEqual(proceduresIn(log), ["use another batches.db", "restart the ledger"])
})

test("a quorum with other traces outvotes the validator whose batch is proven, and the provers follow it", async () => {
  assert.match(await play(stored("wrong-traces")), /has another batch 8[^]*update by .*: tip 8/)
})

test("provers prove the batches of a validator whose node reports wrong gas, and then follow the quorum", async () => {
  assert.match(
    await play(stored("wrong-gas")),
    /validator-1 .*replace the batches from 1 on[^]*update by .*: tip [12]\n[^]*all is well/
  )
})

test("the chain drops a signed batch during a spike of gas, and that batch never reaches L1", async () => {
  const log = await play(stored("spike-rollback"))
  assert.match(log, /signs batch 2[^]*CHAIN +rolls back[^]*checkpoint 3 by/)
  assert.notMatch(log, /checkpoint 2 by|: revert by| TEAM /)
})

test("a thief settles a fork with false fees, and the team recovers and accepts the debt", async () => {
  const theft = { _tag: "Theft", at: 130, lasts: 60, ahead: 2, forges: "dearFork" }
  const log = await play({ faults: [theft], governor: true })
  assert.deepStrictEqual(proceduresIn(log), ["recover from stolen keys", "restart the ledger", "accept the debt"])
  assert.match(log, /review +WARNING: the vault OWES 1 ETH/)
  assert.notInclude(log, "UNKNOWN")
})

test("a thief certifies fees that no account can pay, and they hold up no true checkpoint", async () => {
  // A poster that only registers would hide that the payer is stuck.
  const theft = { _tag: "Theft", at: 0, lasts: 70, ahead: 1, forges: "highFees" }
  const log = await play({ faults: [theft], sharedAccount: true, governor: true })
  assert.match(log, /THIEF +RegisterCheckpoint 2: done[^]*checkpoint 4 by[^]* TEAM +recover from stolen keys/)
})

test("a thief certifies too little gas for true batches, and the provers revert what they cannot settle", async () => {
  assert.match(await play(stored("totals-too-low")), /: revert by[^]*all is well/)
})

test("blocks settle while a limit cuts their fees, and the rest is paid once the team has raised it", async () => {
  const log = await play({ faults: [{ _tag: "PaymentLimit", at: 30, milliEther: 1 }] })
  assert.match(log, /PaymentsLimited[^]*update by .*: tip 4[^]* TEAM +raise the limit on payments/)
})

test("two validators disagree with two others, and all still sign the batches before that", async () => {
  const split = { _tag: "Source", at: 130, lasts: 30, parties: ["validator-3", "validator-4"], how: "wrongGas" }
  const log = await play({ faults: [split, { _tag: "Kill", at: 0, lasts: 200, parties: posterNames }] })
  assert.match(log, /checkpoint 2 by[^]*replace the batches from 4 on/)
})

test("two of four validators get a change of terms late: the poster names them beforehand, and no one signs meanwhile", async () => {
  const log = await play({
    faults: [{ _tag: "LateTerms", at: 30, lasts: 270, fromBatch: 3, parties: ["validator-3", "validator-4"] }]
  })
  assert.match(
    log,
    /poster-1 Warn: .*validator-3\) lacks the change of terms from batch 3 on[^]*checkpoint 2 by[^]*QuorumMissing/
  )
  assert.notMatch(log, /validator-[12]\) (lacks|is left out)|: revert by/)
  assert.notMatch(log.slice(0, log.indexOf("the new terms came late")), /signs batch [3-9]/)
  assert.match(log, /the new terms came late[^]*all is well/)
})

test("a provider invents reverts during a rollback, and the validators name it and follow only the true one", async () => {
  const lie = {
    _tag: "Provider",
    at: 0,
    lasts: 900,
    parties: seats.before,
    providers: [0],
    how: "inventsLogs",
    event: "CheckpointsReverted"
  }
  const faults = [
    lie,
    { _tag: "Kill", at: 0, lasts: 1, parties: ["poster-2"] },
    { _tag: "Rollback", at: 20, lasts: 80, invalid: true }
  ]
  assert.match(
    await play({ faults, providers: 2 }),
    /validator-1 .*provider-0 fails: the contracts' state refutes its logs[^]*all is well/
  )
})

test("the validators' only provider hides its logs for 200 L1 blocks, and checkpoints then go on", async () => {
  const log = await play({
    faults: [{ _tag: "Provider", at: 30, lasts: 1_000, parties: seats.before, providers: [0], how: "hidesLogs" }]
  })
  assert.match(log, /validator-1 .*confirms the logs again[^]*all is well/)
})

test("a chain pauses, goes on and ends, and each block settles within the printed waits", async () => {
  const traffic = [{ at: 45, lasts: 330, how: "pause" }]
  const log = await play({ faults: [], closeOnPause: true, market: true, checkpointInterval: 4, traffic, endsAt: 500 })
  assert.match(log, /batch 1 ends early with block 4[^]*tip 1\n[^]*tip 4\n[^]*all is well/)
})

const heavy = { _tag: "HeavyBlocks", at: 130, lasts: 40 }

test("a batch is too large: the team changes the terms, the governor reverts it, and no validator calls its node forked", async () => {
  const log = await play({ faults: [heavy], governor: true })
  assert.deepStrictEqual(proceduresIn(log), ["cut smaller batches", "revert early"])
  assert.match(
    log,
    /EARLY REVERT[^]*: revert by …0001[^]*poster-1 .*as soon as L1 has finalized its revert[^]*by the changed terms[^]*all is well/
  )
  assert.match(log, /prover-1 .*a revert is announced[^]*prover-1 .*L1 has reverted the checkpoints/)
  assert.notMatch(log, /forked|: announce by/)
})

test("the poster installs the successor when it is due, and a prepared prover goes on", async () => {
  const log = await play({ faults: [{ _tag: "Upgrade", at: 20, parties: ["prover-2"] }] })
  assert.match(log, /poster-1 .*will install the successor[^]*: install by …0001[^]*: update by[^]*all is well/)
  assert.lengthOf(log.match(/: install by/g), 1)
})

test("the posters are down until the upgrade has expired, say so, and go on with checkpoints", async () => {
  const faults = [{ _tag: "Upgrade", at: 5, parties: [] }, { _tag: "Kill", at: 0, lasts: 250, parties: posterNames }]
  const log = await play({ faults, traffic: [{ at: 300, lasts: 30, how: "double" }] })
  assert.match(log, /checkpoint \d+ by[^]*cannot install the successor/)
  assert.deepStrictEqual(proceduresIn(log), ["give up the upgrade"])
})

test("provers send an update again that a deep reorganisation has turned into a revert or a cancellation", async () => {
  assert.match(await play(stored("confirmed-update-is-undone")), /update by .*ST2_CheckpointUnknown/)
})

test.each([5000, 5005, 5028])("seed %i violates no invariant", (seed) => play(simplePlanOf(seed)))

test("a seed of the default rollup violates no invariant", () => play(rollupPlanOf(700_007)))

test("two new buyers do not leave the first update to each other", () => {
  const buyer = { workers: 4, seconds: 4, buys: true }
  return play({ fleet: [buyer, buyer], market: true, closeOnPause: true, checkpointInterval: 3, faults: [] })
})

test("unequal provers merge and buy under a gas schedule, and go on when the validators' traces are back", async () => {
  const fleet = [{ workers: 4, seconds: 4, buys: true }, { workers: 1, seconds: 12, buys: false }]
  const faults = [{ _tag: "Source", at: 60, lasts: 150, parties: seats.before.slice(0, 2), how: "noTraces" }]
  assert.match(await play({ fleet, merges: true, schedule: true, faults }), /code=SurchargeUnknown/)
})

test("the chain goes on between a cut's signature and its checkpoint, and no prover raises an alarm", async () => {
  const traffic = [{ at: 85, lasts: 80, how: "stall" }]
  const plan = {
    seed: "m100",
    checkpointInterval: 1,
    market: true,
    closeOnPause: true,
    traffic,
    endsAt: 200,
    faults: []
  }
  assert.match(await play(plan), /proposes to end batch[^]*all is well/)
})

/** The validators sign a cut of batch 1 at about second 105, while gas costs more than the posters may pay. */
const unposted = (sends, ...faults) => ({
  checkpointInterval: 1,
  closeOnPause: true,
  traffic: [{ at: 35, lasts: 90, how: "pause" }],
  faults: [{ _tag: "FeeSpike", at: 0, lasts: sends, factor: 100_000 }, ...faults]
})

test("a cut that the chain has left behind stays abandoned through the next pause, and through restarts of all", async () => {
  const restart = { _tag: "Kill", at: 475, lasts: 5, parties: [...seats.before, ...posterNames] }
  const log = await play({ ...unposted(480, restart), endsAt: 380 })
  assert.match(log, /signs batch 1[^]*batch 4 has the blocks[^]*all is well/)
  assert.notMatch(log, /batch 1 ends early/)
})

test("the chain drops the block of a signed cut and ends, and the poster asks for the transaction that settles it", async () => {
  const log = await play({ ...unposted(200, { _tag: "Rollback", at: 25, lasts: 100, invalid: false }), endsAt: 135 })
  assert.deepStrictEqual(proceduresIn(log), ["send a transaction"])
})

test("L1 reverts the only batch of a quiet chain, and the alarms ask for the transaction that settles it", async () => {
  const faults = [{ _tag: "Kill", at: 0, lasts: 300, parties: proverNames }, { _tag: "EarlyRevert", at: 170 }]
  const log = await play({ faults, checkpointInterval: 2, closeOnPause: true, governor: true, endsAt: 35 })
  assert.match(log, /: revert by[^]*the poster waits for a further block[^]*TEAM +send a transaction/)
})
