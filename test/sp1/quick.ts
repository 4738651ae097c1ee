/**
 * `npm run -s sp1 -- --quick [FOLDER]`: builds `examples/sp1`, and runs its programs in SP1's VM without proving them.
 * The proofs and their verifier are STAND-INS. The folder has recorded blocks of mainnet.
 */
import assert from "node:assert/strict"
import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, delimiter, join, resolve } from "node:path"
import { keccak256, toHex } from "viem"
import { looksLikeBlock, partsOf, readBlock } from "../../bench/ethereum/RecordedBlocks.ts"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"
import { childOf, counterChain, genesis } from "./headers.ts"

const [mode, folder, ...surplus] = process.argv.slice(2)
if (mode !== "--quick" || surplus.length > 0) {
  console.error("usage: npm run -s sp1 -- --quick [FOLDER]. No run with real proofs is written yet.")
  process.exit(2)
}

const mainnet = {
  chainId: 1,
  shanghaiTime: 1681338455,
  cancunTime: 1710338135,
  pragueTime: 1746612311,
  osakaTime: 1764798551,
  bpo1Time: 1765290071,
  bpo2Time: 1767747671,
  depositContractAddress: "0x00000000219ab540356cbb839cbe05303d7705fa"
}

const [build, cwd] = [join(buildFolder, "sp1"), mkdtempSync(join(tmpdir(), "lignum-sp1-"))]
process.on("exit", () => rmSync(cwd, { recursive: true }))
const env = { ...process.env, SP1_BUILD: build, PATH: join(build, "bin") + delimiter + process.env.PATH }

const run = (program, ...args) => assert.equal(spawnSync(program, args, { cwd, env, stdio: "inherit" }).status, 0, `${program} failed`)
const makeKeys = (program, ...rules) => run("lignum-sp1", "keys", program, "--quick", "--program", join(build, "bin", `${program}.elf`), ...rules)

const save = (name, value) => {
  writeFileSync(join(cwd, name), JSON.stringify(value))
  return join(cwd, name)
}

/** The header has mainnet's own state root, so the program accepts the block only if it reaches that root. */
const checkMainnetBlock = (path, file) => {
  const [recorded, { ancestors, block, codes, nodes }] = [readBlock(path, file), partsOf(file)]
  const parent = genesis(recorded.parent.stateRoot, recorded.parent.hash)
  const header = childOf(parent, { gas: recorded.gasUsed, stateRoot: recorded.stateRoot, transactionsRoot: recorded.hash })
  const execute = () => {
    const [state, contracts, headers] = [nodes, codes, ancestors].map((list) => list.map((each) => toHex(each)))
    const answers = save("answers.json", [{ block: toHex(block), witness: { state, codes: contracts, headers } }])
    const witness = save("witness.json", { parent, header, data: { source: "evm" }, file: answers })
    return spawnSync("lignum-sp1", ["execute", "evm", witness], { cwd, env, encoding: "utf8" })
  }
  const valid = execute()
  assert.equal(valid.status, 0, valid.stderr)
  nodes.find((node) => keccak256(node) === parent.stateRoot)[40] ^= 1
  assert.match(execute().stderr, /the program refuses it: EVM block/)
  console.log(`${basename(path)}: ${recorded.gasUsed} gas, ${JSON.parse(valid.stdout).cycles} cycles; a changed witness is refused`)
}

console.error("This needs Rust 1.95, Go, gcc and micromamba. The first build takes about 45 minutes of CPU.")
run(join(packageRoot, "examples/sp1/build.sh"))

makeKeys("counter", "--rules", "0x")
const witnesses = save("counter.json", counterChain([Uint8Array.of(1, 2, 3), Uint8Array.of(250), Uint8Array.of(7)]))
run(process.execPath, join(packageRoot, "src/main.ts"), "check", "prover", "counter", "--witnesses", witnesses)

if (folder !== undefined) {
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile()).map(({ name }) => resolve(folder, name))
  const blocks = files.filter((path) => looksLikeBlock(readFileSync(path)))
  assert.notEqual(blocks.length, 0, `${folder} has no input of zisk-eth-client's stateless validator`)
  makeKeys("evm", "--genesis", save("genesis.json", { config: mainnet }))
  for (const path of blocks) checkMainnetBlock(path, readFileSync(path))
}
