/** The runbooks of docs/rollup/decisions.md. */
import assert from "node:assert/strict"
import { DatabaseSync } from "node:sqlite"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schema } from "effect"
import { encodeFunctionData } from "viem/utils"
import { Header } from "../../../../src/domain/Block.ts"
import { addBlocks, encodeCheckpoint, nextCheckpoint } from "../../../../src/domain/Checkpoint.ts"
import { certifyDigest } from "../../../../src/domain/QuorumCertificate.ts"
import { Batch } from "../../../../src/domain/source/Batch.ts"
import { readValidatorKey } from "../../../../src/rollup/ValidatorKeyFile.ts"
import { each } from "./Rollup.ts"
import * as Steps from "./steps.ts"

/** The upgrade for Amsterdam, with a new program. The second decision writes the same file as the upgrade. */
export const upgrade = async (rollup) => {
  const heading = "Install a new program"
  rollup.edit("team/rollup.json", ({ market }) => market.fork = "Amsterdam")
  await rollup.start("post")
  const review = await Steps.nameNewProgram(rollup, rollup.manual.section(heading)("propose upgrade"))
  await Steps.passTimelock(rollup, { decision: Steps.replaceValidator })
  await Steps.install(rollup, heading, review)
  // With the new join.json, a prover audits its last rewards, which the old contract has paid.
  await each(rollup.provers, (name) => rollup.start(name))
  const earlier = Array.from({ length: rollup.program - 1 }, (_, i) => `--keys keys-${i + 1}`).join(" ")
  await rollup.run("team", `lignum check deployment join.json --l1 "$L1" --config rollup.json ${earlier}`)
}

export const withdrawSuccessor = async (rollup) => {
  await Steps.execute(rollup, rollup.manual.section("Install a new program")("propose upgrade"))
  await rollup.alarm(["post"], "SuccessorPending")
  await Steps.decide(rollup, rollup.manual.section("Withdraw a successor")("--withdraw"))
  await rollup.run("team", "rm join.next.json")
}

/** The cause is a batch that no program can prove. `test/rollup/decisions` has a false block. */
export const skipProofs = async (rollup) => {
  const heading = "Recover from a false block"
  const batch = await Steps.stall(rollup)
  await Steps.switchOff(rollup, heading)
  const review = await Steps.nameNewProgram(rollup, rollup.manual.section(heading)("--resume-at", { 24: batch }))
  await Steps.confirmAtNode(rollup, review)
  await Steps.passTimelock(rollup, { settles: false })
  await Steps.install(rollup, "Install a new program", review)
}

/** The thief signs the next batch with its true blocks and higher fees, and puts it into each validator's database. */
const forge = async (rollup, { header: real }, parent) => {
  const header = new Header({ ...real, proverPrice: 1_000n * real.proverPrice, proverFees: 1_000n * real.proverFees })
  const height = rollup.l2.blocks.findIndex(({ hash }) => hash === header.transactionsRoot)
  const batch = { header, height, totals: addBlocks(parent.totals, [header]) }
  for (const name of rollup.validators) {
    const database = new DatabaseSync(rollup.path(`${name}/${name}/batches.db`))
    database.prepare("INSERT OR REPLACE INTO batch (number, hash, json) VALUES (?, ?, ?)")
      .run(header.number, header.hash, JSON.stringify(Schema.encodeSync(Batch)(batch)))
    database.close()
  }
  const { abi, address, read } = rollup.l1.registry
  const checkpoint = nextCheckpoint(await read.headId(), header, batch.totals)
  const pairs = Effect.forEach(rollup.validators, (name) => readValidatorKey(rollup.path(`${name}/${name}.key`)))
  const keys = (await Effect.runPromise(Effect.provide(pairs, NodeServices.layer))).map(({ secretKey }) => secretKey)
  const { signature, signers } = certifyDigest(await read.checkpointDigest([checkpoint.id]), new Map(keys.entries()))
  const data = encodeFunctionData({
    abi,
    functionName: "register",
    args: [encodeCheckpoint(checkpoint), signers, signature]
  })
  await rollup.l1.send(rollup.accounts[0], { to: address, data })
}

export const stolenKeys = async (rollup) => {
  const command = rollup.manual.section("Recover from stolen keys")
  const decode = Schema.decodeSync(Batch)
  await rollup.drain()
  const next = await rollup.l1.settled() + 1
  const parent = decode(await rollup.batch(next - 1))
  await each(rollup.validators.slice(1), (name) => rollup.stop(name))
  await rollup.fill()
  const real = decode(await rollup.until("a further batch is made", () => rollup.batch(next)))
  await rollup.stop(rollup.validators[0], "SIGKILL")
  await forge(rollup, real, parent)
  const unallocated = await rollup.l1.vault.read.unallocated()
  await rollup.skip(30 * 60)

  rollup.validators = await each(rollup.validators, async (old) => {
    const name = `${old}-2`
    const { port } = rollup.daemons.get(old)
    rollup.handOut([name])
    await rollup.run(name, `mkdir ${old} && cp ../${old}/${old}/batches.db* ${old}`)
    await rollup.run(name, command("validator create", { alice: old, 4600: port }))
    rollup.write(`team/${name}.json`, rollup.read(`${name}/${name}.json`))
    await rollup.start(name, { line: command("validator run", { alice: old, 4600: port }), port })
    return name
  })
  rollup.edit("team/rollup.json", (file) => file.validators = rollup.validators.map((name) => `${name}.json`))
  await Steps.decide(rollup, command("propose hand-over"))
  rollup.handOut()
  const [, batch] = await rollup.alarm(rollup.validators, "SourceForked", /batch (\d+)/)
  assert.equal(Number(batch), next)
  assert.equal(await rollup.l1.vault.read.unallocated(), unallocated)
  await Steps.revert(rollup, batch)
}

export const windDown = async (rollup) => {
  const heading = "Wind the rollup down"
  const command = rollup.manual.section(heading)
  const leave = rollup.manual.section("Leave")
  const payee = { address: rollup.accounts.pop() }
  const review = await Steps.decide(rollup, command("propose wind-down", { ADDRESS: payee.address }))
  await Steps.passTimelock(rollup, { decision: Steps.replaceGovernor })
  assert.doesNotMatch(
    await rollup.run("signer", rollup.manual.section("Before you begin")("lignum watch")),
    /FeesUnpaid/
  )
  const due = await rollup.l1.client.getBalance(payee) + (await rollup.l1.books()).held
  await Steps.install(rollup, heading, review)
  await rollup.skip(2 * 3_600)
  await rollup.run("team", command("lignum decide"))
  assert.equal(await rollup.l1.client.getBalance(payee), due)
  assert.deepEqual((await rollup.alarms()).filter(({ code }) => code === "MoneyDiffers"), [])
  await rollup.alarm(["post"], "VerifiersOff", /wound the rollup down/)
  await rollup.until("no alarm asks for ether", (alarms) => !alarms.some(({ code }) => /RunningOut|FundLow/.test(code)))

  await each([...rollup.validators, ...rollup.provers, "post"], (name) => rollup.stop(name))
  await each(rollup.provers, (name) => rollup.run(name, `${leave("leave")} && ${leave("claim")}`))
  await rollup.skip(Steps.day + 60)
  await each(rollup.provers, (name) => rollup.run(name, leave("withdraw")))
  assert.partialDeepStrictEqual(await rollup.l1.books(), { balance: 0n, credits: 0n, held: 0n, owed: 0n })
  assert.equal(await rollup.l1.client.getBalance({ address: rollup.json("team/join.json").provers }), 0n)
}
