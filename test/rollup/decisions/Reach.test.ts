// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, writeFileSync } from "node:fs"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { reachCheck } from "../../../src/prover/checks/ReachCheck.ts"
import { live } from "../deploying.ts"

const manifest = { system: "shell", command: ["true"], verifier: "verifier.hex", verifyingKeys: toHex32(7n) }

live(
  "ST-2: deploy and doctor refuse checkpoints that no update reaches",
  ({ at, configure, refusal, sent }) =>
    Effect.gen(function*() {
      mkdirSync(at("keys"))
      writeFileSync(at("keys/verifier.hex"), "00")
      writeFileSync(
        at("keys/manifest.json"),
        JSON.stringify({ ...manifest, developmentOnly: true, maxBlocks: 3, maxHeaders: 4 })
      )
      configure({ proofSystems: [{ keys: "keys" }], checkpointInterval: 8 })
      assert.match(yield* refusal, /checkpointInterval.*8 blocks away.*3 blocks and 4 headers/)
      assert.strictEqual(yield* sent, 0)

      const doctor = (checkpointInterval) =>
        reachCheck({ proving: { keys: [at("keys")] }, rollup: { checkpointInterval }, settling: { maxBlocks: 16 } })
          .look
      assert.strictEqual((yield* doctor(8))?._tag, "CheckpointTooFar")
      assert.isUndefined(yield* doctor(7))
    })
)
