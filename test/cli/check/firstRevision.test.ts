/** The contracts as revision a59f82e compiled them. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { brotliDecompressSync } from "node:zlib"
import { writeDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import { deploy as deployContracts } from "../../../src/rollup/deploy/Deploy.ts"
import { account, live } from "../../rollup/deploying.ts"
import { lignumHere } from "../lignum.ts"

const stored = new URL("../../vectors/contracts-a59f82e.json.br", import.meta.url)

live("check deployment accepts the first revision's contracts, and names what they lack", ({ at, deploy, url }) =>
  Effect.gen(function*() {
    const contracts = JSON.parse(brotliDecompressSync(readFileSync(stored)).toString())
    const rollup = yield* readRollup(at("rollup.json"))
    const deployment = yield* deployContracts({ ...rollup.contracts, contracts, url, chainId: 31_337, account })
    yield* writeDeployment(at("addresses.json"), deployment)
    assert.strictEqual((yield* deploy)?.stateUpdate, deployment.stateUpdate)

    const command = ["check", "deployment", at("join.json"), "--l1", url, "--config", at("rollup.json")]
    const { code, stdout } = yield* Effect.promise(() => lignumHere(command))
    assert.strictEqual(code, 0, stdout)
    assert.match(stdout, /✓ their code: .*first revision.*\(ST-9\).*\(RW-3\)/)
    assert.include(stdout, "✓ their creation")
  }))
