// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { live } from "../deploying.ts"

live(
  "`deploy` warns of L1 as the source, and of a node that contradicts the start, and asks in a terminal",
  ({ at, chain, configuration, configure, sent, url }) =>
    Effect.promise(async () => {
      writeStandIn(at("keys"))
      await chain.mine({ blocks: 3, interval: 2 })
      const hash = `0x${"01".repeat(32)}`
      const traffic = { blockTime: "2 seconds", gas: 1_000 }
      configure({
        price: { floor: "0 wei" },
        genesis: undefined,
        ledger: undefined,
        source: {
          kind: "evm",
          finality: "latest",
          traffic,
          start: { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "0", timestamp: "1" }
        },
        validators: [{ ...configuration.validators[0], url: "http://127.0.0.1:4600" }],
        proofSystems: [{ keys: "keys" }]
      })
      const words = ["--config", at("rollup.json"), "--source", url]
      const deployment = await lignumHere(["deploy", "--dry-run", ...words])
      const check = await lignumHere(["check", "source", ...words])
      assert.strictEqual(deployment.code, 0, deployment.stderr)
      assert.notStrictEqual(check.code, 0)
      for (const text of [
        "the source is L1 itself",
        "--source has another block",
        "debug_executionWitness failed",
        "anvil/v"
      ]) {
        assert.include(deployment.stderr, text)
        assert.include(check.stdout, text)
      }
      assert.match(deployment.stderr, /WARN .*covers no proof/)
      assert.notInclude(deployment.stderr, "`source.traffic` states", "a nearly empty chain contradicts no plan")
      assert.strictEqual(await Effect.runPromise(sent), 0)
    })
)
