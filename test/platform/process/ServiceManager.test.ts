// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { spawn, spawnSync } from "node:child_process"
import { createInterface } from "node:readline"
import { join } from "node:path"
import { tellServiceManager } from "../../../src/platform/process/ServiceManager.ts"
import { hasPython } from "../../support/python.ts"

const hasNotify = spawnSync("systemd-notify", ["--version"]).status === 0
if (!hasNotify) console.warn("systemd-notify is not installed, so what systemd is told is not tested")

/** Node has no sockets of this kind. */
const listener = `
import socket, sys
heard = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
heard.bind(sys.argv[1])
print("listening", flush=True)
while True: print(heard.recv(4096).decode().split()[0], flush=True)
`

it.live.skipIf(!hasNotify || !hasPython)(
  "systemd hears that the program is ready, that it still answers, and that it stops",
  () =>
    Effect.gen(function*() {
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const socket = join(folder, "notify")
      const child = yield* Effect.acquireRelease(
        Effect.sync(() => spawn("python3", ["-c", listener, socket], { stdio: ["ignore", "pipe", "inherit"] })),
        (started) => Effect.sync(() => started.kill())
      )
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
      const next = Effect.map(Effect.promise(() => lines.next()), ({ value }) => value as string)
      const heard = (message: string) => Effect.repeat(next, { until: (line) => line === message })
      assert.strictEqual(yield* next, "listening")
      yield* Effect.acquireRelease(
        Effect.sync(() => Object.assign(process.env, { NOTIFY_SOCKET: socket, WATCHDOG_USEC: "300000" })),
        () =>
          Effect.sync(() => {
            delete process.env["NOTIFY_SOCKET"]
            delete process.env["WATCHDOG_USEC"]
          })
      )
      yield* Effect.scoped(Effect.gen(function*() {
        yield* tellServiceManager
        assert.strictEqual(yield* next, "READY=1")
        yield* heard("WATCHDOG=1")
        yield* heard("WATCHDOG=1")
      }))
      yield* heard("STOPPING=1")
    }).pipe(Effect.provide(NodeServices.layer), Effect.timeout("1 minute"))
)
