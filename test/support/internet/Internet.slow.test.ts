// @module-tag realtime
// @module-tag internet
/** Times are asserted only from below, so a busy machine cannot fail these tests. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Option, Schedule } from "effect"
import { existsSync } from "node:fs"
import { networkInterfaces } from "node:os"
import { type Host, openInternet } from "./Internet.ts"
import { nextOutput, openNamespace } from "./Namespace.ts"

/** Answers with the caller's address, padded to the length that the path names. */
const webServer = `
  http.createServer((request, response) => request.resume().on("end", () => {
    response.end(request.socket.remoteAddress.padEnd(Number(request.url.slice(1))))
  })).listen(80, "0.0.0.0", () => console.log("listening"))`

const startWebServer = (host: Host) => Effect.flatMap(host.spawn([process.execPath, "-e", webServer]), nextOutput)

const exchange = (port: number, { down = 0, up = 0 } = {}): Effect.Effect<string> =>
  Effect.promise(async (signal) => {
    const response = await fetch(`http://127.0.0.1:${port}/${down}`, { method: "POST", body: "x".repeat(up), signal })
    return (await response.text()).trim()
  })

const millisOf = (work: Effect.Effect<unknown>) => Effect.map(Effect.timed(work), ([took]) => Duration.toMillis(took))

describe("the test network", () => {
  it.live("lets a host behind NAT dial out, and nobody dial in", () =>
    Effect.gen(function*() {
      const before = networkInterfaces()
      const { addHost } = yield* openInternet
      const server = yield* addHost()
      const home = yield* addHost({ kind: "behind NAT" })
      yield* Effect.forEach([server, home], startWebServer)
      assert.notStrictEqual(home.seenAs, home.address)
      assert.strictEqual(yield* exchange(yield* home.reach(80, server.address)), home.seenAs)
      for (const address of [home.address, home.seenAs]) {
        assert.isTrue(Option.isNone(yield* Effect.timeoutOption(exchange(yield* server.reach(80, address)), 300)))
      }
      assert.deepStrictEqual(networkInterfaces(), before)
    }))

  it.live("delays, limits, counts and silences a line", () =>
    Effect.gen(function*() {
      const { addHost } = yield* openInternet
      const server = yield* addHost()
      const home = yield* addHost({ uplink: 1, downlink: 2, delay: 20 })
      yield* startWebServer(server)
      const port = yield* home.reach(80, server.address)
      assert.isAbove(yield* millisOf(exchange(port, { up: 62_500 })), 450)
      assert.isAbove(yield* home.uploaded, 62_500)
      assert.isAbove(yield* millisOf(exchange(port, { down: 125_000 })), 450)
      assert.isAtLeast(yield* millisOf(exchange(port)), 40)

      yield* home.silence
      const answer = yield* Effect.forkChild(exchange(port))
      yield* Effect.sleep(300)
      assert.isUndefined(answer.pollUnsafe())
      yield* home.heal
      assert.strictEqual(yield* Fiber.join(answer), home.address)
    }))

  it.live("loses packets, which TCP sends again", () =>
    Effect.gen(function*() {
      const { addHost } = yield* openInternet
      const server = yield* addHost()
      const home = yield* addHost({ uplink: 10, loss: 0.05 })
      yield* startWebServer(server)
      yield* exchange(yield* home.reach(80, server.address), { up: 500_000 })
      assert.match(yield* home.run("nstat --ignore --noupdate TcpRetransSegs"), /TcpRetransSegs +[1-9]/)
    }))

  it.live("leaves no process behind when its test is killed", () =>
    Effect.gen(function*() {
      const program = `
        import { Effect } from "effect"
        import { openInternet } from "${import.meta.dirname}/Internet.ts"
        Effect.runFork(Effect.scoped(Effect.gen(function*() {
          const host = yield* (yield* openInternet).addHost({ kind: "behind NAT" })
          const { stdout } = yield* host.spawn(["sh", "-c", "echo $(pgrep --parent $PPID); exec sleep 600"])
          stdout.pipe(process.stdout)
          yield* Effect.never
        })))`
      const test = yield* (yield* openNamespace).spawn([process.execPath, "-e", program])
      const children = (yield* nextOutput(test)).split(" ")
      const left = Effect.sync(() => children.filter((pid) => existsSync(`/proc/${pid}/ns/net`)).length)
      assert.strictEqual(yield* left, 5, "three namespaces, the backbone's relay, and the host's program")
      test.kill("SIGKILL")
      const schedule = Schedule.spaced("100 millis")
      assert.strictEqual(yield* Effect.repeat(left, { until: (count) => count === 0, schedule, times: 600 }), 0)
    }))
})
