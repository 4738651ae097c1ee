// @module-tag realtime
/** The plan for each state in which `deploy` can find a folder and L1. */
import { expect } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { rmSync, writeFileSync } from "node:fs"
import { parseEther } from "viem"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { readDeployable } from "../../../src/rollup/deploy/Deployable.ts"
import { planRollup, Started } from "../../../src/rollup/deploy/RollupPlan.ts"
import { blsEntry } from "../deciding.ts"
import { account, live } from "../deploying.ts"

const planIn = (at) =>
  Effect.flatMap(readDeployable(at("rollup.json")), (rollup) => withL1Client(planRollup(rollup), rollup.options))

const writeStarted = (at, started) =>
  writeFileSync(at("deployment.json"), JSON.stringify(Schema.encodeSync(Started)(started)))

live(
  "a plan resumes at the recorded nonce, and needs the reserve beside the gas",
  ({ at, chain, configure, wallet }) =>
    Effect.gen(function*() {
      yield* Effect.promise(() => chain.setNonce({ address: account.address, nonce: 3 }))
      configure({ reserve: "700 ETH" })
      const first = yield* planIn(at)
      const { cost, started } = first.creation
      expect([first.hasNewAddresses, first.creation.isBegun, cost.contracts]).toEqual([true, false, 6])
      expect(started).toMatchObject({ account: account.address, nonce: 3 })
      expect(cost.needed / parseEther("1")).toBe(700n)

      writeStarted(at, started)
      yield* Effect.promise(() => wallet.sendTransactionSync({ data: first.creation.transactions.creations[0].data }))
      const resumed = yield* planIn(at)
      expect([resumed.creation.isBegun, resumed.creation.cost.contracts]).toEqual([true, 5])
      expect([resumed.deployment, resumed.creation.started]).toEqual([first.deployment, started])

      for (const other of [{ account: `0x${"1".repeat(40)}` }, { contracts: `0x${"5a".repeat(32)}` }]) {
        writeStarted(at, { ...started, ...other })
        expect(yield* Effect.flip(planIn(at))).toMatchObject({ _tag: "DeploymentStuck", path: at("deployment.json") })
      }
    })
)

live(
  "contracts are planned again only if a reorg has dropped them amid a deployment",
  (setting) =>
    Effect.gen(function*() {
      const { at, chain, configuration, configure, deploy } = setting
      const { creation: { started }, deployment } = yield* planIn(at)
      const id = yield* Effect.promise(() => chain.snapshot())
      const { feeSignal } = yield* deploy
      expect(feeSignal).toBe(deployment.feeSignal)
      writeStarted(at, started)
      expect(yield* planIn(at)).toMatchObject({ creation: undefined, hasNewAddresses: false })

      for (const [changes, decision] of [
        [{ idleFallback: "3 hours" }, "upgrade"],
        [{ idleFallback: "3 hours", bond: "0.6 ETH" }, undefined]
      ]) {
        configure({ parameters: { ...configuration.parameters, ...changes } })
        const refusal = yield* Effect.flip(planIn(at))
        expect([refusal._tag, refusal.path, refusal.decision]).toEqual([
          "DeploymentDiffers",
          at("addresses.json"),
          decision
        ])
      }
      configure({})

      yield* Effect.promise(() => chain.revert({ id }))
      expect(yield* planIn(at)).toMatchObject({
        creation: { isBegun: true, started },
        deployment,
        hasNewAddresses: true
      })
      rmSync(at("deployment.json"))
      expect((yield* Effect.flip(planIn(at)))._tag).toBe("DeploymentDiffers")
    })
)

live(
  "a deployment that was begun with BLS validators is left to its own version",
  ({ at, configure }) =>
    Effect.gen(function*() {
      const { started } = (yield* planIn(at)).creation
      configure({ validators: [blsEntry()] })
      expect((yield* Effect.flip(planIn(at))).message).toContain("make a new key file")
      writeStarted(at, started)
      const { _tag, message } = yield* Effect.flip(planIn(at))
      expect([_tag, message]).toEqual([
        "DeploymentStuck",
        expect.stringContaining("Complete it with the earlier version")
      ])
      expect(message).not.toContain("new key file")
    })
)
