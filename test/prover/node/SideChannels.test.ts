// @module-tag realtime
/** Files and programs that a node can do without. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem, Logger } from "effect"
import { join } from "node:path"
import { afterEach, vi } from "vitest"
import { toAddress } from "../../../src/domain/Hash.ts"
import { tellServiceManager } from "../../../src/platform/process/ServiceManager.ts"
import { accountCheck, expectAccountUnused } from "../../../src/prover/checks/L1Checks.ts"
import { announceIn } from "../../../src/prover/rpc/Announcement.ts"

afterEach(() => void vi.unstubAllEnvs())

const logOf = Effect.fnUntraced(function*(work) {
  const lines: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
  yield* Effect.provide(Effect.scoped(work), [logger, NodeServices.layer])
  return lines.join("\n")
})

it.live("a node goes on if it cannot publish its address", () =>
  Effect.gen(function*() {
    assert.match(
      yield* logOf(announceIn("/dev/null/api.url", "http://127.0.0.1:7710")),
      /commands may not find this node.*api\.url/
    )
  }))

it.live("a node's lock on its account holds across providers and temporary folders, and ends with the node", () =>
  Effect.gen(function*() {
    const account = toAddress(`0x${"1".repeat(40)}`)
    const second = expectAccountUnused("http://localhost:10", 1, account)
    yield* Effect.scoped(Effect.gen(function*() {
      assert.isUndefined(yield* accountCheck("http://127.0.0.1:9", 1, account).look)
      vi.stubEnv("TMPDIR", "/dev/null/none")
      assert.include((yield* Effect.flip(second)).message, "another node on this machine")
      yield* expectAccountUnused("http://127.0.0.1:9", 560_048, account)
    }))
    yield* second
  }))

it.live("a node goes on if systemd-notify is missing, or cannot be started", () =>
  Effect.gen(function*() {
    const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
    vi.stubEnv("NOTIFY_SOCKET", join(folder, "notify"))
    vi.stubEnv("PATH", folder)
    assert.match(yield* logOf(tellServiceManager), /systemd cannot be notified: .*ENOENT/)
    // Node throws for this fault, and emits an event for the first.
    vi.stubEnv("TOO_LONG", "x".repeat(4_000_000))
    vi.stubEnv("PATH", "/usr/bin:/bin")
    assert.match(yield* logOf(tellServiceManager), /systemd cannot be notified/)
  }).pipe(Effect.provide(NodeServices.layer)))
