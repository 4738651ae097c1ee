/** Which files of a proving-key folder a link brings (LK-9). The folders have stand-ins for keys and programs. */
import { Effect } from "effect"
import { hash } from "node:crypto"
import { chmodSync, linkSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { indexFolder } from "../../../src/rollup/link/FolderIndex.ts"

const hex = "5e".repeat(32)
const token = "abcdefgh1jklmnop"
const verifyingKeys = `0x${"01".repeat(32)}`
const command = { system: "team", command: ["./prove"], verifier: "V.sol", verifyingKeys, developmentOnly: true }

/** Writes a folder with a manifest and these files, and returns a function that gives the path of a name in it. */
const writeFolder = (files = {}, manifest = command) => {
  const root = mkdtempSync(join(tmpdir(), "lignum-index-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const at = (name = "") => join(root, "keys", name)
  for (const [name, content] of Object.entries({ "manifest.json": JSON.stringify(manifest), ...files })) {
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), content)
    chmodSync(at(name), 0o644)
  }
  return at
}

const emptyFiles = (names) => Object.fromEntries(names.map((name) => [name, ""]))
const refusalOf = async (at) => (await Effect.runPromise(Effect.flip(indexFolder(at())))).message

/** Returns the names that travel beside the manifest, and the reasons for those that stay behind. */
const select = async (at) => {
  const { entry, leftOut } = await Effect.runPromise(indexFolder(at()))
  const names = entry.files.map(({ name }) => name).filter((name) => name !== "manifest.json")
  return { names, leftOut: Object.fromEntries(leftOut) }
}

it("lists the files by path, each with its size, its hash and its owner's executable bit", async () => {
  const at = writeFolder({ "a/b": "one", "a.b": "three", "B": "" })
  chmodSync(at("a/b"), 0o744)
  chmodSync(at("a.b"), 0o655)
  symlinkSync("keys", at("../alias"))
  const files = [["B", ""], ["a.b", "three"], ["a/b", "one"], ["manifest.json", JSON.stringify(command)]].map((
    [name, text]
  ) => ({ name, size: text.length, sha256: hash("sha256", text), isExecutable: name === "a/b" }))
  const { entry } = await Effect.runPromise(indexFolder(at("../alias")))
  expect(entry).toEqual({ system: "team", verifyingKeys, files })
})

describe("a file stays behind", () => {
  it.each([
    ["is hidden", [".a", "sub/.a"], ["a.b", "sub/a."]],
    [
      "is named like a secret",
      ["validator.key", "sub/My-SECRET.txt", "toxic", "entropy.bin", "mnemonic", "env", "a.env", "token", "a.token"],
      ["a.environment", "env.json", "gastoken", "proving.key", "venv"]
    ],
    [
      "is a leftover",
      ["__pycache__", "sub/__pycache__", "a.log", "a.ptau", "a.tmp", "a.bak"],
      ["__pycache__a", "a.log.txt", "a__pycache__", "catalog"]
    ]
  ])("if it %s", async (reason, staying, travelling) => {
    expect(await select(writeFolder(emptyFiles([...staying, ...travelling])))).toEqual({
      names: travelling,
      leftOut: Object.fromEntries(staying.map((name) => [name, reason]))
    })
  })

  it("if it is a link to a file that stays behind, or into a folder that does", async () => {
    const at = writeFolder({
      ".git/config": "",
      "secrets/sub/login": "",
      "toxic.bin": "",
      "wallet": hex,
      "old.bak/a": ""
    })
    const links = { a: ".git/config", b: "secrets/sub/login", c: "toxic.bin", d: "wallet", e: "old.bak/a" }
    for (const [name, target] of Object.entries(links)) symlinkSync(target, at(name))
    expect(await select(at)).toMatchObject({
      names: [],
      leftOut: {
        a: "is hidden",
        b: "is named like a secret",
        c: "is named like a secret",
        d: "seems to hold a secret",
        e: "is a leftover"
      }
    })
  })

  it("if it is a link whose own name is that of a secret", async () => {
    const at = writeFolder({ a: "" })
    symlinkSync("a", at("validator.key"))
    expect(await select(at)).toEqual({ names: ["a"], leftOut: { "validator.key": "is named like a secret" } })
  })

  it("if only its owner may read it, unless the same holds for the manifest", async () => {
    const at = writeFolder({ group: "", others: "", owner: "" })
    for (const [name, mode] of Object.entries({ group: 0o640, others: 0o604, owner: 0o711 })) chmodSync(at(name), mode)
    expect(await select(at)).toEqual({ names: ["group", "others"], leftOut: { owner: "only its owner may read" } })
    chmodSync(at("manifest.json"), 0o600)
    expect(await select(at)).toEqual({ names: ["group", "others", "owner"], leftOut: {} })
  })

  it("for its content only up to 16 KiB", async () => {
    const at = writeFolder({ small: hex.padEnd(16_384), large: hex.padEnd(16_385) })
    expect(await select(at)).toEqual({ names: ["large"], leftOut: { small: "seems to hold a secret" } })
  })

  it.each([
    [
      "a private key or a keystore",
      [
        hex,
        `0x${hex}`,
        ` \n${hex.toUpperCase()}\r\n`,
        "-----BEGIN PRIVATE KEY-----",
        `"ciphertext":`,
        `"ciphertext"  :`
      ],
      [`sum ${hex}`, `${hex}  a.zkey`, hex.slice(1), `${hex}0`, "-----BEGIN PUBLIC KEY-----", `["ciphertext"]`]
    ],
    [
      "a setting that is named like a credential",
      [
        ...["private", "api", "deployer", "signer", "wallet", "l1", "eth"].map((name) => `${name}Key=${token}`),
        ...["key", "mySecret", "TOKEN", "password", "bearer", "apis-key"].map((name) => `${name}=${token}`),
        `API_OF_THE_SERVICE_KEY=${token}`,
        `TOKEN_OF_THE_SERVICE=${token}`
      ],
      [`verifyingKey=${token}`, `keyHash=${token}`, `api${"_".repeat(22)}key=${token}`]
    ],
    [
      "a credential in any notation",
      [
        ...[":", "  =  ", "\": \"", "'='", " ", "   "].map((separator) => `token${separator}${token}`),
        ...["1bcdefghijklmnop", "ab+cd/ef-gh_ijk1", `0x${hex}`, `0x${hex.slice(0, 41)}`].map((it) => `token=${it}`)
      ],
      [`token=${token.slice(1)}`, "token = readTokenFromTheFile()", `token=0x${hex.slice(0, 40)}`, `token(${token})`]
    ],
    [
      "a provider's URL with its key",
      ["a".repeat(19) + "1", `${"a-".repeat(19)}a1"`].map((key) => `wss://l1.example/v3/${key}`),
      ["1".repeat(19), "1".repeat(41), "a".repeat(20), `${token}abcd/a`, `${token}abcd.zip`].map((path) =>
        `https://files.example/v3/${path}`
      )
    ],
    [
      "a URL with a password",
      ["postgres://prover:hunter@db.example"],
      ["postgres://$USER:$PASS@db.example", "http://host.example:80/a@b", "ssh://git@host.example"]
    ]
  ])("if it holds %s", async (_, secrets, others) => {
    const contents = [...secrets, ...others]
    const { leftOut } = await select(writeFolder({ ...contents }))
    expect(Object.keys(leftOut).map((name) => contents[name])).toEqual(secrets)
  })
})

describe("UltraHonk keys", () => {
  const keyFile = (file) => ({ file, bytes: 0, sha256: hex, storedBytes: 0, storedSha256: hex })
  const circuit = (name) => ({ program: keyFile(`${name}.json`), verifyingKey: keyFile("shared.vk"), keyHash: hex })
  const manifest = {
    version: 3,
    system: "ultrahonk",
    developmentOnly: true,
    parameters: { program: "main.nr" },
    blockGates: 1,
    maxHeaders: 1,
    maxAppended: 0,
    circuits: { block: circuit("block"), merge: circuit("merge"), settle: circuit("settle") },
    verifier: keyFile("verifier.hex"),
    verifyingKeysHash: verifyingKeys
  }
  const listed = ["block.json", "merge.json", "settle.json", "shared.vk", "verifier.hex"]

  it("bring each listed file once, the verifier's source and the measurement, and nothing else", async () => {
    const names = [...listed, "HonkVerifier.sol", "measurement.json"]
    const at = writeFolder(emptyFiles([...names, "main.nr", "setup.dat"]), { ...manifest, note: { file: 7 } })
    expect(await select(at)).toEqual({ names: names.toSorted(), leftOut: {} })
  })

  it("do not travel if a listed file is missing, or is a link out of the folder", async () => {
    const at = writeFolder({ ...emptyFiles(listed.slice(1)), "../keys-old/a": "" }, manifest)
    expect(await refusalOf(at)).toContain("block.json is neither a plain file nor a link to one")
    symlinkSync("../keys-old/a", at("block.json"))
    expect(await refusalOf(at)).toMatch(/^block.json is a link to .*keys-old\/a, outside the folder/)
  })
})

describe("a command's folder", () => {
  it.each([
    ["its verifier", { verifier: "V.tmp" }, "V.tmp", "V.tmp, which is a leftover"],
    ["an argument", { command: ["node", "./.bin/prove"] }, ".bin/prove", ".bin, which is hidden"],
    ["its manifest", { command: ["prove", "--token", `--token=${token}`] }, "a", "manifest.json, which seems to hold"]
  ])("does not travel without %s", async (_, fields, name, reason) => {
    expect(await refusalOf(writeFolder({ [name]: "" }, { ...command, ...fields }))).toContain(
      `manifest needs ${reason}`
    )
  })

  it("travels without a command, as a library's does", async () => {
    const at = writeFolder({ "V.sol": "", "a.log": "" }, { ...command, command: undefined })
    expect(await select(at)).toEqual({ names: ["V.sol"], leftOut: { "a.log": "is a leftover" } })
  })

  it.each(["rollup.json", "join.json", "prover.json"])("does not travel if it has a %s", async (name) => {
    expect(await refusalOf(writeFolder({ [name]: "{}" }))).toContain("Give the proving keys a folder of their own")
  })

  it("does not travel with 10,001 files", async () => {
    const at = writeFolder({ 0: Buffer.alloc(16_385) })
    for (let name = 1; name < 10_000; name++) linkSync(at("0"), at(`${name}`))
    expect(await refusalOf(at)).toBe("it has over 10000 files. Bundle its program")
  })
})
