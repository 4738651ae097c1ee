// @module-tag realtime
/** The records in `published-keys`, and what a link's server gives out by them (LK-10). */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { hash } from "node:crypto"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { streamLimits } from "../../../src/platform/net/JsonAnswers.ts"
import { keyRoutes } from "../../../src/rollup/link/KeyRoutes.ts"
import {
  beginPublishing,
  isPublishing,
  readCurrentDigest,
  storePublication
} from "../../../src/rollup/link/PublishedKeys.ts"

const contents = { active: { "sub/key": "0123456789", "empty": "" }, next: { key: "n" } }
const sha256 = (text: string) => hash("sha256", text)
const index = JSON.stringify({
  folders: Object.values(contents).map((files) => ({
    system: "team",
    verifyingKeys: `0x${"01".repeat(32)}`,
    files: Object.entries(files).map(([name, text]) => {
      return { name, size: text.length, sha256: sha256(text), isExecutable: false }
    })
  }))
})
const digest = sha256(index)
const publication = { index, folders: Object.keys(contents), kept: {} }

const newTeam = Effect.gen(function*() {
  const root = fs.mkdtempSync(join(tmpdir(), "lignum-routes-"))
  yield* Effect.addFinalizer(() => Effect.sync(() => fs.rmSync(root, { recursive: true })))
  const at = (...names) => join(root, ...names)
  const store = (record) => Effect.provide(storePublication(at("join.json"), record), NodeFileSystem.layer)
  return { at, joinPath: at("join.json"), store }
})

const newServer = Effect.gen(function*() {
  const { at, joinPath, store } = yield* newTeam
  for (const [folder, files] of Object.entries(contents)) {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(at(folder, name)), { recursive: true })
      fs.writeFileSync(at(folder, name), text)
    }
  }
  const url = yield* listenHttp(keyRoutes(joinPath), { host: "127.0.0.1", port: 0 }, streamLimits)
  yield* store(publication)
  const get = (path: string, headers = {}) =>
    Effect.promise(async () => {
      const response = await fetch(`${url}/keys/${path}`, { headers })
      return { status: response.status, type: response.headers.get("content-type"), text: await response.text() }
    })
  return { at, get, getFile: (text, headers?) => get(`${digest}/${sha256(text)}`, headers), store }
})

const refusal = (status: number, reason: string) => ({ status, text: expect.stringContaining(reason) })

it.live("a team is publishing from `beginPublishing` on, which it may repeat", () =>
  Effect.gen(function*() {
    const { at, joinPath } = yield* newTeam
    expect(isPublishing(joinPath)).toBe(false)
    yield* Effect.provide(Effect.andThen(beginPublishing(joinPath), beginPublishing(joinPath)), NodeFileSystem.layer)
    expect([isPublishing(joinPath), fs.readdirSync(at())]).toEqual([true, ["published-keys"]])
  }))

it.live("the current digest is the last one stored, and none if its file is removed or damaged", () =>
  Effect.gen(function*() {
    const { at, joinPath, store } = yield* newTeam
    const digests = []
    for (const record of [undefined, publication, { ...publication, index: "{}" }, undefined]) {
      yield* store(record)
      digests.push(readCurrentDigest(joinPath))
    }
    expect(digests).toEqual([undefined, digest, sha256("{}"), undefined])
    expect(fs.readdirSync(at("published-keys"))).toEqual([`${digest}.json`, `${sha256("{}")}.json`].toSorted())
    fs.writeFileSync(at("published-keys/current"), digest.slice(1))
    expect(readCurrentDigest(joinPath)).toBeUndefined()
  }))

it.live("storing the same publication again writes nothing, so that it works on a full disk", () =>
  Effect.gen(function*() {
    const { at, store } = yield* newTeam
    yield* store(publication)
    const paths = ["current", `${digest}.json`].map((name) => at("published-keys", name))
    for (const path of paths) fs.utimesSync(path, 0, 0)
    yield* store(publication)
    expect(paths.map((path) => fs.statSync(path).mtimeMs)).toEqual([0, 0])
  }))

it.live("LK-10: the server sends the index, and each folder's files whole or from a byte on", () =>
  Effect.gen(function*() {
    const { get, getFile } = yield* newServer
    expect(yield* get(digest)).toEqual({ status: 200, type: "application/json", text: index })
    for (const text of ["0123456789", "", "n"]) expect(yield* getFile(text)).toMatchObject({ status: 200, text })
    expect(yield* getFile("0123456789", { range: "bytes=9-" })).toMatchObject({ status: 206, text: "9" })
  }))

it.live("LK-10: the server refuses an unknown digest or hash, and a record that is not named by a digest", () =>
  Effect.gen(function*() {
    const { at, get, getFile } = yield* newServer
    fs.copyFileSync(at(`published-keys/${digest}.json`), at("published-keys/copy.json"))
    fs.writeFileSync(at(`published-keys/${sha256("damaged")}.json`), "{}")
    for (const path of ["copy", sha256("unknown"), sha256("damaged"), `${sha256("unknown")}/${sha256("n")}`]) {
      expect(yield* get(path)).toMatchObject(refusal(404, "has published no proving-key folder with the link's digest"))
    }
    expect(yield* getFile("unknown")).toMatchObject(refusal(404, "the index has no file with this hash"))
  }))

it.live("LK-10: a file that was sent before is refused while it is changed or missing", () =>
  Effect.gen(function*() {
    const { at, getFile } = yield* newServer
    const path = at("next/key")
    const gone = refusal(410, "the server's key is missing, unreadable or changed")
    expect(yield* getFile("n")).toMatchObject({ status: 200, text: "n" })
    // A coarse clock can give two writes the same ctime.
    const { ctimeMs } = fs.statSync(path)
    do fs.writeFileSync(path, "x")
    while (fs.statSync(path).ctimeMs === ctimeMs)
    expect(yield* getFile("n")).toMatchObject(gone)
    fs.rmSync(path)
    expect(yield* getFile("n")).toMatchObject(gone)
    fs.mkdirSync(path)
    expect(yield* getFile("n")).toMatchObject(gone)
    fs.rmdirSync(path)
    fs.writeFileSync(path, "n")
    expect(yield* getFile("n")).toMatchObject({ status: 200, text: "n" })
  }))

it.live("LK-10: the server follows a folder that is published again from another path, and sends kept content", () =>
  Effect.gen(function*() {
    const { at, getFile, store } = yield* newServer
    fs.renameSync(at("next"), at("moved"))
    fs.rmSync(at("active/sub/key"))
    expect((yield* getFile("n")).status).toBe(410)
    yield* store({ index, folders: ["active", at("moved")], kept: { [sha256("0123456789")]: btoa("0123456789") } })
    for (const text of ["n", "0123456789"]) expect(yield* getFile(text)).toMatchObject({ status: 200, text })
  }))
