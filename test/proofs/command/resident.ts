/** A proof system whose command is `residentProver.mjs`. */
import { Context, Effect, Layer, Logger } from "effect"
import fs from "node:fs"
import os from "node:os"
import path from "node:path"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { until } from "../../support/until.ts"
import { alice, headers, quiet } from "../fixture.ts"

export const witness = (data = "good", number = 1) =>
  new BlockWitness({ parent: headers[number - 1]!, header: headers[number]!, data })

/** These tests stop their own clock, and the command runs in real time. */
export const inRealTime = (what: string, holds: () => boolean) =>
  Effect.promise((signal) => Effect.runPromise(until(what, holds, { every: "5 millis" }), { signal }))

export const start = Effect.fnUntraced(function*(fields: object = {}, workers = 1) {
  const keys = yield* Effect.acquireRelease(
    Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "lignum-test-resident-"))),
    (folder) => Effect.sync(() => fs.rmSync(folder, { recursive: true }))
  )
  const write = (name: string, text = "") => fs.writeFileSync(path.join(keys, name), text)
  const command = [process.execPath, path.join(import.meta.dirname, "residentProver.mjs")]
  const manifest = {
    system: "resident",
    command,
    protocol: 2,
    merges: true,
    verifier: "none",
    verifyingKeys: toHex32(7n),
    developmentOnly: true
  }
  write("manifest.json", JSON.stringify({ ...manifest, ...fields }))
  write("events")
  write("ready")
  const warnings: Array<string> = []
  const notes: Array<string> = []
  const logger = Logger.layer([
    Logger.make(({ logLevel, message }) => void (logLevel === "Warn" ? warnings : notes).push(String(message)))
  ])
  const system = Context.get(
    yield* Layer.build(
      Layer.provide(
        CommandProofs.layer({ keys, workers, allowRead: [import.meta.dirname], allowWrite: [keys] }),
        logger
      )
    ),
    ProofSystem
  )
  const events = (kind: string) =>
    fs.readFileSync(path.join(keys, "events"), "utf8").split("\n").slice(0, -1).map((line) => JSON.parse(line)).filter((
      { request }
    ) => request === kind)
  return {
    ...system,
    keys,
    warnings,
    notes,
    write,
    remove: (name: string) => fs.rmSync(path.join(keys, name)),
    events,
    starts: (of: string) => events("start").filter(({ role }) => role === of),
    seen: (kind: string, count = 1) => inRealTime(`the command has logged ${kind}`, () => events(kind).length >= count),
    prove: (data?: string, number?: number) => system.proveBlock(witness(data, number), alice, quiet)
  }
})
