// @module-tag realtime
/** The manual's quiet chain as version 0.11.0 deployed it, with a long lead. */
import { assert } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { writeFileSync } from "node:fs"
import { readMarketRules } from "../../../src/chains/l1/contracts/MarketCheck.ts"
import { backlogLeadOf } from "../../../src/domain/contracts/Lead.ts"
import { deploy, deploySuccessor } from "../../../src/rollup/creation/Deploy.ts"
import { withSuccessorLead } from "../../../src/rollup/decisions/SuccessorLead.ts"
import { readDeployable } from "../../../src/rollup/deploy/Deployable.ts"
import { withRules } from "../../../src/rollup/deploy/RollupRefunds.ts"
import { releasedContracts } from "../../chains/l1/releasedContracts.ts"
import { blsEntry, commandsIn, entries, word } from "../../rollup/deciding.ts"
import { live, liveWithBls, writeAddresses } from "../../rollup/deploying.ts"

const start = { height: 1, hash: word(12), parentHash: word(11), stateRoot: word(13), gas: "0", timestamp: "1" }

const quietChain = {
  source: { kind: "evm", start, traffic: { blockTime: "2 seconds", gas: 1e6 } },
  genesis: undefined,
  ledger: undefined,
  price: { floor: "0.001 gwei" },
  market: {
    highestBaseFee: "100 gwei",
    ledRuns: true,
    patience: "14 minutes",
    gas: { update: 600_000, block: 10_000 }
  },
  blockGas: 95_000_000,
  blockTime: "2 minutes",
  checkpointInterval: 16,
  settling: { blocksPerUpdate: 16, maxBlocks: 16 },
  validators: [entries[0]]
}

liveWithBls(
  "ST-12: a rollup of 0.11.0 keeps its lead, until an upgrade with an unchanged file brings the short one",
  (its) =>
    Effect.gen(function*() {
      const { at, chain, configure } = its
      const { checking, deploying, json, ok, pass, passDays, program, proposing } = commandsIn(its)
      configure({ ...quietChain, proofSystems: program(1), validators: [blsEntry()] })
      const stated = yield* readDeployable(at("rollup.json"))
      const released = (change) => ({ ...withRules(stated, change).options, contracts: releasedContracts("f9dbce3c") })
      // That version refunded the booking with the fixed part.
      const refunds = [{ updateGas: 648_000, blockGas: 16_312, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }]
      const deployment = yield* deploy(released({ refunds }))
      yield* writeAddresses(at, deployment)
      const stateUpdate = yield* deploySuccessor({ ...released({ leadTime: 480 }), deployment })

      yield* Effect.promise(async () => {
        const rules = () => json("join.json").rollup.parameters.market
        assert.strictEqual(backlogLeadOf(await readMarketRules(chain, { ...deployment, stateUpdate })), 120)
        await ok(deploying)
        assert.match(await ok(checking()), /✓ their code: .*seventh revision/)
        assert.deepInclude(rules(), { leadTime: 21 * 60, refunds })

        const { deciding, shown } = await pass("upgrade")
        assert.match(shown, /PROVERS MUST UPDATE LIGNUM[^]*lead time changes from 21m to 8m/)
        await passDays(7)
        await ok(deciding)
        await ok(deploying)
        assert.notInclude(await ok(checking()), "revision")
        assert.deepStrictEqual([rules().leadTime, rules().refunds[0].updateGas], [8 * 60, 600_000])

        configure({ ...quietChain, proofSystems: program(2) })
        await ok(proposing("upgrade"))
        assert.strictEqual(json("join.next.json").rollup.parameters.market.leadTime, 8 * 60, "a second upgrade")
      })
    })
)

live(
  "ST-12: an upgrade to a program that is too slow for the short lead brings the long one",
  (its) =>
    Effect.promise(async () => {
      const { checking, deploying, json, ok, pass, passDays, program } = commandsIn(its)
      const leadTime = () => json("join.json").rollup.parameters.market.leadTime
      const market = { ...quietChain.market, leadTime: "8 minutes" }
      its.configure({ ...quietChain, market, proofSystems: program(1) })
      await ok(deploying)
      assert.strictEqual(leadTime(), 8 * 60)

      its.configure({ ...quietChain, proofSystems: program(2) })
      const slower = { ...json("keys-2/manifest.json"), durations: { encode: "4 minutes" } }
      writeFileSync(its.at("keys-2/manifest.json"), JSON.stringify(slower))
      const { deciding, shown } = await pass("upgrade")
      assert.match(shown, /lead time changes from 8m to 21m/)
      await passDays(7)
      await ok(deciding)
      await ok(deploying)
      await ok(checking())
      assert.strictEqual(leadTime(), 21 * 60)
    })
)

live(
  "ST-12: an upgrade that keeps the long lead for want of the chain's traffic says so",
  (its) =>
    Effect.gen(function*() {
      const source = { kind: "evm", start }
      its.configure({ ...quietChain, source, proofSystems: commandsIn(its).program(1) })
      const stated = yield* readDeployable(its.at("rollup.json"))
      const lines = []
      const logger = Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
      assert.strictEqual(yield* Effect.provide(withSuccessorLead(stated, stated.file), logger), stated)
      assert.match(lines.join("\n"), /keeps the present lead time, because .* states no `source.traffic`/)
    })
)
