/** What a team's link brings of its proving-key folders, and what its server gives out (LK-9, LK-10). */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { hash } from "node:crypto"
import { chmodSync, cpSync, rmSync, symlinkSync, truncateSync } from "node:fs"
import { isLink, parseLink } from "../../../src/chains/link/Origin.ts"
import { writeMockKeys } from "../../../src/devnet/MockKeys.ts"
import { devnetKeysDirectory } from "../../../src/proofs/keys/CircuitManifest.ts"
import { publishedLinkOf } from "../../../src/rollup/link/Link.ts"
import { makeAbout } from "../../../src/rollup/locate/DescribeRollup.ts"
import { join } from "../../cli/launch/newProver.ts"
import { teamWithKeys, writeCommandKeys } from "./keyFolders.ts"

const usual = ["StandInVerifier.sol", "manifest.json", "prover.mjs"]
const privateKey = `0x${"5e".repeat(32)}\n`

it("a pasted link keeps its digest, and a digest that is cut off is refused", () => {
  const fingerprint = "b0".repeat(16)
  const digest = "d1".repeat(32)
  const plain = `http://team.example:4600/#${fingerprint}`
  const link = `${plain}-${digest}`
  for (const pasted of [link, `<${link}>.`, `"${link}?utm=1"`, link.replace("#", "%23"), link.toUpperCase()]) {
    expect(parseLink(pasted), pasted).toEqual({ ...parseLink(plain), digest })
  }
  for (const cut of [link.slice(0, -1), link.slice(0, -60), `${link}0`]) {
    expect([isLink(cut), parseLink(cut)]).toEqual([true, undefined])
  }
  expect(isLink(link.replace("http://", ""))).toBe(true)
})

it.live("LK-9: the digest is the index's hash, and covers content, names and the executable bit", () =>
  Effect.gen(function*() {
    const { at, get, publish, write } = yield* teamWithKeys
    const { digest, files, warning } = yield* publish
    expect([Object.keys(files), warning]).toEqual([usual, ""])
    expect(hash("sha256", (yield* get(digest)).text)).toBe(digest)
    expect((yield* publish).digest).toBe(digest)
    const digests = new Set([digest])
    const changes = [
      () => write("keys/bin/prove", "1"),
      () => write("keys/bin/prove", "2"),
      () => chmodSync(at("keys/bin/prove"), 0o755),
      () => symlinkSync("bin/prove", at("keys/alias"))
    ]
    for (const change of changes) digests.add((change(), yield* publish).digest)
    expect(digests.size).toBe(5)
    const last = yield* publish
    expect(last.files["alias"]).toEqual({ ...last.files["bin/prove"], name: "alias" })
  }))

it.live("secrets and leftovers stay behind, with a warning that names each", () =>
  Effect.gen(function*() {
    const { at, get, publish, write } = yield* teamWithKeys
    const secrets = {
      ".env": "TOKEN=1",
      ".git/config": "url",
      "l1.key": "key",
      "db-password.txt": "hunter2",
      "toxic-waste.bin": "tau",
      "sub/deployer": privateKey,
      "tls.pem": "-----BEGIN EC PRIVATE KEY-----",
      "account.json": `{"crypto":{"ciphertext":"00"}}`,
      "service.env": "RPC=https://l1.example/abc",
      "service.token": "abc",
      "network.json": `{"privateKey":"${privateKey}"}`,
      "settings.toml": `API_KEY = "a1b2c3d4e5f6a7b8c9"`,
      "database.txt": "postgres://prover:hunter2@db.example/proofs",
      "deploy.sh": `export DEPLOYER_KEY=${privateKey}`,
      "sender.json": `{"key":"${privateKey}"}`,
      "start.sh": `prover --private-key ${privateKey}`,
      "headers": "Authorization: Bearer a1b2c3d4e5f6a7b8c9",
      "provider.txt": "https://l1.example/v2/a1b2c3d4e5f6a7b8c9d0e1",
      "pot12.ptau": "powers",
      "__pycache__/a.pyc": "code"
    }
    for (const [name, content] of Object.entries(secrets)) write(`keys/${name}`, content)
    write("keys/login", "abc", 0o600)
    write("keys/read.mjs", "const token = process.env.PROVING_SERVICE_TOKEN")
    write("keys/tokens.json", JSON.stringify({ gasToken: privateKey.slice(0, 42), verifyingKey: privateKey }))
    symlinkSync(".git/config", at("keys/innocent"))
    write("keys/proving.key", Buffer.alloc(20_000), 0o600)
    const { digest, files, notes, warning } = yield* publish
    expect(Object.keys(files)).toEqual([...usual, "proving.key", "read.mjs", "tokens.json"])
    expect(notes).toEqual([expect.stringContaining(`can now fetch keys: ${Object.keys(files).join(", ")}`)])
    expect((yield* publish).notes).toEqual([])
    for (const name of [...Object.keys(secrets), "login", "innocent"]) expect(warning).toContain(name.split("/")[0])
    for (const path of [hash("sha256", privateKey), "l1.key", "..%2F..%2Fjoin.json", "__proto__"]) {
      expect((yield* get(`${digest}/${path}`)).status).toBe(404)
    }
    for (const path of ["..%2Fjoin", "current", "0".repeat(64)]) expect((yield* get(path)).status).toBe(404)
  }))

