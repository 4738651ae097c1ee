// @module-tag realtime
/** The program `evm` in SP1's VM, without a rollup around it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { amsterdamAccounts, amsterdamLimits } from "../evm/amsterdamLimits.ts"
import { sourceAt, startChain } from "../evm/chain.ts"
import { limitAccounts } from "../evm/limits.ts"
import { makeRandomBlocks } from "../evm/randomBlocks.ts"
import { genesisAccounts, makeAwkwardBlocks } from "../evm/transactions.ts"
import { executeBlocks } from "./execute.ts"
import { callPrecompiles } from "./quick.ts"
import { buildSp1, makeKeys } from "./tools.ts"

it.live.skipIf(!hasGo || !canBuildSp1())(
  "agrees with geth on each precompile, and an older proving-key folder gets missing parts",
  () =>
    Effect.gen(function*() {
      buildSp1()
      const geth = yield* startChain({ alloc: genesisAccounts(100) })
      yield* Effect.promise(() => callPrecompiles(geth).then(() => makeAwkwardBlocks(geth)))
      const { programs } = geth
      const keys = programs.at("keys")
      // Up to version 0.4.0, a proving-key folder allowed no surcharge, and did not name its dry run.
      makeKeys(keys, "evm", "--quick", "--no-schedule", "--genesis", programs.at("genesis.json"))
      const { dryRun, ...older } = JSON.parse(programs.read("keys/sp1.json"))
      assert.strictEqual(dryRun, "evm-dry-run")
      programs.write("keys/sp1.json", older)
      const source = yield* sourceAt(geth.url)
      yield* executeBlocks({ keys, kind: "evm", source }, 1, yield* source.finalHeight)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { timeout: 2 * 3_600_000 }
)

it.live.skipIf(!hasGo || !canBuildSp1())(
  "executes a batch of 30 random blocks of Amsterdam",
  () =>
    Effect.gen(function*() {
      buildSp1()
      const alloc = { ...genesisAccounts(100), ...limitAccounts, ...amsterdamAccounts }
      const geth = yield* startChain({ alloc, forks: { amsterdamTime: 0 }, gasLimit: 150_000_000 })
      const options = { bystanders: 100, hasDelegations: true, hasStateGas: true, limits: amsterdamLimits }
      yield* Effect.promise(() => makeRandomBlocks(geth, seededRandom("1", "vm"), 30, options))
      const keys = geth.programs.at("keys")
      makeKeys(keys, "evm", "--quick", "--genesis", geth.programs.at("genesis.json"))
      yield* executeBlocks({ keys, kind: "evm", source: yield* sourceAt(geth.url) }, 1, 30)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { timeout: 2 * 3_600_000 }
)
