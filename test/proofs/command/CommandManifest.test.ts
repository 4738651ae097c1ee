/** Manifests as people type and save them. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { tmpdir } from "node:os"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { readKeyFolder } from "../../../src/proofs/KeyFolder.ts"

const named = { system: "mine", verifyingKeys: `0x${"1".repeat(64)}`, developmentOnly: true }
const textWith = (changes) =>
  JSON.stringify({ ...named, command: ["prover"], verifier: "Mine.sol", ...changes }, null, 2)

const read = Effect.fnUntraced(function*(text) {
  const folder = yield* scratchFolder(tmpdir())
  writeFileSync(join(folder, "manifest.json"), text)
  return yield* readKeyFolder(folder)
}, Effect.scoped)

it.live("reads a manifest that was saved on Windows", () =>
  Effect.map(read(`\ufeff${textWith({}).replaceAll("\n", "\r\n")}`), (folder) => assert.deepStrictEqual(folder, named)))

for (
  const [text, fault] of [
    [textWith({ maxProofByte: 5 }), "maxProofByte: there is no such field; did you mean `maxProofBytes`?"],
    [textWith({ maxProofBytes: 2e7 }), "maxProofBytes: Expected a value between 1 and 10485760"],
    [textWith({ maxProofBytes: 0, memory: { prove: "4 GiB" } }), "memory.prove: Expected a whole number of MiB"],
    [textWith({ system: undefined }), "system: this field is missing"],
    [textWith({ merges: true }), `Expected "protocol": 2, which \`merges\` and \`recycleAfter\` need`],
    [textWith({ timeouts: { start: "0 seconds" } }), "timeouts.start: Expected a duration above 0"],
    [
      textWith({ durations: { proof: "30 minutes" } }),
      "durations.proof: there is no such field; did you mean `prove`?"
    ],
    [textWith({}).replace("\n}", ",,\n}"), "a field's name in double quotes must come here (line 8 column 26)"]
  ]
) {
  it.live(`says "${fault}", and what to do`, () =>
    Effect.map(Effect.flip(read(text)), ({ message }) => {
      assert.include(message, fault)
      assert.include(message, "Correct it as docs/rollup/proof-systems.md says")
    }))
}
