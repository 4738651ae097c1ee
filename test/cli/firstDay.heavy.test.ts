// @module-tag realtime
/** A new operator's commands, with the configuration that `lignum init` wrote and a rollup whose ledger is down. */
import { Effect } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { expect, onTestFinished } from "vitest"
import { live } from "../rollup/deploying.ts"
import { lastLine, lignumHere } from "./lignum.ts"
import { running } from "./nodeProcess.ts"

const brokenLedger = async () => {
  const server = createServer((_, response) => response.writeHead(503).end()).listen(0, "127.0.0.1")
  await once(server, "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${server.address().port}` }
}

live(
  "an operator hears of missing keys before the bond, and of a blocked node by `status --check`",
  ({ at, configure, deploy, url }) =>
    Effect.gen(function*() {
      configure({ ledger: yield* Effect.promise(brokenLedger), bootstrap: [] })
      yield* deploy
      yield* Effect.promise(async () => {
        const config = at("prover.json")
        const run = (...words) => lignumHere([...words, "--config", config])
        const written = await run("init", "--join", at("join.json"), "--l1-key-file", at("deployer.key"), "--l1", url)
        expect(written.stdout).toMatch(/is ready/)
        expect(written.stdout).not.toMatch(/proving keys/)
        const { stderr } = await run("register", "--proving-keys", at("none"))
        expect(stderr.split("\n")[0]).toMatch(
          /WARN The node will not start with these proving keys: .*none\/manifest\.json/
        )

        const { child, ended } = await running(config, "--api-port", "0", "--settling-claim-at-least", "0.25 ETH")
        try {
          const eventually = (question) =>
            expect.poll(async () => question(await run("status", "--json")), { timeout: 60_000, interval: 250 })
          await eventually(({ stdout }) => stdout).toMatch(/"LedgerUnavailable"/)
          await eventually((shown) => lastLine(shown).earnings?.claiming).toBe(
            "0 ETH to claim; the node claims from 0.25 ETH on"
          )
          const usual = await run("status")
          const checked = await run("status", "--check")
          expect([usual.code, checked.code]).toEqual([0, 1])
          expect(checked.stderr).toMatch(/the node is blocked: .*LedgerUnavailable/)
          expect(await run("jobs", "list")).toMatchObject({ code: 0, stdout: "there are no jobs\n" })
        } finally {
          child.kill("SIGTERM")
          await ended
        }
      })
    })
)
