// @module-tag realtime
/** A team follows the advice of `check deployment` and `propose upgrade` to its end. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { commandsIn, entries } from "../../rollup/deciding.ts"
import { settingOn } from "../../rollup/deploying.ts"

const shortenLead = async (its) => {
  const { approve, checking, config, deploying, ok, passDays, program, proposing, refused } = commandsIn(its)
  const market = {
    highestBaseFee: "100 gwei",
    ledRuns: true,
    leadTime: "30 minutes",
    signalIdle: "34 minutes",
    gas: { update: 400_000, block: 20_000 }
  }
  const sizes = { blockTime: "1 minute", checkpointInterval: 16, settling: { blocksPerUpdate: 16, maxBlocks: 16 } }
  const l1 = { ...its.configuration.l1, confirmations: 1 }
  const fields = { ...sizes, l1, governor: "none", validators: [entries[0]], proofSystems: program(1), market }
  its.configure(fields)
  await ok(deploying)
  const warning = /^✗ the lead time: .*two bonds.*\n +Write `market.leadTime` "(.+)" into rollup.json/m
  const [, leadTime] = warning.exec(await refused(checking()))
  expect(await ok(proposing("upgrade"))).toContain(`Write \`market.leadTime\` "${leadTime}"`)

  its.configure({ ...fields, proofSystems: program(2), market: { ...market, leadTime } })
  const proposed = await ok(proposing("upgrade"))
  expect(proposed).not.toContain("two bonds")
  expect(proposed).toMatch(
    /`lignum review .*proposal.json` with --keys for the new proving-key folder, and for each earlier one/
  )
  const keys = [1, 2].flatMap((n) => ["--keys", its.at(`keys-${n}`)])
  expect(await ok(["review", its.at("proposal.json"), ...config, ...keys])).not.toMatch(/--keys|WARNING: its code/)

  const deciding = ["decide", (await approve(0)).file, ...config]
  await ok(deciding)
  await passDays(7)
  await ok(deciding)
  expect(await ok(checking())).not.toContain("the lead time")
}

it.live("FM-7: on a public chain, the check names a lead time against held runs, and an upgrade cures it", () =>
  Effect.gen(function*() {
    const chainId = 11_155_111
    const { url } = yield* Anvil.start({ port: 0, chainId })
    const its = yield* settingOn({ chainId, url })
    yield* Effect.promise(() => shortenLead(its))
  }).pipe(Effect.provide(NodeServices.layer)))
