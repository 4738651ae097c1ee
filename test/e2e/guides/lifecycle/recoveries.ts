/** The runbooks of docs/rollup/recovery.md. */
import assert from "node:assert/strict"
import { textOf } from "../../documents/pages.ts"
import { freePort } from "./Machines.ts"
import { each } from "./Rollup.ts"
import * as Steps from "./steps.ts"

/** Gives the validators the new terms, and waits until `show` counts them all. */
export const agreeOnTerms = async (rollup, show) => {
  rollup.handOut([...rollup.validators, "signer"])
  await rollup.until("all have the terms", async () => (await rollup.run("team", show)).includes("terms: 4 of 4"), 1)
}

export const tooLarge = async (rollup) => {
  const heading = "A batch is too large"
  const command = rollup.manual.section(heading)
  const { l2 } = rollup
  await rollup.drain()
  const batch = await rollup.l1.settled() + 1
  rollup.refuse({ from: batch, gas: 6 * l2.gas })
  const { timestamp } = l2.blocks.at(-1)
  for (let i = 0; i < 11; i++) l2.add(Number(timestamp))
  await rollup.fill()
  await rollup.until("the batch has a checkpoint", async () => await rollup.l1.checkpointed() >= batch)
  const { name } = await rollup.until(
    "a prover gives up",
    (alarms) => alarms.find(({ code }) => code === "JobQuarantined")
  )
  const jobs = await rollup.run(name, rollup.manual.section("A batch that cannot be proven")("jobs list"))
  assert.match(jobs, new RegExp(`batch ${batch} is quarantined`))

  const { port } = rollup.daemons.get(rollup.validators[0])
  const [gas] = /\d+/.exec(await rollup.run("team", command("curl", { 24: batch, 4600: port })))
  await rollup.run("team", command("terms change", { 24: batch, 45000: gas / 2 }))
  await agreeOnTerms(rollup, command("terms show"))
  await Steps.revert(rollup, batch, heading)
}

/** `post` installs the corrected program. */
export const wrongProgram = async (rollup) => {
  const heading = "The proof program is wrong"
  await Steps.stall(rollup)
  await Steps.switchOff(rollup, heading)
  await rollup.alarm(["post"], "VerifiersOff")
  const review = await Steps.nameNewProgram(rollup, rollup.manual.section(heading)("propose upgrade"))
  const successor = Steps.successorIn(review)
  const post = rollup.manual.section("Install it unattended")("lignum post", { ADDRESS: successor })
  const { line, port } = rollup.daemons.get("post")
  await rollup.start("post", { line: `${post} --port ${port}` })
  await Steps.passTimelock(rollup, { settles: false })
  await rollup.until("post has installed the successor", async () => await rollup.l1.active() === successor)
  await Steps.install(rollup, "Install a new program", review)
  assert.equal(rollup.json("team/join.json").proofSystems["stand-in"].verifyingKeys.at(-1), String(rollup.program))
  await rollup.start("post", { line })
}

export const stalledFinality = async (rollup) => {
  const { l2 } = rollup
  l2.finalUpTo = l2.height
  await rollup.until("the head is far ahead", () => l2.height > l2.finalUpTo + 20, 180)
  const [message] = await rollup.alarm(["post"], "FinalityStalled")
  const final = Number(await rollup.cast(rollup.manual.section("The chain's finality stops")("cast")))
  assert.match(message, new RegExp(`\\b${final}\\b`))
  l2.rollBack(l2.finalUpTo + 1)
  l2.finalUpTo = Infinity
}

