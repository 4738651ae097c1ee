/**
 * A rollup as "Go live" makes it: four validators, two provers, a governor, led runs and the default timelock. The
 * programs and contracts are real, and L1 is anvil. The L2 and the proofs are STAND-INS.
 */
import { Cause, Effect } from "effect"
import assert from "node:assert/strict"
import { writeFileSync } from "node:fs"
import { shareWithProgram } from "../../../../bench/rig/StandIn.ts"
import { setTimeout as sleep } from "node:timers/promises"
import { toHex } from "viem/utils"
import { findBinary } from "../../../../src/devnet/anvil/Anvil.ts"
import { textOf } from "../../documents/pages.ts"
import { Contracts } from "./Contracts.ts"
import { freePort, Machines } from "./Machines.ts"
import { Manual } from "./manual.ts"
import { MockChain } from "./MockChain.ts"

export const each = (names, action) => Promise.all(names.map((name) => action(name)))
const accountIn = (text) => /account is\s+(0x\w{40})/.exec(text)[1]

export class Rollup extends Machines {
  manual = new Manual()
  l2 = new MockChain(this.now)
  validators = ["alice", "bob", "carol", "dave"]
  provers = ["prover-1", "prover-2"]
  /** The number of the newest proving-key folder. */
  program = 0
  #miner

  async deploy() {
    const port = await freePort()
    // Each party has a copied file in place of the link. `test/cli/join/Life.heavy.test.ts` follows a link.
    Object.assign(this.env, { LINK: "join.json", L1: `http://127.0.0.1:${port}`, L2: await this.l2.listen() })
    const anvil = await Effect.runPromise(findBinary("anvil", "LIGNUM_ANVIL"))
    const flags = "--quiet --hardfork osaka --slots-in-an-epoch 1 --prune-history 300 --disable-min-priority-fee"
    await this.start("anvil", { line: `"${anvil}" --host 127.0.0.1 --port ${port} ${flags}`, port })
    this.l1 = new Contracts(this.env.L1)
    this.accounts = await this.l1.client.getAddresses()
    this.governor = this.accounts.pop()
    this.#miner = setInterval(() => this.#mine(1).catch(() => {}), 10_000)

    const keys = this.newProgram()
    const peer = `/ip4/127.0.0.1/tcp/${await freePort()}`
    await each(this.validators, (name) => this.newValidator(name))
    const configure = `lignum configure ${this.validators.map((name) => `${name}.json`).join(" ")} --keys ${keys} ` +
      `--source "$L2" --l1 "$L1" --price "0.01 gwei" --settle-within "10 minutes" --governor ${this.governor} ` +
      `--traffic "100000 gas every 2 s" --first-peer ${peer}`
    await this.l1.fund(accountIn(await this.run("team", configure)))
    // Each batch costs CPU time in seven daemons, so they are few.
    const sizes = {
      blockTime: "3 minutes",
      blockGas: 55e6,
      checkpointInterval: 2,
      settling: { blocksPerUpdate: 2, maxBlocks: 8 }
    }
    this.edit("team/rollup.json", (file) => Object.assign(file, sizes))
    await this.run("team", `lignum deploy --config rollup.json --source "$L2"`)
    this.l1.attach(this.json("team/join.json"))
    this.handOut()
    const post = await freePort()
    const gossip = await freePort()
    await Promise.all([
      each(this.validators, (name) => this.start(name)),
      this.start("post", { line: `lignum post --config rollup.json --port ${post}`, party: "team", port: post }),
      this.#newProver(this.provers[0], keys, peer),
      this.#newProver(this.provers[1], keys, `/ip4/127.0.0.1/tcp/${gossip}`)
    ])
  }

