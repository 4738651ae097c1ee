/** A team's manifest, verifier and `join.json` can name none of the operator's files. */
import { Effect } from "effect"
import { cpSync, rmSync, symlinkSync } from "node:fs"
import { expect, it } from "vitest"
import { findJoinFolder } from "../../../src/chains/JoinFolders.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { readScheduleFile } from "../../../src/proofs/command/ScheduleFile.ts"
import { readKeyFolder } from "../../../src/proofs/KeyFolder.ts"
import { devnetKeysDirectory, readKeyFile } from "../../../src/proofs/keys/CircuitManifest.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const key = `0x${"5e".repeat(32)}`
const code = `0x${"60".repeat(40)}`

const writeManifest = (folder, verifier = "verifier.hex") => {
  write("node/l1.key", key)
  write("node/code.hex", code)
  write(`${folder}/manifest.json`, { system: "own", verifier, verifyingKeys: toHex32(1n), developmentOnly: true })
}

const link = (name, target) => symlinkSync(target, at(name))

/** Returns the message of an effect's failure, which must not have the key. */
const refusalOf = async (effect) => {
  const { message } = await run(Effect.flip(effect))
  expect(message).not.toContain(key.slice(2, 20))
  return message
}

it.each([
  ["a path upwards", () => "../code.hex", /outside the folder/],
  ["an absolute path", () => at("node/code.hex"), /outside the folder/],
  ["a link", () => (link("node/keys/a.hex", "../code.hex"), "a.hex"), /leads to .*code\.hex, outside/],
  ["a linked folder", () => (link("node/keys/up", ".."), "up/code.hex"), /leads to .*code\.hex, outside/],
  ["a source that is a link", () => (link("node/keys/A.sol", "../l1.key"), "A.sol"), /outside the folder/],
  [
    "a password inside the folder",
    () => (write("node/keys/password", code), "password"),
    /named like a file with a secret/
  ],
  ["a key inside the folder", () => (write("node/keys/mine", key), "mine"), /like a private key/]
])("a verifier is refused if it is %s", async (_, prepare, reason) => {
  writeManifest("node/keys")
  writeManifest("node/keys", prepare())
  expect(await refusalOf(readVerifierCode(at("node/keys")))).toMatch(reason)
})

it.each([
  () => "../l1.key",
  () => at("node/l1.key"),
  () => "./linked.sol",
  ...["lignum", "solady", "@openzeppelin/contracts", "contracts"].map((library) => () => {
    return `${library}/${"../".repeat(20)}${at("node/l1.key")}`
  })
])("a verifier's source cannot import a file outside its folder (%#)", async (imported) => {
  writeManifest("node/keys", "A.sol")
  link("node/keys/linked.sol", "../l1.key")
  write("node/keys/A.sol", `import "${imported()}";\ncontract A {}`)
  expect(await refusalOf(readVerifierCode(at("node/keys")))).toMatch(/outside the folder/)
})

it("links may stay inside the folder, and the operator may link the folder itself", async () => {
  writeManifest("store/v1")
  write("store/v1/data/verifier.hex", code)
  link("store/v1/verifier.hex", "data/verifier.hex")
  link("node/keys", "../store/v1")
  expect((await run(readVerifierCode(at("node/keys")))).contracts[0].data()).toBe(code)
})

it("the files with fixed names cannot be links to other files either", async () => {
  writeManifest("node/keys")
  for (const name of ["schedule.json", "block.vk"]) link(`node/keys/${name}`, "../l1.key")
  expect(await refusalOf(readScheduleFile(at("node/keys")))).toMatch(/outside the folder/)
  expect(await refusalOf(readKeyFile(at("node/keys"), { file: "block.vk" }))).toMatch(/outside the folder/)
  rmSync(at("node/keys/manifest.json"))
  link("node/keys/manifest.json", "../l1.key")
  expect(await refusalOf(readKeyFolder(at("node/keys")))).toMatch(/outside the folder/)
})

it("a folder is refused if it is a link to a folder above it, or has the home folder", async () => {
  for (const folder of ["node", "home"]) writeManifest(folder)
  link("node/keys", ".")
  expect(await refusalOf(readKeyFolder(at("node/keys")))).toMatch(/above itself/)
  link("node/other", "../home")
  expect(await refusalOf(readKeyFolder(at("node/other")))).toMatch(/your home folder/)
})

it("a devnet of another installation leads to this one's development keys, and never to the other's files", async () => {
  const find = (field, name) => findJoinFolder(at("node/join.json"), field, name)
  const other = "other/lignum/circuits/keys/devnet"
  writeManifest(other)
  expect(await run(find("keys", at(other)))).toBe(devnetKeysDirectory)
  expect(await refusalOf(find("setup", at(other)))).toMatch(/outside the folder/)
  const beside = at("node/circuits/keys/devnet")
  expect(await run(find("keys", beside))).toBe(beside)
})

it("join.json names only folders beside it or lignum's own, and no setup with a program", async () => {
  const find = (field, name) => findJoinFolder(at("node/join.json"), field, name)
  writeManifest("other/keys")
  link("node/linked", "../other/keys")
  cpSync(at("node/code.hex"), at("node/setup/bb"))
  for (const name of ["../other/keys", at("other/keys"), "linked"]) {
    expect(await refusalOf(find("keys", name))).toMatch(/outside the folder.*--keys/)
  }
  expect(await refusalOf(find("keys", "."))).toMatch(/the one that has this file/)
  write("node/points/bn254_g1.dat", "")
  link("node/points/bn254_g2.dat", "../l1.key")
  expect(await refusalOf(find("setup", "points"))).toMatch(/outside the folder/)
  expect(await refusalOf(find("setup", "setup"))).toMatch(/has a program.*`proving\.setup`/)
  expect(await run(Effect.all([find("keys", "keys"), find("keys", devnetKeysDirectory), find("setup", "crs")])))
    .toEqual([at("node/keys"), devnetKeysDirectory, at("node/crs")])
})
