/**
 * Stands between a validator and its L2 node, and repairs the blocks that lignum cannot decode. All other requests pass
 * through. See "A block that cannot be read" in docs/rollup/recovery.md.
 *
 *     node proxy.mjs L2_URL PORT
 */
import { createServer, request as http } from "node:http"
import { request as https } from "node:https"
import { buffer, json } from "node:stream/consumers"
import { pipeline } from "node:stream/promises"

/**
 * Edit this. Each function gets the result of one JSON-RPC method, and returns the result for the validator.
 * This one writes decimal numbers as hexadecimal ones.
 */
const repairs = {
  eth_getBlockByNumber: (block) => {
    for (const field of ["number", "gasUsed", "gasLimit", "timestamp"]) {
      if (/^\d+$/.test(block[field])) block[field] = `0x${BigInt(block[field]).toString(16)}`
    }
    return block
  }
}

const [node, port] = process.argv.slice(2)
if (!/^https?:\/\//.test(node) || !/^\d+$/.test(port)) {
  console.error("Name the L2 node and a free port, as in: node proxy.mjs http://127.0.0.1:9545 9546")
  process.exit(2)
}

const headers = { "content-type": "application/json" }

const ask = (body) =>
  new Promise((resolve, reject) => {
    const send = node.startsWith("https:") ? https : http
    send(node, { method: "POST", headers }, resolve).on("error", reject).end(body)
  })

const forward = async (request, response) => {
  const body = await buffer(request)
  const repair = repairs[JSON.parse(body).method]
  const answer = await ask(body)
  response.writeHead(answer.statusCode, headers)
  if (repair === undefined || answer.statusCode !== 200) return pipeline(answer, response)
  const message = await json(answer)
  response.end(JSON.stringify(message.result ? { ...message, result: repair(message.result) } : message))
}

createServer((request, response) =>
  forward(request, response).catch((error) => {
    console.error(`a request has failed: ${error.message}`)
    if (response.headersSent) response.destroy()
    else response.writeHead(502).end()
  })
).listen(Number(port), "127.0.0.1", () => console.error(`listening at http://127.0.0.1:${port}`))
