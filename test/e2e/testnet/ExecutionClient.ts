/**
 * A geth that follows a consensus layer, as a provider runs it: with its default limits, fee cap, pool and log index.
 */
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { createHmac, randomBytes } from "node:crypto"
import { createWriteStream, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createClient, http } from "viem"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { succeeds, until } from "../../support/until.ts"

export type Call = (method: string, ...params: ReadonlyArray<unknown>) => Promise<any>

export interface ExecutionClient {
  readonly url: string
  readonly rpc: Call
  /** The Engine API. */
  readonly engine: Call
}

export const callerOf = (url: string, headers = (): Record<string, string> => ({})): Call => (method, ...params) => {
  const transport = http(url, { timeout: 60_000, retryCount: 0, fetchOptions: { headers: headers() } })
  return createClient({ transport }).request({ method, params })
}

/** geth takes a token for a minute of the real clock. */
const authorization = (secret: Buffer): Record<string, string> => {
  const encode = (json: object): string => Buffer.from(JSON.stringify(json)).toString("base64url")
  const claims = `${encode({ typ: "JWT", alg: "HS256" })}.${encode({ iat: Math.round(Date.now() / 1_000) })}`
  return { authorization: `Bearer ${claims}.${createHmac("sha256", secret).update(claims).digest("base64url")}` }
}

/** Runs geth in a new folder until the scope closes. It has no port for peers, and looks for none. */
export const startExecutionClient = Effect.fnUntraced(function*(geth: string, folder: string, genesis) {
  const at = (name: string): string => join(folder, name)
  const secret = randomBytes(32)
  mkdirSync(folder, { recursive: true })
  writeFileSync(at("jwt"), secret.toString("hex"))
  writeFileSync(at("genesis.json"), JSON.stringify(genesis))
  // No flag closes that port.
  writeFileSync(at("config.toml"), "[Node.P2P]\nListenAddr = \"\"\n")
  execFileSync(geth, ["init", `--datadir=${folder}`, at("genesis.json")], { stdio: "pipe" })

  const [port, enginePort] = yield* freePorts(2)
  const files = [`--config=${at("config.toml")}`, `--datadir=${folder}`, "--cache=128"]
  const network = [
    `--networkid=${genesis.config.chainId}`,
    "--syncmode=full",
    "--nodiscover",
    "--maxpeers=0",
    "--nat=none"
  ]
  const forUsers = [
    "--ipcdisable",
    "--http",
    "--http.addr=127.0.0.1",
    `--http.port=${port}`,
    "--http.api=eth,net,web3,txpool"
  ]
  const forConsensus = ["--authrpc.addr=127.0.0.1", `--authrpc.port=${enginePort}`, `--authrpc.jwtsecret=${at("jwt")}`]
  const child = yield* runWatched([geth, ...files, ...network, ...forUsers, ...forConsensus])
  child.stderr.pipe(createWriteStream(`${folder}.log`))

  const url = `http://127.0.0.1:${port}`
  const engine = callerOf(`http://127.0.0.1:${enginePort}`, () => authorization(secret))
  yield* until(`the geth of ${folder} answers`, () => engine("eth_chainId"), succeeds)
  return { url, rpc: callerOf(url), engine } satisfies ExecutionClient
})
