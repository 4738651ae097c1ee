/** What root writes into a service's folder belongs to the service. These tests need root. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { chmodSync, chownSync, linkSync, lstatSync, readdirSync, symlinkSync } from "node:fs"
import { writeJson } from "../../../src/platform/config/ConfigurationFile.ts"
import { publishFolder } from "../../../src/platform/files/DurableFile.ts"
import { tryLockFile } from "../../../src/platform/files/FileLock.ts"
import { appendToLog } from "../../../src/platform/files/LogFile.ts"
import { passToOwner } from "../../../src/platform/files/Ownership.ts"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { backUpDatabase } from "../../../src/platform/sql/backup/Requests.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { loadIdentity } from "../../../src/prover/gossip/libp2p/Identity.ts"
import { makeDataFolder } from "../../../src/prover/node/NodeFiles.ts"
import { announceIn } from "../../../src/prover/rpc/Announcement.ts"
import { keepCopy } from "../../../src/rollup/decisions/ReplacedFiles.ts"
import { witnessFolder } from "../../../src/rollup/ledger/WitnessFolder.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const service = 65534
const give = (name) => chownSync(at(name), service, service)
const listFiles = () => readdirSync(at("."), { recursive: true })
const listFilesOfRoot = () => listFiles().filter((name) => lstatSync(at(name)).uid === 0).toSorted()

const test = (name, body) => it.live(name, () => Effect.provide(Effect.gen(body), NodeServices.layer))

describe.skipIf(process.geteuid() !== 0)("root, which only a run as root can test,", () => {
  test("leaves no file of its own in a service's folder", function*() {
    give(".")
    yield* makeDataFolder(at("data/prover"))
    yield* Layer.build(layerSqlite(at("data/prover/node.db"), { exclusive: true }))
    yield* backUpDatabase(at("data/prover/node.db"))
    yield* loadIdentity(at("data/prover/peer.key"))
    yield* announceIn(at("data/prover/api.url"), "url")
    yield* scratchFolder(at("data/prover"))
    yield* writeJson(at("links/a/join.json"), {}, 0o600)
    yield* keepCopy(at("links/a/join.json"), "old")
    yield* witnessFolder(at("witnesses")).put(1, Stream.make(new Uint8Array(8)))
    tryLockFile(at("lignum.lock")).close()
    for (const line of ["first", "second"]) appendToLog(at("logs/up.log"), line, 8)
    write("draft/inner/key", "")
    yield* Effect.promise(() => publishFolder(at("draft"), at("keys")))
    expect(listFiles().length).toBeGreaterThan(20)
    expect(listFilesOfRoot()).toEqual([])
  })

  test("keeps the owner of a file in its own folder, and gives that owner the backups", function*() {
    yield* Effect.scoped(Layer.build(layerSqlite(at("ledger.db"))))
    write("prover.json", "{}")
    for (const name of ["ledger.db", "prover.json"]) give(name)
    yield* backUpDatabase(at("ledger.db"))
    for (const name of ["prover.json", "other.json"]) yield* writeJson(at(name), {})
    expect(listFilesOfRoot()).toEqual(["other.json"])
  })

  test("gives a service no backup in a folder of root's to which it has made a link", function*() {
    write("private/secret", "")
    write("service/notes", "")
    give("service")
    yield* Effect.scoped(Layer.build(layerSqlite(at("service/ledger.db"))))
    symlinkSync(at("private"), at("service/backups"))
    expect(lstatSync(yield* backUpDatabase(at("service/ledger.db"))).uid).toBe(0)
  })

  it("passes on no file behind a link, and none in a folder that all users share", () => {
    give(".")
    symlinkSync(write("secret", ""), at("soft"))
    linkSync(write("other", ""), at("hard"))
    write("shared/file", "")
    give("shared")
    chmodSync(at("shared"), 0o1777)
    for (const name of ["soft", "hard", "shared/file"]) passToOwner(at(name))
    expect(listFilesOfRoot()).toEqual(["hard", "other", "secret", "shared/file"])
  })
})
