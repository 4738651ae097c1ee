// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { live } from "../deploying.ts"

live(
  "`deploy` and `doctor` warn if the final proof outlasts a turn",
  ({ at, configure, url }) =>
    Effect.promise(async () => {
      const takes = (encode) => writeStandIn(at("keys"), { manifest: { durations: { encode } } })
      const deploy = async (...flags) => (await lignumHere(["deploy", "--config", at("rollup.json"), ...flags])).stderr
      const doctor = async () => (await lignumHere(["doctor", "--config", at("prover.json")])).stdout
      takes("45 minutes")
      configure({ proofSystems: [{ keys: "keys" }] })
      assert.notInclude(await deploy("--dry-run"), "a turn lasts", "the default turn grows with the final proof")
      configure({ proofSystems: [{ keys: "keys" }], parameters: { turnLength: "30 minutes" } })
      assert.match(await deploy(), /WARN the final proof takes 45m, and a turn lasts 30m\..*`parameters.turnLength`/)
      writeFileSync(
        at("prover.json"),
        JSON.stringify({
          join: "join.json",
          data: "data",
          l1: { url, keyFile: "deployer.key" },
          proving: { keys: "keys" }
        })
      )
      assert.match(await doctor(), /▲ the length of a turn: the final proof takes 45m.*\n.*Tell the rollup's team/)
      takes("29 minutes")
      assert.notInclude(await deploy("--dry-run") + await doctor(), "a turn lasts")
    })
)
