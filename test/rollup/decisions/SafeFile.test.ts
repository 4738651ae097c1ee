import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { execFileSync } from "node:child_process"
import { readProposal } from "../../../src/cli/support/deciding.ts"
import { safeFileOf } from "../../../src/rollup/decisions/SafeFile.ts"

it("has the checksum that Safe's Transaction Builder computes", () => {
  const address = `0x${"11".repeat(20)}`
  const decision = { kind: "successor", contract: address, namings: 0, created: [{ contract: address, fromBlock: 5 }] }
  const { meta } = safeFileOf({ chainId: 1, registry: address, epoch: 0, validUntil: 9, decision }, address, 1_000)
  // The result of apps/tx-builder/src/lib/checksum.ts in safe-global/safe-react-apps, commit 81f2251a.
  expect(meta.checksum).toBe("0x2e83b3aefb037d03b6ea5c04c083cd7dc681dd64e3b45ae7fac4982065f40fa6")
})

it.effect("a proposal to validators may come through a pipe, which can be read only once", () =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const pipe = `${yield* fs.makeTempDirectoryScoped()}/pipe`
    execFileSync("mkfifo", [pipe])
    const address = `0x${"11".repeat(20)}`
    const decision = { kind: "switch-off", stateUpdate: address, system: 1 }
    const proposal = { chainId: 1, registry: address, epoch: 0, validUntil: 9, decision }
    yield* Effect.forkChild(fs.writeFileString(pipe, JSON.stringify(proposal)))
    expect(yield* readProposal(pipe)).toEqual(proposal)
  }).pipe(Effect.provide(NodeServices.layer)))
