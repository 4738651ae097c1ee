/** geth, anvil, a validator, a poster and provers. Each is a process, started as `examples/evm/README.md` says. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import assert from "node:assert/strict"
import { readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { toHex } from "viem"
import { clientOf } from "../../../bench/chain/Contracts.ts"
import { accountOf } from "../../../bench/chain/Network.ts"
import { lignum, Programs, until } from "../../../bench/chain/Programs.ts"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { plainLine } from "../../../src/cli/support/log.ts"
import { findBinary } from "../../../src/devnet/anvil/Anvil.ts"
import { creditKinds } from "../../../src/domain/contracts/Rewards.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { connectApi } from "../../../src/prover/api/ApiClient.ts"
import { apiFile } from "../../../src/prover/node/NodeFiles.ts"
import { earningsByTheRules, readBatches } from "../examples/evmEarnings.ts"
import { Geth } from "./Geth.ts"
import { say } from "./tools.ts"

export const runEffect = (effect) => Effect.runPromise(effect.pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
export const compile = (file) => runEffect(compileContract(file))
export const evmExample = join(packageRoot, "examples/evm")

const sum = (amounts) => amounts.reduce((total, { amount }) => total + amount, 0n)

/** Runs something with a rollup of so many provers, and ends all processes. After a failure, their logs stay. */
export const withRollup = async (provers, use, chain = {}) => {
  const rollup = new Rollup(provers, await runEffect(freePorts(3 + provers)))
  say(`the programs' logs are in ${rollup.programs.folder}`)
  try {
    await Promise.all([rollup.geth.start(chain), until("L1", () => rollup.l1.getChainId())])
    const result = await use(rollup)
    await rollup.programs.kill()
    rmSync(rollup.programs.folder, { recursive: true })
    return result
  } finally {
    await rollup.programs.kill()
  }
}

class Rollup {
  programs = new Programs()

  constructor(provers, [l1Port, gethPort, validatorPort, ...gossipPorts]) {
    this.url = `http://127.0.0.1:${l1Port}`
    this.ledger = `http://127.0.0.1:${validatorPort}`
    this.l1 = clientOf(this.url)
    this.geth = new Geth(this.programs, gethPort)
    this.nodes = Array.from({ length: provers }, (_, i) => ({
      name: `node-${i + 1}`,
      account: accountOf(i + 1),
      address: `/ip4/127.0.0.1/tcp/${gossipPorts[i]}`,
      linesShown: 0
    }))
    const anvil = Effect.runSync(findBinary("anvil", "LIGNUM_ANVIL"))
    this.programs.start("l1", [anvil, "--port", l1Port, "--slots-in-an-epoch", 2, "--cache-path", "anvil", "--silent"])
  }

  /** Deploys the example's rollup with the proving-key folder `keys` and these changes, at geth's newest block. */
  async deploy(changes) {
    const { programs } = this
    const { l1, ...example } = JSON.parse(readFileSync(join(evmExample, "rollup.json"), "utf8"))
    programs.write("rollup.json", { ...example, l1: { ...l1, url: this.url }, ...changes })
    programs.write("l1.key", toHex(accountOf(0).getHdKey().privateKey))
    programs.write(
      "validator.json",
      await programs.run(lignum(`validator create --key-file validator.key --url ${this.ledger}`))
    )
    await programs.run(lignum(`deploy --config rollup.json --source ${this.geth.url}`))
    this.join = await runEffect(readJoinFile(programs.at("join.json")))
  }

  /** Starts the validator, the poster and the provers, and waits until the provers know each other. */
  async start({ allowRead = [], l1BlockSeconds, settling, source = this.geth.url }) {
    const { nodes, programs } = this
    await Promise.all(nodes.map(({ account, address, name }, i) => {
      programs.write(`${name}.key`, toHex(account.getHdKey().privateKey))
      programs.write(`${name}.json`, {
        join: "join.json",
        data: name,
        l1: { url: this.url, keyFile: `${name}.key` },
        proving: { keys: "keys", allowRead },
        gossip: {
          listen: [address],
          bootstrap: nodes.slice(0, i).map((other) => other.address),
          startedWithin: "2 minutes"
        },
        api: { port: 0 },
        settling
      })
      return programs.run(lignum(`register --config ${name}.json`))
    }))
    await this.l1.mine({ blocks: 8, interval: 0 })
    await this.l1.setIntervalMining({ interval: l1BlockSeconds })
    const flags = `--source ${source} --l1 ${this.url} --port ${new URL(this.ledger).port}`
    programs.start("validator", lignum(`validator run --join join.json --key-file validator.key ${flags}`))
    await until("the validator", async () => (await fetch(`${this.ledger}/genesis`)).ok)
    programs.start("post", lignum("post --config rollup.json"))
    for (const { name } of nodes) programs.start(name, lignum(`node --config ${name}.json --json`))
    await until(
      "the provers to meet",
      async () =>
        nodes.length === 1 || nodes.every((node) => this.logOf(node).some(({ code }) => code === "PeersFound"))
    )
    // Each prover has then heard a hint of the others.
    if (nodes.length > 1) await sleep(15_000)
  }

