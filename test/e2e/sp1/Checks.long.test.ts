// @module-tag realtime
/** `lignum check prover` with each engine of docs/prover/your-prover.md. GPUs and the service are STAND-INS. */
import { beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import fs from "node:fs"
import { lignum } from "../../../bench/chain/Programs.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { allowStage, buildEngines, openStage, setVariables, standIn, startService } from "./engines.ts"
import { counterChain } from "./headers.ts"

const check = ({ at, keys }, ...flags) => {
  fs.writeFileSync(at("witnesses.json"), JSON.stringify(counterChain([1, 2, 3].map((byte) => Uint8Array.of(byte)))))
  const [program, ...words] = lignum("check prover --allow-variable STAND_IN")
  const { allowPorts, allowWrite } = allowStage(keys)
  words.push(...allowWrite.flatMap((path) => ["--allow-write", path]))
  words.push(...allowPorts.flatMap((port) => ["--allow-port", String(port)]))
  const { status, stderr, stdout } = spawnSync(
    program,
    [...words, keys, "--witnesses", at("witnesses.json"), ...flags],
    { encoding: "utf8" }
  )
  return { status, said: stdout + stderr }
}

describe.skipIf(!canBuildSp1())("check prover", () => {
  beforeAll(buildEngines, 2 * 3_600_000)

  it.live("passes with GPUs", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* setVariables({ SP1_GPU: "9005,9006", SP1_GPU_SERVER: standIn, SP1_GPU_MEMORY: "1000" })
      expect(check(stage)).toMatchObject({ status: 0 })
      // The check may time the merge and the final proof twice, and the cancelled proof may have begun.
      expect(stage.events("begin").map(({ mode }) => mode).join(" ")).toMatch(/^(COMPRESSED ){3,5}GROTH16( GROTH16)?$/)
    }))

  it.live("passes with a manifest that was edited, and saved as UTF-16", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      const manifest = stage.at("keys/manifest.json")
      const edited = fs.readFileSync(manifest, "utf8").replace(/\s*}\s*$/, ",\u00A0// für alle\r}")
      fs.writeFileSync(manifest, `\uFEFF${edited}`, "utf16le")
      expect(check(stage)).toMatchObject({ status: 0 })
    }))

  it.live("buys four proofs from a service, and none without a budget", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      expect(check(stage)).toEqual({ status: 2, said: expect.stringMatching(/has no budget.*--budget/) })
      expect(check(stage, "--budget", "1 gwei")).toEqual({
        status: 2,
        said: expect.stringMatching(/(1 gwei|0\.000000001 ETH) is left of --budget/)
      })
      expect(stage.events("request")).toEqual([])
      expect(check(stage, "--budget", "0.01 ETH")).toMatchObject({ status: 0 })
      expect(stage.events("purchase").length).toBe(4)
    }))
})
