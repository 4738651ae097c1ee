// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { metrics } from "../../prover/api/allMetrics.ts"
import { hasPromtool, promtool } from "../../support/prometheus.ts"

const at = (file: string) => fileURLToPath(new URL(`../../../ops/${file}`, import.meta.url))

const hasSystemd = spawnSync("systemd-analyze", ["--version"]).status === 0
if (!hasSystemd) console.warn("systemd-analyze is not installed, so the systemd unit is not checked")

/** All queries in a dashboard. */
const queriesOf = (part: unknown): ReadonlyArray<string> =>
  typeof part !== "object" || part === null
    ? []
    : Object.entries(part).flatMap(([name, value]) => name === "expr" ? [value as string] : queriesOf(value))

const queries = queriesOf(JSON.parse(readFileSync(at("dashboard.json"), "utf8")))

/** The names in a query that no metric of a program has. */
const unknownIn = (query: string) =>
  [...query.matchAll(/\b(?:lignum|prover|process)_\w+/g)].map(([name]) => name).filter((name) =>
    !metrics.has(name) && !metrics.has(name.replace(/_bucket$/, ""))
  )

describe("ops/", () => {
  it("asks only for metrics that a program has", () => {
    assert.isAbove(queries.length, 20)
    assert.deepStrictEqual([...queries, readFileSync(at("alerts.yml"), "utf8")].flatMap(unknownIn), [])
  })

  it.skipIf(!hasPromtool)(
    "has rules, queries and a configuration that Prometheus takes, and the rules do what they say",
    () => {
      assert.strictEqual(promtool(["check", "config", at("prometheus.yml")]), "")
      assert.strictEqual(promtool(["test", "rules", fileURLToPath(new URL("alerts.yml", import.meta.url))]), "")
      const folder = mkdtempSync(join(tmpdir(), "lignum-ops-"))
      try {
        // A recording rule is checked as a query is.
        const rules = queries.map((query, i) => ({
          record: `query_${i}`,
          expr: query.replaceAll("$__rate_interval", "5m")
        }))
        writeFileSync(join(folder, "queries.yml"), JSON.stringify({ groups: [{ name: "queries", rules }] }))
        assert.strictEqual(promtool(["check", "rules", join(folder, "queries.yml")]), "")
      } finally {
        rmSync(folder, { recursive: true })
      }
    }
  )

  it.skipIf(!hasSystemd)("has units that systemd takes", () => {
    const units = readdirSync(at(".")).filter((name) => name.endsWith(".service")).map(at)
    const { status, stderr } = spawnSync("systemd-analyze", ["verify", ...units], { encoding: "utf8" })
    assert.deepStrictEqual([status, stderr], [0, ""])
  })

  it.for(["lignum", "lignum-join", "lignum-up"])("lets %s.service confine its proving program", (name) => {
    const allowed = readFileSync(at(`${name}.service`), "utf8").match(/(?<=^SystemCallFilter=).*/gm).join(" ").split(
      " "
    )
    assert.includeMembers(allowed, ["landlock_create_ruleset", "landlock_add_rule", "landlock_restrict_self"])
  })

  it.for(["lignum", "lignum-join", "lignum-up"])("gives %s.service the proving program's variables", (name) => {
    assert.match(readFileSync(at(`${name}.service`), "utf8"), /^EnvironmentFile=-\/etc\/lignum\/lignum\.env$/m)
  })

  it.for(["lignum", "lignum-join", "lignum-post"])("passes the sealed password of %s.service by a variable", (name) => {
    const uses = readFileSync(at(`${name}.service`), "utf8").match(/.*(%d|\/run\/credentials)\//g)
    assert.deepStrictEqual(uses, ["Environment=LIGNUM_L1_PASSWORD_FILE=%d/"])
  })

  it.skipIf(!hasSystemd)("stops the node before its provers, and gives them devices only with the drop-in", (test) => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-ops-"))
    test.onTestFinished(() => rmSync(folder, { recursive: true }))
    const unit = join(folder, "lignum.service")
    /** The settings as systemd has understood them. */
    const settings = () => {
      const env = { ...process.env, SYSTEMD_LOG_LEVEL: "debug" }
      const { status, stdout } = spawnSync("systemd-analyze", ["verify", unit], { encoding: "utf8", env })
      assert.strictEqual(status, 0)
      return stdout.match(/\b(KillMode|OOMPolicy|PrivateDevices|ProtectClock|DeviceAllow): .*/g)?.sort()
    }
    cpSync(at("lignum.service"), unit)
    const stopping = ["KillMode: mixed", "OOMPolicy: continue"]
    assert.includeMembers(settings(), [...stopping, "PrivateDevices: yes"])
    cpSync(at("gpu.conf"), join(`${unit}.d`, "gpu.conf"))
    assert.deepStrictEqual(settings(), [...stopping, "PrivateDevices: no", "ProtectClock: no"])
    assert.match(readFileSync(at("gpu.conf"), "utf8"), /^ExecStartPre=-\+\/usr\/bin\/nvidia-modprobe -u /m)
  })
})
