// @module-tag realtime
/** The guide for an existing chain. A second anvil is the chain, so there are no witnesses. Proofs are stand-ins. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { createTestClient, http, toHex } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { account } from "../../rollup/deploying.ts"
import { until } from "../../support/until.ts"

it.live("docs/rollup/validators.md leads to a checkpoint of a chain's finalized blocks", () =>
  Effect.gen(function*() {
    const [l1, chain] = yield* Effect.forEach([31_337, 7], (chainId) => Anvil.start({ port: 0, chainId }))
    const [[port], folder] = [yield* freePorts(1), yield* temporaryFolder]
    const guide = textOf("docs/rollup/validators.md").replaceAll("4600", port)
      .replaceAll("http://127.0.0.1:8545", l1.url).replaceAll("http://127.0.0.1:9545", chain.url)
    writeFileSync(join(folder, "rollup.json"), blocksIn(guide).find(({ language }) => language === "json").text)
    writeFileSync(join(folder, "l1.key"), toHex(account.getHdKey().privateKey), { mode: 0o600 })
    writeStandIn(join(folder, "keys"))
    const { commands: [create, deploy, ...servers], run, said, start } = yield* guideShell(guide, folder)
    yield* Effect.forEach([create, deploy], run)
    yield* Effect.forEach(servers, start)
    yield* Effect.promise(() => createTestClient({ mode: "anvil", transport: http(chain.url) }).mine({ blocks: 64 + 55, interval: 12 }))
    yield* until(
      "L1 has checkpoint 10, and the validator misses its witnesses",
      () => said().includes("the newest checkpoint on L1 is of block 10\n") && said().includes("WitnessMissing")
    )
    assert.notInclude(said(), "batch 15 has")
  }).pipe(Effect.scoped))