  async close() {
    clearInterval(this.#miner)
    await this.stopAll()
    this.l2.close()
  }

  /** Writes a proving-key folder with new verifying keys, and returns its name. */
  newProgram() {
    const folder = `keys-${++this.program}`
    const example = (file) => textOf(`examples/cometbft/keys/${file}`)
    const manifest = {
      ...JSON.parse(example("manifest.json")),
      system: "stand-in",
      command: [process.execPath, "prover.mjs", this.path(".")],
      verifyingKeys: toHex(this.program, { size: 32 }),
      witnesses: false
    }
    const verifier = example(manifest.verifier).replace("uint256(1)", `uint256(${this.program})`)
    this.write(`team/${folder}/manifest.json`, JSON.stringify(manifest))
    this.write(`team/${folder}/${manifest.verifier}`, verifier)
    this.write(`team/${folder}/prover.mjs`, textOf("test/e2e/guides/lifecycle/prover.mjs"))
    shareWithProgram(this.path(`refusals-of-${folder}.json`))
    this.refuse({})
    return folder
  }

  /** Makes the newest program fail: see `prover.mjs`. */
  refuse(rule) {
    writeFileSync(this.path(`refusals-of-keys-${this.program}.json`), JSON.stringify(rule))
  }

  async newValidator(name) {
    const command = this.manual.section("Replace a validator")
    const port = await freePort()
    await this.run(name, command("validator create", { erin: name, 4604: port }))
    this.write(`team/${name}.json`, this.read(`${name}/${name}.json`))
    this.daemons.set(name, { line: command("validator run", { erin: name, 4604: port }), port })
  }

  async #newProver(name, keys, peer) {
    const port = await freePort()
    const init = `lignum init --join join.json --l1 "$L1" --keys ${keys} --gossip-listen ${peer}`
    await this.l1.fund(accountIn(await this.run(name, `cp -r ../team/${keys} . && ${init}`)))
    this.edit(`${name}/prover.json`, (file) => file.api = { port })
    await this.run(name, `lignum register --max-bond "20 ETH"`)
    await this.start(name, { line: `lignum node --settling-max-priority-fee-per-gas "0.001 gwei"`, port })
  }

  /** Gives the team's public files to other parties. */
  handOut(parties = [...this.validators, ...this.provers, "signer"]) {
    for (const file of ["join.json", "terms.json"].filter((name) => this.has(`team/${name}`))) {
      for (const party of parties) this.write(`${party}/${file}`, this.read(`team/${file}`))
    }
  }

  /** A STAND-IN for the three uses of Foundry's `cast` in the manual. */
  async cast(line) {
    this.note(line)
    const [, block, field] = /^cast block (\w+)(?: --field (\w+))? --rpc-url "\$L2"$/.exec(line) ?? []
    if (block) return field ? this.l2.block(block)[field] : this.l2.block(block)
    if (/^cast send .* "\$L2"$/.test(line)) return this.l2.add()
    const [, file] = /^cast send \$\(jq -r '\.transactions\[0\] \| \.to, \.data' (\S+)\) .* "\$L1"$/.exec(line)
    return this.l1.send(this.governor, this.json(`signer/${file}`).transactions[0])
  }

