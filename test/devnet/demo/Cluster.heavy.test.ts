// @module-tag realtime
// @module-tag postgres
/** A visitor follows the first section of the guide to clusters in a pseudo-terminal. The proofs are MOCKS. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { lignum } from "../../cli/lignum.ts"
import { hasScript, openTerminal } from "../../cli/terminal.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { until } from "../../support/until.ts"
import { chmodSync } from "node:fs"
import { blocksOf } from "../../e2e/documents/guideBlocks.ts"

it.live.skipIf(!hasScript)(
  "a visitor kills the settler's host, sees another take over, and brings it back",
  () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      // Postgres may run as another user.
      chmodSync(folder, 0o711)
      const [, command] = /lignum (.*)/.exec(blocksOf("docs/prover/hosts.md").devnet)
      const { ended, forget, shown, type } = openTerminal(`${command} --mock-proofs --data ${folder}/data`, 80)
      const sees = (pattern) =>
        until(`the terminal shows ${pattern}`, shown, { holds: (text) => pattern.test(text), within: "5 minutes" })
      const status = Effect.promise(() =>
        lignum(["status", "--database-file", `${folder}/data/prover-1/database.url`, "--json"]).ended
      ).pipe(
        Effect.map(({ stderr, stdout }) => stdout === "" ? expect.fail(stderr) : JSON.parse(stdout).node.hosts)
      )
      const settlerOf = (hosts) => hosts.find(({ roles }) => roles.includes("settler"))?.name

      yield* sees(/k kill the settler's host +b bring it back/)
      yield* sees(/● host-3 +(idle|proving) +only makes proofs/)
      yield* sees(/settled blocks 1 to/)
      yield* until("both control hosts have roles", status, {
        holds: (hosts) => hosts.filter(({ roles }) => roles.length > 0).length === 2
      })
      forget()
      type("k")
      const [, killed] = /(host-\d) is killed, and the settler with it/.exec(yield* sees(/is killed, and the settler/))
      const other = killed === "host-1" ? "host-2" : "host-1"
      yield* sees(new RegExp(`${other} has taken over the settler from ${killed}`))
      yield* until("the status names the new host", status, { holds: (hosts) => settlerOf(hosts) === other })
      yield* sees(new RegExp(`taken over the settler from ${killed}[^]*?\\n\\d\\d:\\d\\d +prover-1 settled blocks?`))

      forget()
      type("b")
      yield* sees(new RegExp(`${killed} starts again`))
      yield* sees(new RegExp(`● ${killed} +(idle|proving) +[a-z]+(-[a-z]+)?(,|\\s*\\n)`))
      type("q")
      expect(yield* Effect.promise(() => ended), shown()).toBe(0)
    })
)
