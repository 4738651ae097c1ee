import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { buildContracts, committedBuild } from "../../../../src/chains/l1/contracts/ContractBuild.ts"

const cure = "a contract has changed: run `npx vitest run test/chains/l1/contracts/ContractBuild.slow.test.ts -u`"

it.live("a fresh clone needs no compiler", () =>
  Effect.gen(function*() {
    const { hash } = yield* buildContracts({ onCompile: Effect.die(new Error(cure)) })
    assert.strictEqual(JSON.parse(readFileSync(committedBuild, "utf8")).hash, hash, cure)
  }))
