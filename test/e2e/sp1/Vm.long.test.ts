// @module-tag realtime
/** The program `evm` in SP1's VM, without a rollup around it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { sourceAt, startChain } from "../evm/chain.ts"
import { genesisAccounts, makeAwkwardBlocks } from "../evm/transactions.ts"
import { executeBlocks } from "./execute.ts"
import { callPrecompiles } from "./quick.ts"
import { buildSp1, makeKeys } from "./tools.ts"

it.live.skipIf(!hasGo || !canBuildSp1())("agrees with geth on each precompile, and an older key folder gets missing parts", () =>
  Effect.gen(function*() {
    buildSp1()
    const geth = yield* startChain({ alloc: genesisAccounts(100) })
    yield* Effect.promise(() => callPrecompiles(geth).then(() => makeAwkwardBlocks(geth)))
    const { programs } = geth
    const keys = programs.at("keys")
    // Up to version 0.4.0, a key folder allowed no surcharge, and did not name its dry run.
    makeKeys(keys, "evm", "--quick", "--no-schedule", "--genesis", programs.at("genesis.json"))
    const { dryRun, ...older } = JSON.parse(programs.read("keys/sp1.json"))
    assert.strictEqual(dryRun, "evm-dry-run")
    programs.write("keys/sp1.json", older)
    const source = yield* sourceAt(geth.url)
    yield* executeBlocks({ keys, kind: "evm", source }, 1, yield* source.finalHeight)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), { timeout: 2 * 3_600_000 })
