// @module-tag realtime
/** Proving-key folders with one planted fault each, and what `lignum check prover` says about them. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { createHash } from "node:crypto"
import { once } from "node:events"
import fs from "node:fs"
import { createServer } from "node:http"
import os from "node:os"
import { join } from "node:path"
import { toHex } from "viem"
import { clientOf } from "../../../bench/chain/Contracts.ts"
import { type StandInOptions, writeStandIn } from "../../../bench/rig/StandIn.ts"
import type { Result } from "../../../src/cli/check/Findings.ts"
import { proverRules } from "../../../src/cli/check/ProverChecks.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { counterBlocks } from "../../proofs/counter.ts"
import { lastLine, lignumHere } from "../lignum.ts"

const root = join(import.meta.dirname, "../../..")
const folder = fs.mkdtempSync(join(os.tmpdir(), "lignum-test-check-prover-"))
process.on("exit", () => fs.rmSync(folder, { recursive: true, force: true }))
const witnesses = join(folder, "witnesses.json")
fs.writeFileSync(
  witnesses,
  JSON.stringify(Schema.encodeSync(Schema.toCodecJson(Schema.Array(BlockWitness)))(counterBlocks(3n, 1n, 5n)))
)

/** Checks the stand-in prover, after replacing a text in one of its files. Returns the checks that did not pass. */
const check = async (
  options: StandInOptions,
  fault?: readonly [file: string, right: string, wrong: string],
  ...flags
) => {
  const keys = fs.mkdtempSync(join(folder, "keys-"))
  writeStandIn(keys, options)
  if (fault !== undefined) {
    const [file, right, wrong] = fault
    const text = fs.readFileSync(join(keys, file), "utf8")
    assert.include(text, right)
    fs.writeFileSync(join(keys, file), text.replace(right, wrong))
  }
  const result = await lignumHere(["check", "prover", keys, "--witnesses", witnesses, "--json", ...flags])
  const { checks } = lastLine(result) as { readonly checks: ReadonlyArray<Result> }
  const missing = checks.filter(({ result }) => result === "missing")
  assert.strictEqual(result.code === 0, missing.length === 0)
  const warned = checks.filter(({ severity }) => severity === "warning").map(({ subject }) => subject)
  return { checks, warned, missing: missing.map(({ subject }) => subject) }
}

