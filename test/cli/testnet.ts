/** A team with a quiet L2, whose L1 is anvil. STAND-IN: anvil's fork and its suggested tip are replaced. */
import { Effect } from "effect"
import { once } from "node:events"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { text } from "node:stream/consumers"
import { toHex } from "viem"
import { NodeServices } from "@effect/platform-node"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { writeMockKeys } from "../../src/devnet/MockKeys.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { lignumHere } from "./lignum.ts"

export const sepolia = 11_155_111

export const run = (words) => Effect.promise(() => lignumHere(words.split(" ")))

/** anvil's first block has a base fee of 1 gwei. */
export const startL1 = Effect.fnUntraced(function*({ chainId, fork, tip = 10n ** 8n }) {
  const { url } = yield* Anvil.start({ port: 0, chainId })
  const server = createServer(async (request, response) => {
    const body = await text(request)
    const answer = await (await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body }))
      .json()
    const { method } = JSON.parse(body)
    if (method === "eth_maxPriorityFeePerGas") answer.result = toHex(tip)
    if (method === "eth_getBlockByNumber" && fork === "Amsterdam")
      answer.result.blockAccessListHash = answer.result.hash
    response.setHeader("content-type", "application/json").end(JSON.stringify(answer))
  })
  yield* Effect.acquireRelease(
    Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening")),
    () => Effect.sync(() => server.close().closeAllConnections())
  )
  return `http://127.0.0.1:${server.address().port}`
})

/** Its L2 has one million gas every two seconds. */
export const quietTeam = Effect.fnUntraced(function*(l1: string) {
  const folder = yield* temporaryFolder
  const config = `${folder}/rollup.json`
  yield* Effect.provide(writeMockKeys(`${folder}/keys`), NodeServices.layer)
  writeFileSync(`${folder}/chain.json`, JSON.stringify({ final: 3_000, gas: 1_000_000, seconds: 2 }))
  writeFileSync(
    `${folder}/a.json`,
    (yield* run(`validator create --key-file ${folder}/a.key --url http://127.0.0.1:4600`)).stdout
  )
  const source =
    `command:${process.execPath}\t${import.meta.dirname}/../rollup/validator/chain.mjs\t${folder}/chain.json`
  const command =
    `configure ${folder}/a.json --config ${config} --l1-key-file ${folder}/l1.key --keys ${folder}/keys ` +
    `--l1 ${l1} --price 0.001gwei`
  const configure = Effect.fnUntraced(function*(flags: string = "") {
    rmSync(config, { force: true })
    const printed = yield* run(`${command} --source ${source} ${flags}`.trim())
    return { ...printed, json: printed.code === 0 ? JSON.parse(readFileSync(config, "utf8")) : undefined }
  })
  return { command, config, configure, source }
})

export const governor = `0x${"5a".repeat(20)}`
