// @module-tag realtime
/** A devnet whose proofs are MOCKS. */
import { expect, it } from "vitest"
import { lignum } from "../cli/lignum.ts"

it("a cluster's further host gets the mock keys", { tags: ["postgres"] }, async () => {
  const { code, stderr, stdout } = await lignum([
    "devnet",
    "--mock-proofs",
    "--operators",
    "1",
    "--hosts",
    "2",
    "--until-updates",
    "4"
  ]).ended
  expect(code, stdout + stderr).toBe(0)
  expect(stdout + stderr).not.toMatch(/host-2 failed|cannot confine/)
})
