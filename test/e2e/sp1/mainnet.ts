/** Executes recorded blocks of mainnet with the program `evm`, in SP1's VM. */
import assert from "node:assert/strict"
import { spawnSync } from "node:child_process"
import { readdirSync, readFileSync, rmSync } from "node:fs"
import { resolve } from "node:path"
import { keccak256, toHex } from "viem"
import { Programs } from "../../../bench/chain/Programs.ts"
import { looksLikeBlock, partsOf, readBlock } from "../../../bench/ethereum/RecordedBlocks.ts"
import { childOf, genesis } from "./headers.ts"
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

const programs = ["evm", "evm-plain"]

/** The header has mainnet's own state root, so the program accepts the block only if it reaches that root. */
const blockBars = (files, path) => {
  const file = readFileSync(path)
  const [recorded, { ancestors, block, codes, nodes }] = [readBlock(path, file), partsOf(file)]
  const parent = genesis(recorded.parent.stateRoot, recorded.parent.hash)
  const header = childOf(parent, { gas: recorded.gasUsed, stateRoot: recorded.stateRoot, transactionsRoot: recorded.hash })
  const execute = (program) => {
    const [state, contracts, headers] = [nodes, codes, ancestors].map((list) => list.map((each) => toHex(each)))
    files.write("answers.json", [{ block: toHex(block), witness: { state, codes: contracts, headers } }])
    files.write("witness.json", { parent, header, data: { source: "evm" }, file: files.at("answers.json") })
    return spawnSync("lignum-sp1", ["execute", files.at(program), files.at("witness.json")], { encoding: "utf8" })
  }
  say(`executing mainnet's block ${recorded.number}, of ${recorded.gasUsed} gas`)
  const cycles = programs.map((program) => {
    const { status, stderr, stdout } = execute(program)
    assert.equal(status, 0, stderr)
    return { id: `${recorded.number}-${program}`, value: JSON.parse(stdout).cycles, unit: "cycles" }
  })
  nodes.find((node) => keccak256(node) === parent.stateRoot)[40] ^= 1
  const isRefused = execute("evm").stderr.includes("the program refuses it: EVM block")
  return [...cycles, count(`${recorded.number}-changed-witness-refused`, Number(isRefused), { atLeast: 1 })]
}

/** Finds the blocks at once, so that a wrong folder fails before the build. The result executes them. */
export const mainnetBars = (folder) => {
  const paths = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile()).map(({ name }) => resolve(folder, name))
  const blocks = paths.filter((path) => looksLikeBlock(readFileSync(path)))
  assert.notEqual(blocks.length, 0, `${folder} has no input of zisk-eth-client's stateless validator`)
  return () => {
    const files = new Programs()
    process.on("exit", () => rmSync(files.folder, { recursive: true }))
    files.write("genesis.json", { config })
    for (const program of programs) makeKeys(files.at(program), program, "--quick", "--allow-withdrawals", "--genesis", files.at("genesis.json"))
    return blocks.flatMap((path) => blockBars(files, path))
  }
}
