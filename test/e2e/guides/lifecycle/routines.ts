/** The procedures of the other pages that change a running rollup. */
import assert from "node:assert/strict"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { freePort } from "./Machines.ts"
import { agreeOnTerms } from "./recoveries.ts"

export const changeTerms = async (rollup) => {
  const { section } = rollup.manual
  const values = { "0.01 gwei": "0.012 gwei", "2 hours": "5 minutes" }
  await rollup.run("team", section("1. Write the change")("terms change", values))
  await agreeOnTerms(rollup, section("3. Check")("terms show"))
  await rollup.until("a batch with the new price has a checkpoint", async () => {
    return (await rollup.batch(await rollup.l1.checkpointed()))?.header.proverPrice >= 12_000_000
  }, 120)
}

export const replacePayer = async (rollup) => {
  const key = generatePrivateKey()
  await rollup.l1.fund(privateKeyToAddress(key))
  await rollup.stop("post")
  rollup.write("team/l1.key", key)
  await rollup.run("team", "lignum deploy")
  assert.equal(rollup.json("team/join.json").payer, privateKeyToAddress(key))
  await rollup.start("post")
  rollup.handOut()
}

export const moveValidator = async (rollup) => {
  const name = rollup.pick(rollup.validators)
  const port = await freePort()
  await rollup.start(name, { line: rollup.daemons.get(name).line.replace(/--port \d+/, `--port ${port}`), port })
  rollup.edit(`team/${name}.json`, (file) => file.url = `http://127.0.0.1:${port}`)
  await rollup.run("team", "lignum deploy")
  rollup.handOut()
}
