// @module-tag realtime
import { assert, describe, it, vi } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import { least } from "../prover/node/configurations.ts"
import { lastLine, lignumHere } from "./lignum.ts"
import { inFolder } from "./nodeProcess.ts"

describe("lignum config", () => {
  it("shows where each value comes from, without what may be secret", () =>
    inFolder(async (_, config) => {
      writeFileSync(config, JSON.stringify(least))
      vi.stubEnv("LIGNUM_L1_URL", "https://me:hidden@l1.example/v2/hidden?key=hidden,http://127.0.0.1:8545")
      try {
        const shown = await lignumHere([
          "config",
          "show",
          "--config",
          config,
          "--proving-workers",
          "2",
          "--no-settling-redundancy",
          "--json"
        ])
        const { fields } = lastLine(shown) as {
          readonly fields: ReadonlyArray<{ readonly name: string; readonly value: unknown; readonly source: string }>
        }
        const named = (...names: ReadonlyArray<string>) => fields.filter(({ name }) => names.includes(name))
        assert.deepStrictEqual(
          named("l1.url", "l1.confirmations", "ledger.url", "proving.workers", "settling.redundancy"),
          [
            { name: "l1.url", value: ["https://…@l1.example/…", "http://127.0.0.1:8545"], source: "LIGNUM_L1_URL" },
            { name: "l1.confirmations", value: 3, source: "default" },
            { name: "ledger.url", value: "https://ledger.example", source: config },
            { name: "proving.workers", value: 2, source: "--proving-workers" },
            { name: "settling.redundancy", value: false, source: "--settling-redundancy" }
          ]
        )
        assert.notInclude(shown.stdout, "hidden")
      } finally {
        vi.unstubAllEnvs()
      }
    }))

  it("does not show a secret that was given in place of its file", () =>
    inFolder(async (_, config) => {
      writeFileSync(config, JSON.stringify(least))
      const secrets = [
        "--l1-password-file",
        "hidden",
        "--api-token-file",
        `hidden${"ab".repeat(32)}`,
        "--cluster-database",
        "host=db password=hidden"
      ]
      const listen = ["--cluster-listen-host", "127.0.0.1", "--cluster-listen-port", "0"]
      const { stdout } = await lignumHere([
        "config",
        "show",
        "--config",
        config,
        "--l1-key-file",
        config,
        ...secrets,
        ...listen
      ])
      assert.match(stdout, /^l1\.keyFile +\/\S+\.json /m)
      assert.match(stdout, /^l1\.passwordFile +\(file not found\) /m)
      assert.notInclude(stdout, "hidden")
    }))

  it("lists all fields, each with a help text for a terminal", async () => {
    const { fields } = lastLine(await lignumHere(["config", "fields", "--json"])) as {
      readonly fields: ReadonlyArray<{ readonly name: string; readonly description: string }>
    }
    assert.isTrue(fields.some(({ name }) => name === "l1.keyFile"))
    for (const { description, name } of fields) assert.isBelow(description.length, 81, name)
  })
})
