import { existsSync, readFileSync, statSync } from "node:fs"
import { expect, it } from "vitest"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { encodeCopy, readHeard, storeHeard, writeCopyFile } from "../../../src/chains/link/CopyFiles.ts"
import { refusal, run, useFolder } from "../../support/files.ts"
import { joinWith, keys } from "./whole.ts"

const { at, write } = useFolder()

const signed = { publicKey: keys[0], message: "first", signature: "0x01" }
const heard = { announcements: [signed], signingServer: "http://team.example", ownConfirmations: 3 }

it.each([
  ["an announcement", { ...heard, announcements: [{ ...signed, message: "second" }] }],
  ["the signing server", { ...heard, signingServer: "http://other.example" }],
  ["the file's own confirmations", { ...heard, ownConfirmations: 0 }]
])("a change of %s is stored, for the owner alone", async (_, next) => {
  write("join.announcements", heard)
  await run(storeHeard(at("join.json"), next))
  expect(await run(readHeard(at("join.json")))).toEqual(next)
  expect(statSync(at("join.announcements")).mode & 0o777).toBe(0o600)
})

it("unchanged announcements are not written again", async () => {
  const path = write("join.announcements", JSON.stringify(heard))
  await run(storeHeard(at("join.json"), heard))
  expect(readFileSync(path, "utf8")).toBe(JSON.stringify(heard))
})

it.each([
  ["missing", undefined],
  ["cut off", JSON.stringify(heard).slice(0, -1)],
  ["of another form", { ...heard, announcements: [{}] }]
])("a join.announcements that is %s counts as empty", async (_, content) => {
  if (content) write("join.announcements", content)
  expect(await run(readHeard(at("join.json")))).toEqual({ announcements: [] })
})

it("a copy with a peer address that a node would refuse is not encoded", async () => {
  const copy = new JoinFile({ ...joinWith(), bootstrap: ["/no/address"] })
  expect(await refusal(encodeCopy(at("join.json"), copy))).toMatch(/the next .*join\.json.*bootstrap/s)
  expect(existsSync(at("join.json"))).toBe(false)
})

it("a failed write names the file", async () => {
  const path = `${write("file", "")}/join.json`
  expect(await refusal(writeCopyFile(path, {}))).toContain(path)
})
