import { expect, it } from "@effect/vitest"
import { safeFileOf } from "../../../src/rollup/decisions/SafeFile.ts"

it("has the checksum that Safe's Transaction Builder computes", () => {
  const address = `0x${"11".repeat(20)}`
  const decision = { kind: "successor", contract: address, namings: 0, created: [{ contract: address, fromBlock: 5 }] }
  const { meta } = safeFileOf({ chainId: 1, registry: address, epoch: 0, validUntil: 9, decision }, address, 1_000)
  // The result of apps/tx-builder/src/lib/checksum.ts in safe-global/safe-react-apps, commit 81f2251a.
  expect(meta.checksum).toBe("0x2e83b3aefb037d03b6ea5c04c083cd7dc681dd64e3b45ae7fac4982065f40fa6")
})
