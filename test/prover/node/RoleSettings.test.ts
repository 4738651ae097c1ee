/** Other tests hand options straight to a role. This one shows that the operator's settings become those options. */
import { NodeServices } from "@effect/platform-node"
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect } from "effect"
import { decodeNodeConfig, SettlingConfig, WorkConfig } from "../../../src/prover/node/NodeConfig.ts"
import { costsOf } from "../../../src/prover/node/NodeService.ts"
import { roleSettings } from "../../../src/prover/node/RoleSettings.ts"
import { AuditorOptions } from "../../../src/prover/roles/auditor/RewardClaims.ts"
import { PlannerOptions } from "../../../src/prover/roles/planner/PlannerOptions.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import { least } from "./configurations.ts"

const optionsOf = Effect.fnUntraced(function*(section, change) {
  const config = yield* decodeNodeConfig({ ...least, [section]: { ...least[section], ...change } }, "node.json")
  const options = roleSettings(config, costsOf(config), Effect.succeedNone)
  const [planner, settler, auditor] = [PlannerOptions, SettlerOptions, AuditorOptions].map((key) =>
    Context.get(options, key)
  )
  return { planner, settler, auditor }
}, Effect.provide(NodeServices.layer))

const peers = [{ prover: `0x${"11".repeat(20)}`, capacity: 3 }]
const gwei = 10n ** 9n

/** For each field: a value other than the default, what the roles read, and what they must then find. */
const rows = {
  work: {
    reservationPrice: ["77", ({ planner }) => Effect.runSync(planner.reservationPrice), 77n],
    unblockAtLoss: [false, ({ planner }) => planner.unblockAtLoss, false],
    lossAllowance: ["7 gwei", ({ planner }) => planner.lossAllowance(1n), 7n * gwei],
    strategy: ["greedy", ({ planner }) => planner.strategy, "greedy"],
    standBack: [false, ({ planner }) => planner.sharing.standsBack, false],
    grace: ["7 seconds", ({ planner }) => planner.hints.grace, 7_000],
    peers: [peers, ({ planner }) => planner.peers, peers]
  },
  settling: {
    when: ["turns", ({ settler }) => settler.when, "turns"],
    blocksPerUpdate: [7, ({ planner, settler }) => [settler.blocksPerUpdate, planner.blocksPerUpdate], [7, 7]],
    maxBlocks: [7, ({ planner, settler }) => [settler.maxBlocks, planner.maxBlocks], [7, 7]],
    patience: ["7 seconds", ({ planner, settler }) => [Duration.toMillis(settler.patience), planner.patience], [
      7_000,
      7_000
    ]],
    profitableOnly: [false, ({ settler }) => settler.profitableOnly, false],
    maxLoss: ["7 gwei", ({ settler }) => settler.maxLoss, 7n * gwei],
    maxFeePerGas: ["77 gwei", ({ settler }) => settler.maxFeePerGas, 77n * gwei],
    maxPriorityFeePerGas: ["7 gwei", ({ settler }) => settler.maxPriorityFeePerGas, 7n * gwei],
    minPriorityFeePerGas: ["7 wei", ({ settler }) => settler.minPriorityFeePerGas, 7n],
    dailyBudget: ["7 gwei", ({ settler }) => settler.dailyBudget, 7n * gwei],
    grossDailyBudget: ["7 ETH", ({ settler }) => settler.grossDailyBudget, 7n * gwei * gwei],
    replaceAfter: ["7 seconds", ({ settler }) => Duration.toMillis(settler.replaceAfter), 7_000],
    headStart: ["7 seconds", ({ settler }) => [Duration.toMillis(settler.headStart ?? 0), settler.scalesHeadStart], [
      7_000,
      false
    ]],
    claimAtLeast: ["7 gwei", ({ auditor }) => auditor.claimAtLeast, 7n * gwei],
    redundancy: [false, ({ settler }) => settler.redundancy, false],
    revertUnproven: [false, ({ settler }) => settler.revertUnproven, false]
  }
}

describe.each([["work", WorkConfig], ["settling", SettlingConfig]])("the section %s", (section, { fields }) => {
  it.effect.each(Object.keys(fields))("passes %s to the roles", (field) =>
    Effect.gen(function*() {
      assert.property(rows[section], field, "a new field needs a row in this test")
      const [value, read, expected] = rows[section][field]
      assert.notDeepEqual(read(yield* optionsOf(section, {})), expected)
      assert.deepStrictEqual(read(yield* optionsOf(section, { [field]: value })), expected)
    }))
})
