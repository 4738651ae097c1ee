/** The procedures that several runbooks refer to. */
import assert from "node:assert/strict"
import { each } from "./Rollup.ts"

export const day = 86_400

/** The team proposes, a signer reviews, and the governor executes. Returns the review. */
export const execute = async (rollup, propose, { file = "proposal.json", review = undefined } = {}) => {
  const command = rollup.manual.section("With a multisig as governor")
  await rollup.run("team", propose)
  rollup.write("signer/proposal.json", rollup.read(`team/${file}`))
  const shown = await rollup.run("signer", review ?? command("lignum review"))
  await rollup.cast(command("cast send"))
  return shown
}

/** The team then also confirms the decision. */
export const decide = async (rollup, propose, { review = undefined } = {}) => {
  const shown = await execute(rollup, propose, { review })
  const confirm = rollup.manual.section("With a multisig as governor")("lignum decide")
  await rollup.run("team", confirm)
  return shown
}

export const replaceValidator = async (rollup) => {
  const command = rollup.manual.section("Replace a validator")
  const leaves = rollup.pick(rollup.validators)
  const joins = `validator-${rollup.daemons.size}`
  await rollup.newValidator(joins)
  rollup.handOut([joins])
  await rollup.start(joins)
  rollup.validators = [...rollup.validators.filter((name) => name !== leaves), joins]
  rollup.edit("team/rollup.json", (file) => file.validators = rollup.validators.map((name) => `${name}.json`))
  await decide(rollup, command("propose hand-over"))
  rollup.handOut()
  await rollup.stop(leaves)
  await rollup.run("signer", command("lignum watch"))
}

export const replaceGovernor = async (rollup) => {
  const command = rollup.manual.section("Replace the governor")
  const next = rollup.accounts.pop()
  await execute(rollup, command("--to", { ADDRESS: next }), { file: "offer.json" })
  rollup.governor = next
  await execute(rollup, command("--accept"), { file: "accept.json" })
  rollup.edit("team/rollup.json", (file) => file.governor = next)
  assert.equal(await rollup.l1.registry.read.governor(), next)
}

/** Lets a timelock pass. Meanwhile the team makes another decision, and a daemon crashes. */
export const passTimelock = async (rollup, { decision = undefined, settles = true } = {}) => {
  await (decision ?? rollup.pick([replaceValidator, replaceGovernor]))(rollup)
  if (settles) await rollup.drain()
  const name = rollup.pick([rollup.pick(rollup.validators), rollup.pick(rollup.provers), "post"])
  await rollup.stop(name, "SIGKILL")
  await rollup.skip(7 * day)
  await rollup.start(name, { options: rollup.daemons.get(name).options })
}

export const switchOff = async (rollup, heading) => {
  const lineIn = (section) => rollup.manual.section(section)("switch-off", { SYSTEM: "stand-in" })
  assert.equal(lineIn(heading), lineIn("Switch a verifier off"))
  await decide(rollup, lineIn(heading))
}

/** Steps 1 to 4 of "Install a new program". Returns the review. */
export const nameNewProgram = async (rollup, propose) => {
  const keys = rollup.newProgram()
  rollup.edit("team/rollup.json", (file) => file.proofSystems = [{ keys }])
  await each(["signer", ...rollup.provers], (name) => rollup.run(name, `cp -r ../team/${keys} .`))
  const review = rollup.manual.section("Install a new program")("lignum review", { "keys-2": keys })
  const shown = await decide(rollup, propose, { review })
  await each(rollup.provers, (name) => {
    rollup.edit(`${name}/prover.json`, ({ proving }) => proving.keys = [proving.keys.at(-1), keys])
    return rollup.start(name)
  })
  return shown
}

export const successorIn = (review) => /(?:UPGRADE|WIND-DOWN): (0x\w{40})/.exec(review)[1]

/** Installs the successor that the signers have reviewed. */
export const install = async (rollup, heading, review, { hasDoubt = false } = {}) => {
  const consent = hasDoubt ? ` --yes ${successorIn(review)}` : ""
  const printed = await rollup.run("team", rollup.manual.section(heading)("lignum decide") + consent)
  assert.equal(await rollup.l1.active(), successorIn(review), printed)
  rollup.handOut()
}

export const revert = async (rollup, batch, heading = "Revert useless checkpoints") => {
  const { generation } = rollup.l1.registry.read
  const before = await generation()
  await execute(rollup, rollup.manual.section(heading)("propose revert", { 24: batch }))
  await rollup.skip(30 * 60)
  await rollup.until("L1 has reverted the checkpoints", async () => await generation() > before, 15)
}

/** A signer asks its own L2 node for the values in the review of a successor that skips proofs. */
export const confirmAtNode = async (rollup, review) => {
  const [, hash, stateRoot] = /SKIPS PROOFS[^]*L2 block hash (\w+)\s+L2 state root (\w+)/.exec(review)
  const commands = review.match(/cast block [^`]+/g)
  assert.equal(commands.length, 2)
  for (const line of commands) assert.partialDeepStrictEqual(await rollup.cast(line), { hash, stateRoot })
}

/** Makes the program refuse the batches after the present blocks, and waits for their checkpoint. Returns the first. */
export const stall = async (rollup, rule = {}) => {
  await rollup.drain()
  const from = await rollup.l1.settled() + 1
  rollup.refuse({ ...rule, from })
  await rollup.fill()
  await rollup.until("an unprovable batch has a checkpoint", async () => await rollup.l1.checkpointed() >= from)
  return from
}

/** "A proof keeps failing", after its cause is gone. */
export const retryJobs = (rollup) => {
  rollup.refuse({})
  return each(rollup.provers, (name) => rollup.run(name, rollup.manual.section("A proof keeps failing")("jobs retry")))
}