  async #mine(blocks) {
    this.#miner.refresh()
    await this.l1.client.mine({ blocks, interval: 0 })
    this.l2.grow()
  }

  /**
   * Waits a while for the provers to have the same batches, and no work. To a deputy, a jump before that looks like a
   * leader who has not begun. Both would prove the batch, and the deputy would soon shun the leader for replacing
   * proofs.
   */
  async #untilProversRest() {
    for (let looks = 0; looks < 25; looks++) {
      const states = await each(this.provers, (name) => this.ask(name, "/api/v1/state").catch(() => ({})))
      const heads = new Set(states.flatMap(({ chain }) => chain?.head?.hash ?? []))
      if (heads.size < 2 && !states.some(({ work }) => work?.running.length > 0)) return
      await sleep(400)
    }
    this.note("the provers have not come to rest")
  }

  /** Moves all clocks on. */
  async skip(seconds) {
    await this.#untilProversRest()
    this.moveClock(seconds)
    this.l2.grow()
    await this.l1.client.setNextBlockTimestamp({ timestamp: BigInt(this.now()) }).catch(() => {})
    await this.#mine(seconds > 100 ? 4 : 1)
  }

  /**
   * Moves the clock in steps of some seconds, until a question has an answer. A question with a parameter gets the
   * alarms. The steps shrink when the wait gets long, because each one gives a busy machine still more blocks to
   * settle.
   */
  async until(what, question, step = 30) {
    const deadline = performance.now() + 480_000
    for (let steps = 0; performance.now() < deadline; steps++) {
      const answer = await question(question.length > 0 ? await this.alarms() : [])
      if (answer) {
        this.note(`# ${what}`)
        return answer
      }
      if (steps % 20 === 19) this.note(await this.#describeWait(what))
      await this.skip(steps < 10 ? step : Math.ceil(step / 3))
      await sleep(2_000)
    }
    throw new Cause.TimeoutError(await this.#describeWait(what))
  }

  async #describeWait(what) {
    const alarms = (await this.alarms()).map(({ code, message, name }) => `${name}: ${code}: ${message}`)
    return [`waited until ${what}`, ...alarms].join("\n")
  }

  async alarms() {
    const all = await each([...this.validators, ...this.provers, "post"], async (name) => {
      const route = this.provers.includes(name) ? "/api/v1/state" : "/status"
      const state = await this.ask(name, route).catch(() => ({}))
      const { alarms = [{ code: "Silent", message: "it does not answer" }] } = state.node ?? state
      return alarms.map((alarm) => ({ ...alarm, name }))
    })
    return all.flat()
  }

  /** Waits until some daemons have an alarm, and returns its match with a pattern. */
  alarm(names, code, pattern = /.*/, step = 30) {
    return this.until(`${names} raise ${code}`, (alarms) => {
      const match = (alarm) => alarm.code === code && pattern.exec(`${alarm.message}. ${alarm.cure}`)
      const found = names.map((name) => alarms.filter((alarm) => alarm.name === name).map(match).find(Boolean))
      return found.every(Boolean) && found[0]
    }, step)
  }

  async batch(number, validator = this.validators[0]) {
    const [batch] = await this.ask(validator, `/batches?from=${number}`)
    return batch?.header.number === number ? batch : undefined
  }

  /** The height of the L2 block with which the settled batch ends. */
  settledHeight = async () => (await this.batch(await this.l1.settled()).catch(() => undefined))?.height

  /** Lets the L2 make the blocks for one checkpoint. */
  async fill() {
    this.l2.isIdle = false
    this.l2.grow()
    await this.skip(420)
  }

  /** Stops the L2, and waits until its last block has settled. */
  async drain() {
    this.l2.isIdle = true
    await this.until("all blocks have settled", async () => await this.settledHeight() === this.l2.height, 180)
  }

  async #settleNewBatch() {
    const { height } = this.l2
    await this.fill()
    await this.until("a new batch settles", async () => await this.settledHeight() > height)
  }

  /**
   * Settles batches while a prover shuns a leader, for at most a term of 32 runs for each prover. A jump of the clocks
   * can end a leader's first call, so that its deputy proves in vain.
   */
  async #outlastShunning() {
    for (let runs = 0; runs < 32 * this.provers.length; runs++) {
      if (!(await this.alarms()).some(({ code }) => code === "LeaderShunned")) return
      await this.#settleNewBatch()
    }
  }

  /** A block that is made from now on settles, no alarm remains, and the books balance. The node then prunes. */
  async expectHealth() {
    await this.#settleNewBatch()
    await this.#outlastShunning()
    await this.until("no alarm remains", (alarms) => alarms.length === 0)

    const { at, balance, credits, held, owed } = await this.l1.books()
    assert.deepEqual({ balance, owed }, { balance: credits + held, owed: 0n })
    const { number, totals } = await this.l1.tip(at)
    for (const name of this.validators) {
      const batch = await this.until(`${name} has the settled batch`, () => this.batch(number, name))
      assert.deepEqual(batch.totals, totals)
      assert.equal(batch.header.stateRoot, this.l2.blocks[batch.height].stateRoot)
      this.l2.oldest = batch.height - 2
    }
  }
}
