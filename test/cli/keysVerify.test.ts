import { assert, it } from "@effect/vitest"
import { join } from "node:path"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { lignumHere } from "./lignum.ts"

it("keys verify does not call a sound folder of another proof system damaged", async () => {
  const { code, stderr } = await lignumHere([
    "keys",
    "verify",
    "--directory",
    join(packageRoot, "examples/cometbft/keys")
  ])
  assert.strictEqual(code, 2)
  assert.match(stderr, /reads only circom keys.*lignum check prover/)
})
