// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readFileSync, statSync, writeFileSync } from "node:fs"
import { generatePrivateKey } from "viem/accounts"
import { openTeamFolder } from "../../../src/cli/up/folder.ts"
import { readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { whole } from "../../chains/link/whole.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"

const rollupWith = (url: string, peer: string) => ({
  l1: { url, chainId: 560_048, keyFile: "l1.key" },
  source: { kind: "evm" },
  proofSystems: [{ keys: "keys" }],
  bootstrap: [peer],
  developmentKeys: true
})

/** As version 0.11.0 wrote it, with a team's comment and field. */
const copied = `{
  "join": "join.json",
  "data": "prover",
  "l1": { "url": "https://old.example", "keyFile": "prover.key" },
  // We have four cards.
  "proving": { "workers": 4, "keys": ["keys"], "developmentKeys": true },
  "gossip": { "listen": ["/ip4/0.0.0.0/tcp/9000"] },
  "api": { "port": 0 }
}`

const oldFolder = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const at = (name: string): string => `${folder}/${name}`
  const write = (name, content) =>
    writeFileSync(at(name), typeof content === "string" ? content : JSON.stringify(content), { mode: 0o600 })
  write("l1.key", generatePrivateKey())
  write("join.json", { ...whole, proving: { keys: ["keys"] } })
  write("up.json", { prover: "0.38 ETH" })
  write("prover.json", copied)
  const open = Effect.gen(function*() {
    const lines = []
    const logger = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
    yield* Effect.provide(openTeamFolder(at("rollup.json"), new Map()), logger)
    return { log: lines.join("\n"), node: yield* readNodeConfig(at("prover.json")) }
  }).pipe(Effect.provide(NodeServices.layer))
  return { at, open, write }
})

it.live("a folder of 0.11.0 loses its copied values once, and then follows rollup.json", () =>
  Effect.gen(function*() {
    const { at, open, write } = yield* oldFolder
    write("rollup.json", rollupWith("https://old.example", "team.example:9000"))
    yield* open
    const text = readFileSync(at("prover.json"), "utf8")
    expect(text).toContain("// We have four cards.")
    expect(text).not.toMatch(/old\.example|"gossip"|"keys"|"api"/)
    expect(statSync(at("prover.json")).mode & 0o777).toBe(0o600)

    write("rollup.json", rollupWith("https://new.example", "127.0.0.1:7720"))
    const { log, node } = yield* open
    expect([log, node.l1.url, node.gossip.listen]).toEqual(["", ["https://new.example"], ["/ip4/127.0.0.1/tcp/7720"]])
    expect(node.proving).toMatchObject({ workers: 4, keys: [at("keys")], developmentKeys: true })

    write("prover.json", copied.replace("old.example", "new.example"))
    yield* open
    expect(readFileSync(at("prover.json"), "utf8"), "what the team writes later stays").toContain("new.example")
  }))

it.live("a value that differs stays, and a warning names its file and its field", () =>
  Effect.gen(function*() {
    const { open, write } = yield* oldFolder
    write("rollup.json", rollupWith("https://new.example", "team.example:9000"))
    const { log, node } = yield* open
    expect(node.l1.url).toBe("https://old.example")
    expect(log.match(/prover\.json has its own `[\w.]+`/g)).toEqual(["prover.json has its own `l1.url`"])
  }))
