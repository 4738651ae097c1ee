/** Executes recorded blocks of OP Sepolia with the executor of `op-evm`, in SP1's VM. They come without L1's data. */
import assert from "node:assert/strict"
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import { concat, pad, toHex, zeroHash } from "viem"
import { Programs } from "../../../bench/chain/Programs.ts"
import { encodeFields, frames } from "../../../examples/op-stack/encoding.ts"
import { costBars } from "./costs.ts"
import { execute } from "./execute.ts"
import { childOf, genesis } from "./headers.ts"
import { makeKeys, say } from "./tools.ts"

const rules = toHex(frames([toHex(11_155_420, { size: 8 }), toHex("holocene")]))

/** The header has the block's real hash, so the program accepts it only if it reaches that hash. */
const blockBars = async (files, path) => {
  const { attributes, hash, parent: before, parts } = JSON.parse(gunzipSync(readFileSync(path)))
  const { eip1559Params, gasLimit, parentBeaconBlockRoot, prevRandao, timestamp, transactions } = attributes
  const fields = [
    pad(timestamp, { size: 8 }),
    prevRandao,
    parentBeaconBlockRoot,
    pad(gasLimit, { size: 8 }),
    concat(["0x00", eip1559Params])
  ]
  const number = Number(before.number) + 1
  say(`executing OP Sepolia's block ${number}`)
  const parent = genesis()
  const header = childOf(parent, { gas: 0, stateRoot: zeroHash, transactionsRoot: hash })
  const executeWith = (gas) => {
    writeFileSync(
      files.at("witness"),
      frames([toHex(gas, { size: 8 }), encodeFields(before), ...fields, transactions, ...parts])
    )
    return execute(files.at("keys"), { parent, header, file: files.at("witness") })
  }
  const { said } = await executeWith(0)
  const gas = Number(/the block has (\d+) gas/.exec(said)?.[1] ?? assert.fail(said))
  const run = await executeWith(gas)
  assert.ok(run.cycles, run.said)
  return costBars(`op-sepolia-${number}`, { ...run, gas })
}

export const sepoliaBars = async (folder) => {
  const paths = globSync(join(folder, "**/sepolia-*.json.gz")).toSorted()
  if (paths.length === 0) return []
  const files = new Programs()
  process.on("exit", () => rmSync(files.folder, { recursive: true }))
  makeKeys(files.at("keys"), "op-block", "--quick", "--rules", rules)
  const bars = []
  for (const path of paths) bars.push(...await blockBars(files, path))
  return bars
}
