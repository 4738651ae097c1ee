// @module-tag realtime
/**
 * A visitor plays with the devnet in a pseudo-terminal of 80 columns. The proofs are STAND-INS that take four seconds.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { lignum } from "../../cli/lignum.ts"
import { hasScript, openTerminal } from "../../cli/terminal.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { until } from "../../support/until.ts"

it.live.skipIf(!hasScript)(
  "a visitor stops a prover, sees another take over, and follows a transfer to L1",
  () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      writeStandIn(`${folder}/keys`, { seconds: { prove: 4 } })
      const words = ["devnet", "--data", `${folder}/data`, "--keys", `${folder}/keys`, "--operators", "2"]
      const { ended, forget, shown, type } = openTerminal(words.join(" "), 80)
      const sees = (pattern) =>
        until(`the terminal shows ${pattern}`, shown, { holds: (text) => pattern.test(text), within: "5 minutes" })

      expect((yield* sees(/q quit/)).match(/0x\w{64}/g)).toHaveLength(1)
      yield* sees(/settled blocks 1 to/)
      forget()
      yield* sees(/prover-2 +waits for work[^]*prover-2 +proves block \d+ +░/)
      type("2t")
      const [, left] = /leaves block (\d+)/.exec(yield* sees(/prover-2 has stopped/))
      yield* sees(new RegExp(`prover-1 took over block ${left} from prover-2`))
      yield* sees(/✓ sent +✓ in block \d+ +✓ proven +✓ settled on L1/)

      process.kill(JSON.parse(readFileSync(`${folder}/data/prover-1/rpc.json`, "utf8")).pid, "SIGKILL")
      yield* sees(/All provers are stopped|It is the turn of/)
      forget()
      type("12")
      yield* sees(/prover-1 +(proves|waits)/)
      yield* sees(/prover-2 +(proves|waits)/)
      type("q")
      expect(yield* Effect.promise(() => ended), shown()).toBe(0)
      expect(shown()).toMatch(/prover-2 proved \d+ blocks?,/)

      // The contracts keep the visitor's longer turns.
      const resumed = yield* Effect.promise(() => lignum([...words, "--until-updates", "1", "--json"]).ended)
      expect(resumed.code, resumed.stderr).toBe(0)
    })
)
