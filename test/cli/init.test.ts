// @module-tag realtime
/** `lignum init`: a prover's configuration from a rollup's `join.json`. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { privateKeyToAddress } from "viem/accounts"
import { onTestFinished } from "vitest"
import { readAccountKey } from "../../src/chains/l1/account/AccountKey.ts"
import { leastJoin } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"

const l1 = "https://l1.example/secret"

describe("lignum init", () => {
  it("writes a short configuration and a private key, and says what to do next", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-init-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const at = (name: string) => join(folder, name)
    mkdirSync(at("rollup"))
    writeFileSync(at("rollup/join.json"), JSON.stringify(leastJoin))
    const init = (...more: ReadonlyArray<string>) =>
      lignumHere([
        "init",
        "--join",
        at("rollup/join.json"),
        "--config",
        at("prover.json"),
        "--l1-key-file",
        at("l1.key"),
        ...more
      ])

    const unnamed = await init()
    assert.strictEqual(unnamed.code, 2)
    assert.match(unnamed.stderr, /a provider of chain 1 that you trust.*--l1/)

    const { code, stderr, stdout } = await init("--l1", l1)
    assert.strictEqual(code, 0, stderr)
    assert.deepStrictEqual(JSON.parse(readFileSync(at("prover.json"), "utf8")), {
      $schema: new URL("../../schemas/prover.schema.json", import.meta.url).href,
      join: "rollup/join.json",
      work: { unblockAtLoss: true },
      data: "prover",
      l1: { url: l1, keyFile: "l1.key" }
    })
    for (const name of ["l1.key", "prover.json"]) assert.strictEqual(statSync(at(name)).mode & 0o777, 0o600, name)
    const account = /The prover's account is (0x[0-9a-fA-F]{40})/.exec(stdout)![1]!
    assert.match(stdout, /1\. .*lignum price.*\n2\. Send the account 1\.1 ETH: 1 ETH for the bond/)
    assert.match(stdout, /at most 0\.1 ETH a day/)
    assert.match(stdout, /Back up \S+l1\.key first.*\nThe key is not encrypted/)
    assert.match(
      stdout,
      /will not start with these proving keys: .*keys\/manifest\.json.*\nFix this before you register/
    )
    assert.notInclude(stdout, readFileSync(at("l1.key"), "utf8").trim())

    const again = await init("--l1", l1)
    assert.strictEqual(again.code, 2)
    assert.match(again.stderr, /it exists already/)
    rmSync(at("prover.json"))
    assert.include((await init("--l1", l1)).stdout, account, "the key stays")

    assert.match(stdout, /`lignum price --config \S+ --cost-per-hour YOUR_COST --save`/)
    rmSync(at("prover.json"))
    await init("--l1", l1, "--proving-cost", "2 gwei")
    assert.deepStrictEqual(JSON.parse(readFileSync(at("prover.json"), "utf8")).flagging, { provingCost: "2000000000" })

    rmSync(at("prover.json"))
    rmSync(at("l1.key"))
    writeFileSync(at("password"), "a long password", { mode: 0o600 })
    const encrypted = await init("--l1", l1, "--l1-password-file", at("password"))
    assert.strictEqual(encrypted.code, 0, encrypted.stderr)
    assert.deepStrictEqual(JSON.parse(readFileSync(at("prover.json"), "utf8")).l1, {
      url: l1,
      keyFile: "l1.key",
      passwordFile: "password"
    })
    assert.match(encrypted.stdout, /Back up \S+l1\.key and its password first.*\n1\. /)
    const { address } = JSON.parse(readFileSync(at("l1.key"), "utf8"))
    assert.match(encrypted.stdout, new RegExp(`The prover's account is 0x${address}`, "i"))
    const key = readAccountKey({ keyFile: at("l1.key"), passwordFile: at("password") }).pipe(
      Effect.provide(NodeServices.layer)
    )
    assert.strictEqual(privateKeyToAddress(Redacted.value(await Effect.runPromise(key))).toLowerCase(), `0x${address}`)
  })
})
