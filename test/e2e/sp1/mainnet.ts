/** Executes recorded blocks of mainnet with the program `evm`, in SP1's VM. */
import assert from "node:assert/strict"
import { readdirSync, readFileSync, rmSync } from "node:fs"
import { join, resolve } from "node:path"
import { keccak256, toHex } from "viem"
import { Programs } from "../../../bench/chain/Programs.ts"
import { looksLikeBlock, partsOf, readBlock } from "../../../bench/ethereum/RecordedBlocks.ts"
import { callCounter } from "../../../src/rollup/sources/CallCounter.ts"
import { buildGo } from "../evm/builds.ts"
import { converseWith } from "../evm/lines.ts"
import { costBars, rounded } from "./costs.ts"
import { execute } from "./execute.ts"
import { childOf, genesis } from "./headers.ts"
import { proverGasOf, publishedSchedule } from "./schedules.ts"
import { count, makeKeys, say } from "./tools.ts"

const config = {
  chainId: 1,
  shanghaiTime: 1681338455,
  cancunTime: 1710338135,
  pragueTime: 1746612311,
  osakaTime: 1764798551,
  bpo1Time: 1765290071,
  bpo2Time: 1767747671,
  depositContractAddress: "0x00000000219ab540356cbb839cbe05303d7705fa"
}

/** No node has the block's state, so a validator's script runs on its witness. */
const surchargeBar = async ({ gasUsed, number }, { ancestors, block, codes, nodes }) => {
  const counter = converseWith(buildGo("counter", join(import.meta.dirname, "../evm/counter.go")))
  const [state, contracts, headers] = [nodes, codes, ancestors].map((list) => list.map((each) => toHex(each)))
  const results = await counter.ask({ script: callCounter, block: toHex(block), state, codes: contracts, headers })
    .finally(counter.end)
  const usage = {}
  for (const [name, gas] of results.flatMap(Object.entries)) usage[name] = (usage[name] ?? 0) + gas
  say(`  its calls of precompiles have used ${JSON.stringify(usage)}`)
  const proverGas = proverGasOf(publishedSchedule("evm/schedule.json").surcharges, { gas: Number(gasUsed), usage })
  return { id: `${number}-surcharge`, value: rounded(100 * (proverGas / Number(gasUsed) - 1)), unit: "%", atMost: 10 }
}

/** The header has mainnet's own state root, so the program accepts the block only if it reaches that root. */
const blockBars = async (files, path, programs) => {
  const file = readFileSync(path)
  const recorded = readBlock(path, file)
  const { ancestors, block, codes, nodes } = partsOf(file)
  const parent = genesis(recorded.parent.stateRoot, recorded.parent.hash)
  const header = childOf(parent, {
    gas: recorded.gasUsed,
    stateRoot: recorded.stateRoot,
    transactionsRoot: recorded.hash
  })
  const executeWith = (program) => {
    const [state, contracts, headers] = [nodes, codes, ancestors].map((list) => list.map((each) => toHex(each)))
    files.write("answers.json", [{ block: toHex(block), witness: { state, codes: contracts, headers } }])
    return execute(files.at(program), { parent, header, data: { source: "evm" }, file: files.at("answers.json") })
  }
  say(`executing mainnet's block ${recorded.number}, of ${recorded.gasUsed} gas`)
  const bars = [await surchargeBar(recorded, partsOf(file))]
  for (const program of programs) {
    const run = await executeWith(program)
    assert.ok(run.cycles, run.said)
    const id = `${recorded.number}-${program}`
    bars.push({ id, value: run.cycles, unit: "cycles" }, ...costBars(id, { ...run, gas: Number(recorded.gasUsed) }))
  }
  nodes.find((node) => keccak256(node) === parent.stateRoot)[40] ^= 1
  const isRefused = (await executeWith(programs[0])).said.includes("the program refuses it: EVM block")
  return [...bars, count(`${recorded.number}-changed-witness-refused`, Number(isRefused), { atLeast: 1 })]
}

/** Finds the blocks at once, so that a wrong folder fails before the build. The result executes them. */
export const mainnetBars = (folder, programs) => {
  const paths = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile()).map(({ name }) =>
    resolve(folder, name)
  )
  const blocks = paths.filter((path) => looksLikeBlock(readFileSync(path)))
  assert.notEqual(blocks.length, 0, `${folder} has no input of zisk-eth-client's stateless validator`)
  return async () => {
    const files = new Programs()
    process.on("exit", () => rmSync(files.folder, { recursive: true }))
    files.write("genesis.json", { config })
    for (const program of programs)
      makeKeys(files.at(program), program, "--quick", "--allow-withdrawals", "--genesis", files.at("genesis.json"))
    const bars = []
    for (const path of blocks) bars.push(...await blockBars(files, path, programs))
    return bars
  }
}