it.live("of Groth16 keys, only the files that the manifest lists travel", () =>
  Effect.gen(function*() {
    const { at, list, publish, write } = yield* teamWithKeys
    cpSync(devnetKeysDirectory, at("groth16"), { recursive: true })
    write("groth16/block_0001.zkey", "a contribution")
    list(["groth16"])
    const circuits = ["ancestry", "block"].flatMap((name) =>
      ["vkey.json", "wasm.br", "zkey.br"].map((it) => `${name}.${it}`)
    )
    expect(Object.keys((yield* publish).files)).toEqual([...circuits, "manifest.json"])
  }))

it.live.each([
  ["a link out of it", ({ at }) => symlinkSync("../join.json", at("keys/a")), /a is a link to .* outside the folder/],
  ["a link to a folder", ({ at, write }) => (write("keys/b/c", ""), symlinkSync("b", at("keys/a"))), /a is neither/],
  ["a broken link", ({ at }) => symlinkSync("none", at("keys/a")), /a is neither/],
  ["an odd name", ({ write }) => write("keys/a\\b", ""), /the name a\\b does not work/],
  ["names that differ by case", ({ write }) => write("keys/Prover.mjs", ""), /more than case/],
  ["a program that looks secret", ({ at }) => chmodSync(at("keys/prover.mjs"), 0o600), /needs prover.mjs, which only/],
  ["the team's own files", ({ write }) => write("keys/rollup.json", "{}"), /a folder of their own/],
  ["9 GiB", ({ at, write }) => (write("keys/a", ""), truncateSync(at("keys/a"), 9 * 2 ** 30)), /over 8 GiB/]
])("a folder with %s does not travel, and the team learns why", ([, spoil, reason]) =>
  Effect.gen(function*() {
    const team = yield* teamWithKeys
    yield* team.publish
    spoil(team)
    expect(yield* team.publish).toMatchObject({ digest: undefined, warning: expect.stringMatching(reason) })
  }))

it.live("LK-10: a later measurement ends no link, and any other change ends the serving of that file", () =>
  Effect.gen(function*() {
    const { at, get, publish, write } = yield* teamWithKeys
    write("keys/measurement.json", "{ \"first\": 1 }")
    write("keys/data", "0123456789")
    const first = yield* publish
    const fetchFirst = (name: string, headers?) => get(`${first.digest}/${first.files[name].sha256}`, headers)
    write("keys/measurement.json", "{ \"second\": 2 }")
    expect((yield* fetchFirst("measurement.json")).text).toBe("{ \"first\": 1 }")
    expect((yield* publish).digest).not.toBe(first.digest)
    expect((yield* fetchFirst("measurement.json")).text).toBe("{ \"first\": 1 }")
    expect(yield* fetchFirst("data", { range: "bytes=7-" })).toEqual({ status: 206, text: "789" })

    write("secret", "9876543210")
    rmSync(at("keys/data"))
    symlinkSync("../secret", at("keys/data"))
    expect(yield* fetchFirst("data")).toEqual({ status: 410, text: expect.stringContaining("for the current link") })
  }))

it.live("lignum's own mock gets no digest, and a successor's folder follows the active one", () =>
  Effect.gen(function*() {
    const { at, list, publish } = yield* teamWithKeys
    yield* Effect.provide(writeMockKeys(at("mock")), NodeServices.layer)
    list(["mock"])
    expect(yield* publish).toMatchObject({ digest: undefined, warning: "" })
    yield* writeCommandKeys(at("next"), 2)
    list(["keys"])
    list(["next"], "join.next.json")
    expect((yield* publish).folders.map(({ verifyingKeys }) => Number(verifyingKeys))).toEqual([1, 2])
  }))

it.live("the printed link and the link's page have the current digest", () =>
  Effect.gen(function*() {
    const { at, publish } = yield* teamWithKeys
    const { digest } = yield* publish
    const link = publishedLinkOf(at("join.json"), join, "https://team.example")
    expect(parseLink(link)).toMatchObject({ server: "https://team.example", digest })
    const about = yield* makeAbout({ join, joinPath: at("join.json") })
    expect(yield* about(link.split("#")[1])).toMatchObject({ digest, isFingerprintValid: true })
  }))