  logOf({ name }) {
    return this.programs.read(`${name}.log`).split("\n").slice(0, -1).flatMap((line) =>
      line.startsWith("{") ? [JSON.parse(line)] : []
    )
  }

  /** The warnings and errors of all provers, which include their alarms. */
  get complaints() {
    return this.nodes.flatMap((node) =>
      this.logOf(node).filter(({ level }) => level !== "INFO").map((line) => `${node.name}: ${plainLine(line)}`)
    )
  }

  /** Prints what the provers have logged since the last call. Fails if one has ended, or has given up a job. */
  showLogs(isShown) {
    for (const node of this.nodes) {
      const lines = this.logOf(node).slice(node.linesShown)
      node.linesShown += lines.length
      for (const line of lines.filter(isShown)) say(`${node.name}: ${plainLine(line).slice(21)}`)
      assert.ok(this.programs.pidOf(node.name) !== undefined, `${node.name} has ended`)
      assert.ok(lines.every(({ code }) => code !== "JobQuarantined"), `${node.name} has given up a job`)
    }
  }

  async showWork() {
    for (const { name } of this.nodes) {
      const asked = Effect.flatMap(connectApi(this.programs.read(`${name}/${apiFile}`)), ({ state }) => state)
      const jobs = await runEffect(asked).then(({ work }) => work.running, () => [])
      for (const { block, fraction, kind, stage } of jobs)
        say(`${name}: ${kind} job to batch ${block}: ${stage}, ${Math.round(100 * fraction)} %`)
    }
  }

  /** The active contract, which an upgrade replaces. */
  stateUpdate() {
    return this.l1.readContract({
      address: this.join.registry,
      abi: checkpointRegistryAbi,
      functionName: "stateUpdate"
    })
  }

  async tip() {
    return Number(
      (await this.l1.readContract({ address: await this.stateUpdate(), abi: stateUpdateAbi, functionName: "tip" }))[1]
    )
  }

  /** Waits until L1 has settled geth's block at this height. */
  async awaitSettled(height) {
    for (let round = 0; round < 600; round++) {
      await sleep(3_000)
      this.showLogs(({ code, level }) => level !== "INFO" || code === "TransactionConfirmed")
      const tip = await this.tip()
      // The validator refuses for a moment if L1 takes a cut that it has already replaced by a longer batch (CP-6).
      const { data } = await (await fetch(`${this.ledger}/witness?block=${tip}`)).json()
      if (data?.to >= height) return
    }
    assert.fail(`L1 has not settled geth's block ${height} in half an hour`)
  }

  /**
   * Stops the provers. Compares the settled batches with geth's blocks, and each prover's credits with what the rules
   * give it.
   */
  async audit() {
    await this.programs.kill(...this.nodes.map(({ name }) => name))
    await this.l1.setIntervalMining({ interval: 0 })
    const { rollup: { parameters }, source, stateUpdate, vault } = this.join
    const batches = await readBatches(this.ledger, this.geth.client, source.start.height, await this.tip())
    const events = await this.l1.getContractEvents({
      address: vault,
      abi: rewardVaultAbi,
      eventName: "Credited",
      fromBlock: 0n
    })
    const due = await earningsByTheRules(this.l1, stateUpdate, parameters, batches, events)
    const credits = events.map(({ args }) => ({
      account: args.account.toLowerCase(),
      kind: creditKinds[args.kind],
      amount: args.amount
    }))
    const provers = this.nodes.map(({ account: { address }, name }) => {
      const [paid, owed] = [credits, due].map((all) => all.filter(({ account }) => account === address.toLowerCase()))
      return { name, paid, error: Math.abs(Number(sum(paid) - sum(owed))) }
    })
    return { batches, provers }
  }
}
