/** A team's folder with proving keys, and the server that gives them out. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Logger, Schema } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { toHex } from "viem"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { publishKeys } from "../../../src/cli/support/publishKeys.ts"
import { writeMockKeys } from "../../../src/devnet/MockKeys.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { streamLimits } from "../../../src/platform/net/JsonAnswers.ts"
import { keyRoutes } from "../../../src/rollup/link/KeyRoutes.ts"
import { readCurrentDigest } from "../../../src/rollup/link/PublishedKeys.ts"
import { join as sample } from "../../cli/launch/newProver.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"

/** Writes the folder of a command with MOCK proofs. It is not lignum's own mock, so only a link can bring it. */
export const writeCommandKeys = Effect.fnUntraced(function*(folder: string, version = 1, fields = {}) {
  yield* writeMockKeys(folder)
  const edit = (name: string, change): void => {
    writeFileSync(join(folder, name), change(readFileSync(join(folder, name), "utf8")))
  }
  const own = { system: "team", verifyingKeys: toHex(version, { size: 32 }), ...fields }
  edit("manifest.json", (text) => JSON.stringify({ ...JSON.parse(text), ...own }))
  edit("StandInVerifier.sol", (text) => text.replace("uint256(1)", `uint256(${version})`))
}, Effect.provide(NodeServices.layer))

export const teamWithKeys = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const at = (name: string): string => join(folder, name)
  const write = (name: string, content, mode = 0o644): void => {
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), content, { mode })
  }
  const list = (keys: ReadonlyArray<string>, file = "join.json"): void => {
    write(file, JSON.stringify(Schema.encodeSync(JoinFile)(new JoinFile({ ...sample, proving: { keys } }))))
  }
  yield* writeCommandKeys(at("keys"))
  list(["keys"])
  const url = yield* listenHttp(keyRoutes(at("join.json")), { host: "127.0.0.1", port: 0 }, streamLimits)
  const get = (path: string, headers = {}) =>
    Effect.promise(async () => {
      const response = await fetch(`${url}/keys/${path}`, { headers })
      return { status: response.status, text: await response.text() }
    })
  const publish = Effect.gen(function*() {
    const warnings: Array<string> = []
    const notes: Array<string> = []
    const logger = Logger.layer([
      Logger.make(({ logLevel, message }) => (logLevel === "Warn" ? warnings : notes).push(String(message)))
    ])
    yield* Effect.provide(publishKeys(at("join.json")), [logger, NodeServices.layer])
    const digest = readCurrentDigest(at("join.json"))
    const { folders = [] } = digest === undefined ? {} : JSON.parse((yield* get(digest)).text)
    const files = Object.fromEntries((folders[0]?.files ?? []).map((file) => [file.name, file]))
    return { digest, files, folders, notes, warning: warnings.join("\n") }
  })
  return { at, get, list, publish, url, write }
})
