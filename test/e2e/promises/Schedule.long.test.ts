// @module-tag realtime
/** A stored rollup adopts a schedule while its validator and a mirror still run 0.5.0. Proofs are STAND-INS. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Logger, Scope } from "effect"
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { postRollup, startValidator } from "../../../src/rollup/index.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { until } from "../../support/until.ts"
import { addSchedule } from "../evm/signedBatches.ts"
import { checkoutOf, hasRevision } from "./checkout.ts"
import { runReleased, startReleasedNode } from "./released.ts"
import { restoreRollup } from "./storedRollup.ts"

const revision = "d637153c"
const within = "3 minutes"
const host = "127.0.0.1"

it.live.skipIf(!hasRevision(revision))("no batch is signed without its surcharge, and an upgrade is all that old programs need", () =>
  Effect.gen(function*() {
    const stage = yield* restoreRollup(3, "validator")
    const { at, chain, l1, ledger, port, setHeight, source } = stage
    const lignum = (...words) => Effect.promise(() => lignumHere(words))
    const change = (...words) => lignum("terms", "change", ...words, "--config", at("rollup.json"), "--json")
    const textAt = (url) => Effect.tryPromise(async () => (await fetch(url)).text())
    const shows = (url, words) => until(words, textAt(url), { holds: (text) => text.includes(words), within })
    setHeight(112)
    yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
    const checkout = yield* checkoutOf(revision)
    const [mirrorPort] = yield* freePorts(1)
    const mirror = `http://${host}:${mirrorPort}`
    cpSync(at("join.json"), at("mirror/join.json"))
    const own = { join: at("join.json"), data: at("data"), keyFile: at("validator.key"), port }
    const copying = { join: at("mirror/join.json"), data: at("mirror/data"), port: mirrorPort }
    const startOld = Effect.fnUntraced(function*(options) {
      const flags = Object.entries({ ...options, source, l1 }).flatMap(([name, value]) => [`--${name.replace("keyFile", "key-file")}`, String(value)])
      const scope = yield* Scope.fork(yield* Effect.scope)
      yield* Scope.provide(runReleased(checkout, stage.folder, ["validator", "run", ...flags]), scope)
      return Effect.andThen(Scope.close(scope, Exit.void), startValidator({ ...options, source, l1, listen: { host, port: options.port } }))
    })
    const [upgradeValidator, upgradeMirror] = [yield* startOld(own), yield* startOld(copying)]
    const post = yield* postRollup(at("rollup.json"), { host, port: 0 })
    const settled = (last) => until(`batch ${last} on L1`, Effect.map(post.view.present, ({ tip }) => tip.number >= last), { within })
    yield* startReleasedNode(stage, checkout)
    yield* settled(6)

    expect((yield* change("--schedule", "keys", "--from-batch", "7")).stderr).toContain("has no schedule.json")
    expect(existsSync(at("terms.json"))).toBe(false)
    addSchedule(at("keys"), { surcharges: { KZG: 40 } })
    expect(yield* change("--schedule", "keys", "--from-batch", "7")).toMatchObject({ code: 0, stderr: expect.stringContaining("0.5.0") })
    // The poster reads terms.json every few seconds. Until then, it would have batch 7 signed under the old terms.
    yield* shows(`${post.url}/status`, "TermsDiffer")
    const check = lignum("check", "source", "--join", at("join.json"), "--source", source)
    expect((yield* check).stdout).toMatch(/✗ surcharges[^]*lacks "usage": true/)
    setHeight(124, { KZG: "5" })
    expect((yield* check).stdout).toMatch(/✓ surcharges.*200 gas/)
    yield* shows(`${ledger}/status`, "TermsUnusable")
    yield* shows(`${post.url}/status`, "QuorumMissing")
    expect((yield* post.view.present).beyond).toEqual([])

    yield* upgradeValidator
    yield* settled(10)
    const header = { proverGasUsed: "600" }
    expect(JSON.parse(yield* textAt(`${ledger}/witness?block=7`))).toMatchObject({ header })
    expect(JSON.parse(yield* textAt(`${post.url}/l2-gas-cost`))).toMatchObject({ surcharges: expect.stringMatching(/^[1-9]/) })
    yield* shows(`${mirror}/status`, "SourceForked")
    yield* upgradeMirror
    yield* shows(`${mirror}/batches?from=7`, `"proverGasUsed":"600"`)

    // Batches with a surcharge are still to come.
    expect(yield* change("--schedule", "none", "--from-batch", "100")).toMatchObject({ code: 0 })
    rmSync(at("keys/schedule.json"))
    const manifest = JSON.parse(readFileSync(at("keys/manifest.json"), "utf8"))
    writeFileSync(at("keys/manifest.json"), JSON.stringify({ ...manifest, verifyingKeys: `0x${"02".repeat(32)}` }))
    expect((yield* lignum("propose", "upgrade", "--config", at("rollup.json"))).stderr).toContain("let its batches settle")
  }).pipe(Effect.provide([NodeServices.layer, Logger.layer([])])))
