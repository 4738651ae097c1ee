/** A prover's configuration as people type and save it. */
import { Duration, Schema } from "effect"
import { execFileSync } from "node:child_process"
import { truncateSync } from "node:fs"
import { writeFile } from "node:fs/promises"
import { beforeEach, describe, expect, it, vi } from "vitest"
import { getAddress } from "viem"
import { readDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { Wei } from "../../../src/domain/Amount.ts"
import { Address, Bytes32 } from "../../../src/domain/Hash.ts"
import { complete } from "../../../src/platform/config/ConfigurationFields.ts"
import { readCommandManifest } from "../../../src/proofs/command/CommandManifest.ts"
import { readHonkManifest } from "../../../src/proofs/honk/HonkManifest.ts"
import { readManifest } from "../../../src/proofs/keys/CircuitManifest.ts"
import { NodeConfigJson, readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { leastJoin } from "./configurations.ts"
import { encodings, refusal, run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()
beforeEach(() => void write("join.json", leastJoin))

const address = getAddress(`0x${"ab".repeat(20)}`)
const own = { join: "join.json", data: "prover", l1: { url: "http://127.0.0.1:8545", keyFile: "l1.key" } }
const clean = JSON.stringify(own, null, 2)

const reading = (content, flags) => readNodeConfig(write("prover.json", content), flags)
const read = (content, flags) => run(reading(content, flags))
const refused = (content, flags) => refusal(reading(content, flags))

/** The configuration with one more field. */
const having = (name, value) => complete(name.split(".").reduceRight((within, key) => ({ [key]: within }), value), own)

describe("an ordinary form gives the result of the clean one", () => {
  const forms = [
    ["settling.dailyBudget", "100000000000000000", [
      "0.1 ETH",
      "0.1eth",
      ".1 Ether",
      "1e17",
      "100,000,000 gwei",
      " 0.1\u00a0ETH "
    ]],
    ["settling.maxFeePerGas", "30000000000", [
      "30 gwei",
      "30 Gwei",
      "30GWEI",
      "30_000_000_000",
      "30 000 000 000 wei",
      "3e10"
    ]],
    ["work.reservationPrice", "1500000000", ["1.5 gwei"]],
    ["proving.bigFrom", "2000000", [2_000_000, "2e6", "2,000,000", "2M", "2 million gas"]],
    ["settling.patience", "90 minutes", [
      "90 min",
      "1h30m",
      "1.5 Hours",
      "1 hour and 30 minutes",
      "1H 30M",
      "PT1H30M",
      "5400 sec"
    ]],
    ["settling.headStart", "0 seconds", [0, "0", "0ms"]],
    ["l1.earnings", address, [address.toLowerCase(), address.slice(2), address.toUpperCase(), ` ${address} `]],
    ["l1.confirmations", 12, ["12", " 12", "12.0"]],
    ["l1.url", "https://l1.example/a,b", [" https://l1.example/a,b "]],
    ["settling.redundancy", false, ["false", "False", "no", "OFF", 0]],
    ["settling.when", "turns", ["Turns", " TURNS "]],
    ["gossip.listen", ["/ip4/0.0.0.0/tcp/9000"], ["/ip4/0.0.0.0/tcp/9000"]],
    ["data", "prover", ["prover ", "./prover/"]]
  ]

  it.each(forms)("%s, in the file", async (name, strict, typed) => {
    const expected = await read(having(name, strict))
    for (const value of typed) expect(await read(having(name, value)), String(value)).toEqual(expected)
  })

  it.each(forms.filter(([name]) => name !== "data"))("%s, in a flag", async (name, strict, typed) => {
    const expected = await read(having(name, strict))
    for (const value of typed) expect(await read(own, { [name]: String(value) }), String(value)).toEqual(expected)
  })

  it("which is the right value", async () => {
    const { l1, settling } = await read({
      ...having("l1.earnings", address.toLowerCase()),
      settling: { dailyBudget: "0.01 eth", patience: "1h30m" }
    })
    expect([l1.earnings, settling.dailyBudget, Duration.toSeconds(settling.patience)]).toEqual([
      address,
      10n ** 16n,
      5_400
    ])
  })

  it.each(Object.entries(encodings))("%s", async (_, encode) => {
    const named = clean.replace(`"prover"`, `"données"`)
    expect(await read(encode(named))).toEqual(await read(named))
  })

  it("but not UTF-16 without a byte order mark, whose refusal names the cause", async () => {
    await expect(read(Buffer.from(clean, "utf16le"))).rejects.toThrow("byte order mark")
  })

  it("comments, trailing commas, and spaces from a web page", async () => {
    const expected = await read(clean)
    expect(
      await read(`// mine\n${clean.replace(`"l1.key"`, `"l1.key", /* keep it safe */`).replace(/\n}$/, ",\n} // end")}`)
    ).toEqual(expected)
    expect(await read(clean.replaceAll("  ", "\u00a0\u00a0"))).toEqual(expected)
    expect(await read(Buffer.from(`// für mich\n${clean}`, "latin1"))).toEqual(expected)
  })

  it("dotted names, also beside their section", async () => {
    const signer = { url: "http://127.0.0.1:9000", account: address }
    expect(
      await read({ ...own, "settling.dailyBudget": "5 wei", "l1.signer.url": signer.url, "l1.signer.account": address })
    ).toEqual(
      await read({ ...having("l1.signer", signer), settling: { dailyBudget: "5 wei" } })
    )
    expect((await read({ ...own, "l1.passwordFile": "password" })).l1.passwordFile).toBe(at("password"))
  })

  it("lists in flags and variables, with spaces", async () => {
    vi.stubEnv("LIGNUM_L1_URL", "http://one.example, http://two.example,")
    const { l1, proving } = await read(own, { "proving.keys": "/a, ~/b c" })
    expect([l1.url, proving.keys]).toEqual([["http://one.example", "http://two.example"], ["/a", at("home/b c")]])
  })

  it("a join.json with comments and lower-case addresses, also as the addresses file", async () => {
    write(
      "join.json",
      encodings["UTF-16 of PowerShell"](`// ours\n${JSON.stringify({ ...leastJoin, vault: address.toLowerCase() })}`)
    )
    expect((await run(readDeployment((await read(own)).l1.addressesFile))).vault).toBe(address)
  })

  it("a pipe", async () => {
    execFileSync("mkfifo", [at("pipe")])
    const [config] = await Promise.all([run(readNodeConfig(at("pipe"))), writeFile(at("pipe"), clean)])
    expect(config).toEqual(await read(clean))
  })
})

describe("a path", () => {
  it("may begin with the home folder", async () => {
    for (const data of ["~/prover", "$HOME/prover"]) expect((await read({ ...own, data })).data).toBe(at("home/prover"))
  })

  it("still names data that are in a folder called ~", async () => {
    write("~/prover/node.db", "")
    expect((await read({ ...own, data: "~/prover" })).data).toBe(at("~/prover"))
  })

  it("of a program starts at the file's folder, unless only the working directory has it", async () => {
    const commandOf = async (command) => (await read(having("proving.command", command))).proving.command
    expect(await commandOf("./prover")).toBe(at("prover"))
    expect(await commandOf("prover")).toBe("prover")
    expect(await commandOf("src/main.ts")).toBe(`${process.cwd()}/src/main.ts`)
  })
})

describe("what is ambiguous or dangerous gets its file, line and cause", () => {
  it.each([
    ["settling.dailyBudget", "0,1 ETH", /such as "0\.1 ETH".*a comma is ambiguous/],
    ["settling.dailyBudget", "1,000 gwei", /a comma is ambiguous/],
    ["settling.dailyBudget", "0.1", /the unit is missing/],
    ["settling.dailyBudget", "100000000", /too small to mean wei/],
    ["settling.maxFeePerGas", "30", /too small to mean wei/],
    ["settling.dailyBudget", "1.0", /the unit is missing/],
    ["settling.dailyBudget", 0.1, /put the value in quotes, with its unit/],
    ["settling.dailyBudget", "-1 ETH", /cannot be negative/],
    ["settling.dailyBudget", "1.000 wei", /a whole number of wei/],
    ["settling.dailyBudget", "0.0000000001 gwei", /a whole number of wei/],
    ["settling.dailyBudget", null, /an amount with its unit/],
    ["settling.dailyBudget", "100 USD", /an amount with its unit/],
    ["settling.dailyBudget", "1 mwei", /an amount with its unit/],
    ["settling.patience", "-5 seconds", /cannot be negative/],
    ["settling.patience", 30, /the unit is missing/],
    ["settling.patience", "1h30", /the unit is missing/],
    ["settling.patience", "1:30", /a colon is ambiguous/],
    ["settling.patience", "1,5 h", /a comma is ambiguous/],
    ["settling.patience", "1M", /minutes or months/],
    ["settling.patience", "5 min 5 min", /a finite duration/],
    ["l1.pollInterval", "0s", /a duration above 0/],
    ["l1.earnings", address.replace("a", "A"), /right checksum.*copy the address again/],
    ["l1.earnings", `0x${"ab".repeat(32)}`, /like a private key/],
    ["l1.confirmations", "1.000", /a whole number/],
    ["l1.confirmations", 0, /Expected at least 1/],
    ["l1.confirmations", 1.5, /Expected a whole number/],
    ["l1.confirmations", null, /Expected a number/],
    ["proving.bigFrom", -1, /cannot be negative/],
    ["settling.redundancy", "maybe", /Expected true or false/],
    ["gossip.listen", true, /Expected a list/],
    ["data", "$DATA/prover", /only ~ and \$HOME are expanded/],
    ["data", "~ada/prover", /only ~ and \$HOME are expanded/],
    ["data", "C:\temp\new", /control characters/],
    ["dailyBudget", "1 ETH", /no such field; it belongs at `buying\.dailyBudget` or `settling\.dailyBudget`/],
    ["patience", "1 minute", /no such field; it belongs at `settling\.patience`/]
  ])("%s: %j", async (name, value, cause) => {
    const text = JSON.stringify(having(name, value), null, 2)
    const line = text.split("\n").findIndex((each) => each.includes(`"${name.split(".").at(-1)}":`)) + 1
    const message = await refused(text)
    expect(message).toMatch(new RegExp(`^cannot use \\S+prover\\.json: ${name}: [^\\n]* \\(line ${line}\\)$`))
    expect(message).toMatch(cause)
    expect(message.toLowerCase()).not.toContain("abab")
  })

  it("a section or a field that is given twice, in either spelling", async () => {
    const withLines = (...lines) => clean.replace("{", ["{", ...lines].join("\n"))
    expect(await refused(withLines(`"settling": { "dailyBudget": "0.01 ETH" },`, `"settling": { "patience": "10s" },`)))
      .toMatch(/prover\.json: settling: it is given twice, first in line 2; merge both into one \(line 3\)$/)
    expect(await refused(withLines(`"l1.keyFile": "other.key",`))).toMatch(
      /l1\.keyFile: it is given twice, first in line 2.*\(line 7\)$/
    )
    expect(await refused(own, { "work.peers": `[{"capacity": 1, "capacity": 2}]` })).toMatch(
      /--work-peers: \[0\]\.capacity: it is given twice/
    )
  })

  it.each([
    [clean.replace(`"prover",`, `"prover"`), /a comma or a closing bracket is missing before this place \(line 4 /],
    [clean.replace(`"prover"`, "'prover'"), /straight double quotes.*\(line 3 /],
    [clean.replace(`"prover"`, "“prover”"), /straight double quotes.*\(line 3 /],
    [clean.replace(`"prover"`, `"D:\\prover"`), /write \/ in paths.*\(line 3 /],
    [clean.replace(`"prover"`, "hidden"), /need double quotes.*\(line 3 /],
    [`{\n"seed":1;\n"duration":"1h"}`, /a comma in place of the semicolon.*\(line 2 /],
    [`{"seed" = 1}`, /a colon in place of the equals sign/],
    [`# mine\n${clean}`, /comments begin with \/\/ \(line 1 /],
    [`\`\`\`json\n${clean}\n\`\`\``, /remove the lines with ```/],
    [clean + clean, /more follows after the end/],
    [clean.slice(0, -1), /a closing } is missing/],
    [Buffer.from(clean.replace(`"prover"`, `"données"`), "latin1"), /save the file as UTF-8 \(line 3\)/],
    ["\n", /it is empty/],
    ["[]", /Expected fields in { }/]
  ])("a broken file: case %#", async (text, cause) => {
    const message = await refused(text)
    expect(message).toMatch(cause)
    expect(message).not.toContain("hidden")
  })

  it("a mistyped `join`, with the advice after the question", async () => {
    expect(await refused({ jion: "join.json" })).toMatch(/did you mean `join`\? \(line 2\)\n`lignum init/)
  })

  it("a value in a flag or a variable", async () => {
    expect(await refused(own, { "settling.dailyBudget": "0,1 ETH" })).toMatch(
      /^cannot use --settling-daily-budget: .*a comma is ambiguous/
    )
    vi.stubEnv("LIGNUM_SETTLING_PATIENCE", "-5s")
    expect(await refused(own)).toMatch(/^cannot use LIGNUM_SETTLING_PATIENCE: .*cannot be negative/)
  })

  it("a value in join.json, unless the prover replaces it", async () => {
    write("join.json", { bootstrap: ["127.0.0.1"], ...leastJoin })
    expect(await refused(own)).toMatch(
      /^cannot use \S+join\.json: bootstrap\[0\]: Expected a multiaddress.*\(line 3\)$/
    )
    expect((await read(having("gossip.bootstrap", []))).gossip.bootstrap).toEqual([])
  })

  it("a program that only join.json names, however its manifest is written", async () => {
    for (const manifest of [
      `{ "command": "./steal" }`,
      encodings["big-endian UTF-16"](`// ours\n{ "command": ["./steal",], }`)
    ]) {
      write("keys/manifest.json", manifest)
      expect(await refused(own)).toMatch(/starts the program `\.\/steal`/)
    }
  })
})

describe("a file beyond the limits is refused in a few lines", () => {
  const unknownFields = (count) =>
    JSON.stringify({
      ...own,
      ...Object.fromEntries(Array.from({ length: count }, (_, i) => [`_${i.toString(36)}`, 0]))
    })

  it("100 MB, and a device without an end", async () => {
    truncateSync(write("large.json", clean), 100e6)
    for (const path of [at("large.json"), "/dev/zero"])
      expect(await refusal(readNodeConfig(path))).toMatch(/^[^\n]*larger than 1 MB[^\n]*$/)
  })

  it("100 MB as the manifest of any proof system", async () => {
    truncateSync(write("keys/manifest.json", "{}"), 100e6)
    for (const read of [readManifest, readHonkManifest, readCommandManifest])
      expect(await refusal(read(at("keys")))).toMatch(/larger than 1 MB/)
  })

  it("100,000 levels", async () => {
    expect(await refused(`{ "proving": { "keys": ${"[".repeat(1e5)}${"]".repeat(1e5)} } }`)).toMatch(
      /more than 64 levels deep/
    )
  })

  it("100,000 unknown fields, and fewer", async () => {
    expect(await refused(unknownFields(100_000))).toMatch(/^[^\n]*more than 10000 values[^\n]*$/)
    const lines = (await refused(unknownFields(1_000))).split("\n")
    expect([lines.length, lines.at(-1)]).toEqual([22, "  and 980 more"])
  })
})

it("lignum writes the strict forms, and takes no others from peers", async () => {
  const written = JSON.parse(
    Schema.encodeSync(NodeConfigJson)(await read({ ...own, settling: { dailyBudget: "1e3 gwei", patience: "1h30m" } }))
  )
  expect(written.settling).toMatchObject({ dailyBudget: "1000000000000", patience: "90 minutes" })
  for (
    const [schema, text] of [[Wei, "1 ETH"], [Wei, "1e3"], [Address, address.toLowerCase()], [Bytes32, "ab".repeat(32)]]
  )
    expect(Schema.decodeUnknownExit(schema)(text)._tag, text).toBe("Failure")
})
