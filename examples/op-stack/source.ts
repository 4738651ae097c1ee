/**
 * An OP Stack chain as a `command` source: `node source.ts EXECUTION_URL OP_NODE_URL`.
 */
import { Schema } from "effect"
import { createInterface } from "node:readline"
import { type Call, OpChain, Pruned } from "./opChain.ts"

const Request = Schema.fromJsonString(Schema.Union([
  Schema.Struct({ request: Schema.Literals(["final", "witness"]) }),
  Schema.Struct({ request: Schema.Literal("block"), height: Schema.Int })
]))

const Reply = Schema.Union([
  Schema.Struct({ error: Schema.Struct({ message: Schema.String }) }),
  Schema.Struct({ result: Schema.Unknown })
])

/** A validator shows errors to strangers, so none of them has the URL. It also sets the time limits. */
const connect = (name: string, url: string): Call => async (result, method, ...params) => {
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })
  const reply = await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body })
    .then(async (response) => Schema.decodeUnknownSync(Reply)(await response.json()))
    .catch(() => Promise.reject(new Error(`${name} does not answer ${method}. Check that it runs at its URL`)))
  if ("result" in reply) return Schema.decodeUnknownSync(result)(reply.result)
  throw new Error(`${name} refuses ${method}: ${reply.error.message}`, { cause: reply.error.message })
}

const answer = async (chain: OpChain, line: string): Promise<Schema.JsonObject> => {
  const asked = Schema.decodeSync(Request)(line)
  switch (asked.request) {
    case "final":
      return { height: await chain.finalHeight() }
    case "block":
      return chain.block(asked.height)
    case "witness":
      // A STAND-IN, as the proofs are. A real chain runs the host of its range program here.
      return { file: false }
  }
}

const urls = process.argv.slice(2)
if (urls.length !== 2 || !urls.every((url) => /^https?:\/\//.test(url))) {
  console.error("usage: node source.ts EXECUTION_URL OP_NODE_URL, each like http://127.0.0.1:9545")
  process.exit(2)
}
const chain = new OpChain(connect("the execution node", urls[0]!), connect("op-node", urls[1]!))
const refusal = (error: Error): Schema.JsonObject => ({ error: error.message, pruned: error instanceof Pruned })
for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await answer(chain, line).catch(refusal)))
}