/** The first dropped batch is under a checkpoint. */
export const rollback = async (rollup) => {
  const first = await Steps.stall(rollup)
  rollup.l2.rollBack((await rollup.batch(first)).height)
  const [, batch] = await rollup.alarm(rollup.validators, "SourceForked", /batch (\d+), which L1 has a checkpoint/)
  const shown = await rollup.run("signer", rollup.manual.section("The chain rolls back")("lignum watch"))
  assert.match(shown, /CheckpointsStalled: [^]*#the-chain-rolls-back[^]*#recover-from-stolen-keys/)
  await Steps.revert(rollup, batch)
  await Steps.retryJobs(rollup)
}

/** The team carries the revert out by hand, and the L2 is idle. */
export const lastBatch = async (rollup) => {
  const command = rollup.manual.section("Revert useless checkpoints")
  const send = rollup.manual.section("The last batch gets no checkpoint")("cast send")
  await rollup.drain()
  const batch = await rollup.l1.settled() + 1
  const hasCheckpoint = async () => await rollup.l1.checkpointed() >= batch
  rollup.refuse({ from: batch })
  rollup.l2.add()
  await rollup.until("the last batch has a checkpoint", hasCheckpoint, 120)
  await rollup.stop("post")
  await Steps.execute(rollup, command("propose revert", { 24: batch }))
  await rollup.skip(31 * 60)
  await rollup.run("team", command("lignum decide"))
  await Promise.all([rollup.start("post"), Steps.retryJobs(rollup)])
  await rollup.alarm(["post"], "PostingStalled", /further block/, 120)
  await rollup.cast(send)
  await rollup.until("a later batch has a checkpoint", hasCheckpoint, 120)
}

/** The L2 has dropped a settled block. */
export const restartLedger = async (rollup) => {
  const heading = "Restart the ledger"
  const command = rollup.manual.section(heading)
  rollup.l2.rollBack(await rollup.settledHeight())
  await rollup.alarm(rollup.validators, "SourceForked", /has settled/)
  await Steps.switchOff(rollup, heading)
  const batch = Math.max(await rollup.l1.checkpointed(), await rollup.l1.settled()) + 1
  await rollup.alarm(rollup.validators, "SourceForked", new RegExp(`\\b${batch}\\b`))
  const options = command("--restart-at", { 24: batch, 300: rollup.l2.height })
  await each(rollup.validators, (name) => rollup.start(name, { options }))
  await rollup.fill()
  await rollup.until("the restart has a checkpoint", async () => await rollup.l1.checkpointed() >= batch)
  const review = await Steps.decide(rollup, command("--resume-at", { 24: batch }))
  await Steps.confirmAtNode(rollup, review)
  await Steps.passTimelock(rollup, { settles: false })
  await Steps.install(rollup, heading, review, { hasDoubt: true })
}

export const lostRecord = async (rollup) => {
  const command = rollup.manual.section("A lost signing record")
  const name = await rollup.until("a validator has signed", async () => {
    const states = await each(rollup.validators, (one) => rollup.ask(one, "/status"))
    return rollup.validators.find((_, i) => states[i].validator.lastSigned !== null)
  })
  const backUp = rollup.manual.section("What needs a backup")("lignum backup", { "validator-data": name })
  const [, copy] = /(\S+) is a checked copy/.exec(await rollup.run(name, backUp))
  await rollup.stop(name)
  await rollup.run(name, `rm ${name}/signed.db*`)
  if (rollup.pick(["lost", "restored"]) === "restored") await rollup.run(name, `cp ${copy} ${name}/signed.db`)
  await rollup.start(name)
  const [, CODE] = await rollup.alarm([name], "SigningRecordIncomplete", /--confirm-record (\w+)/)
  const { header, height } = await rollup.batch(await rollup.l1.settled())
  assert.equal(await rollup.cast(command("cast block", { 300: height })), header.transactionsRoot)
  await rollup.start(name, { options: command("--confirm-record", { CODE }) })
}

export const wrongJoinFile = async (rollup) => {
  const name = rollup.pick(rollup.validators)
  const remove = rollup.manual.section("A wrong join.json")("rm", { DATA: name })
  await rollup.stop(name)
  await rollup.run(name, remove)
  rollup.edit(`${name}/join.json`, (file) => file.rollup.blockGas = "12000000")
  await rollup.start(name)
  rollup.handOut([name])
  await assert.rejects(rollup.start(name), /A wrong join.json/)
  await rollup.run(name, remove)
  await rollup.start(name)
}

export const unreadableBlock = async (rollup) => {
  const command = rollup.manual.section("A block that cannot be read")
  const { l2 } = rollup
  l2.add()
  const { height } = l2
  l2.blocks[height].gasUsed = String(l2.gas)
  await rollup.alarm(rollup.validators, "SourceDown", new RegExp(`block ${height}\\b.*gasUsed`, "s"))
  const port = await freePort()
  rollup.write("proxy/proxy.mjs", textOf("examples/repair/proxy.mjs"))
  await rollup.start("proxy", { line: command("node proxy.mjs", { 9546: port }), port })
  const source = command("--source", { 9546: port })
  await each(rollup.validators, (name) => {
    return rollup.start(name, { line: rollup.daemons.get(name).line.replace(`--source "$L2"`, source) })
  })
}