describe("lignum check prover", () => {
  it.each([[{ protocol: 1 }, 20], [{ protocol: 2 }, 22], [{ merges: true }, 26]] as const)(
    "passes a correct folder: %o",
    async (options, count) => {
      const { checks } = await check(options)
      assert.deepStrictEqual(checks.filter(({ result }) => result !== "ok"), [])
      assert.strictEqual(checks.length, count)
    }
  )

  it("finds a verifier that ignores the statement", async () => {
    const { missing } = await check({ merges: true }, [
      "prover.mts",
      "words(size, ...publicValues(statement))",
      "words(size)"
    ])
    assert.deepStrictEqual(missing, [
      "verify refuses another prover",
      "verify refuses other fees",
      "verify refuses another merger"
    ])
  })

  it("finds a verifier that ignores appended bytes, and other keys in the manifest", async () => {
    const { missing } = await check(
      { protocol: 1, manifest: { verifyingKeys: toHex32(2n) } },
      [
        "prover.mts",
        "bytes.equals(proofOf(statement, bytes.length))",
        "bytes.subarray(0, 256).equals(proofOf(statement, 256))"
      ]
    )
    assert.deepStrictEqual(missing, ["the contract", "verify refuses appended bytes"])
  })

  it("finds figures in the manifest with which no proof gets made", async () => {
    const { missing } = await check({ protocol: 2, manifest: { memory: { prove: 20e9 }, durations: { prove: "2h" } } })
    assert.deepStrictEqual(missing, ["the manifest's memory", "the manifest's durations"])
  })

  it("finds an ignored cancel", async () => {
    const options = { seconds: { prove: 3 }, manifest: { timeouts: { cancel: "100 millis" } } }
    assert.deepStrictEqual((await check(options, ["prover.mts", "open.get(message.id)?.abort()", "return"])).missing, [
      "cancel"
    ])
  })

  it("finds a contract that ignores the work", async () => {
    const { missing, warned } = await check({ merges: true }, [
      "MergedHashVerifier.sol",
      "proof.length == 32 &&",
      "proof.length == 32 ||"
    ])
    assert.deepStrictEqual(missing, [
      "the contract refuses another prover",
      "the contract refuses other fees",
      "the contract refuses another merger"
    ])
    const ignored = ["parent", "block", "gas", "ancestry", "submitter"]
    assert.deepStrictEqual(warned, ignored.map((what) => `the contract's check of the ${what}`))
  })

  it("finds a contract that ignores the ancestry, and only warns of a mock", async () => {
    const found = ["the contract's check of the ancestry"]
    assert.deepInclude(await check({ protocol: 1 }), { missing: [], warned: found })
    const real = { protocol: 1, manifest: { developmentOnly: false } }
    assert.deepInclude(await check(real), { missing: found, warned: [] })
    const rest = ",\n        bytes calldata proof\n    ) external pure returns (bool) {"
    const { hash } = counterBlocks(3n, 1n, 5n)[2].header
    const comparing = (entry) => [
      "HashVerifier.sol",
      rest,
      ` ancestry${rest} if (ancestry[${entry}] != ${hash}) return false;`
    ]
    assert.deepInclude(await check(real, comparing("0")), { missing: found, warned: [] })
    assert.deepInclude(await check(real, comparing("ancestry.length - 1")), { missing: [], warned: [] })
  })

  it.live("Z2: checks a contract that calls another one on a given L1, and sends nothing", () =>
    Effect.gen(function*() {
      const { url } = yield* Anvil.start({ port: 0, chainId: 31_337 })
      const l1 = clientOf(url)
      const other = toHex(0xabcdefn, { size: 20 })
      const fault = [
        "MergedHashVerifier.sol",
        "function _verify",
        `constructor() { require(address(${BigInt(other)}).code.length > 0, "no code"); } function _verify`
      ]
      yield* Effect.promise(async () => {
        const [closed] = await Effect.runPromise(freePorts(1))
        const reasonOn = async (urls) => (await check({ merges: true }, fault, "--l1", urls)).checks[0].reason
        assert.match(
          await reasonOn(`http://127.0.0.1:${closed}/secret`),
          /^127.0.0.1:\d+ does not answer: (?!.*secret)/
        )
        assert.match(await reasonOn(`http://127.0.0.1:${closed},${url}`), /cannot be created on .*no code/)
        await l1.setCode({ address: other, bytecode: "0x00" })
        assert.match((await check({ merges: true }, fault)).checks[0].cure, /add --l1 URL/)
        assert.deepStrictEqual(
          (await check({ merges: true }, fault, "--l1", url)).checks.filter(({ result }) => result !== "ok"),
          []
        )
        assert.strictEqual(await l1.getBlockNumber(), 0n)
      })
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it("asks for blocks", async () => {
    writeStandIn(join(folder, "plain"))
    assert.match(
      (await lignumHere(["check", "prover", join(folder, "plain")])).stderr,
      /give --source URL, --ledger URL or --witnesses FILE/
    )
  })

  it("refuses a file of witnesses that would fill the memory", async () => {
    const keys = join(folder, "large")
    const large = join(folder, "large.json")
    writeStandIn(keys)
    fs.writeFileSync(large, "[")
    fs.truncateSync(large, 100e6)
    assert.match(
      (await lignumHere(["check", "prover", keys, "--witnesses", large])).stderr,
      /larger than 16 MB.*--ledger URL/
    )
  })

  it("proves a ledger's blocks with their files, and blames the ledger for a changed file", async ({ onTestFinished }) => {
    const file = { size: 5, sha256: `0x${createHash("sha256").update("right").digest("hex")}` }
    const all = JSON.parse(fs.readFileSync(witnesses, "utf8")).map((witness) => ({ ...witness, file }))
    let content = "right"
    let downloads = 0
    const server = createServer(({ url }, response) => {
      const [path, number] = url.split("?block=")
      if (path === "/witness-file") downloads++
      response.end(
        path === "/witness-file" ? content : JSON.stringify(path === "/genesis" ? all[0].parent : all[number - 1])
      )
    }).listen(0, "127.0.0.1")
    onTestFinished(() => void server.close())
    await once(server, "listening")
    writeStandIn(join(folder, "files"), { protocol: 2 })
    const run = () =>
      lignumHere(["check", "prover", join(folder, "files"), "--ledger", `http://127.0.0.1:${server.address().port}`])
    assert.deepStrictEqual([(await run()).code, downloads], [0, 3], "the third block is larger, so it is timed")
    content = "wrong"
    assert.match(
      (await run()).stderr,
      /no blocks to prove: the witness file of block 1 must have .*lignum check ledger URL/
    )
  })

  it("quotes the documents", () => {
    const text = ["proof-systems.md", "prover-protocol.md"].map((name) =>
      fs.readFileSync(join(root, "docs/rollup", name), "utf8")
    ).join().replace(/\s+/g, " ")
    for (const rule of Object.values(proverRules)) assert.include(text, rule)
  })
})
