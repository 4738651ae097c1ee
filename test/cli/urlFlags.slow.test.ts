// @module-tag realtime
import { afterEach, assert, it, vi } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { chmodSync, globSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { writeStandIn } from "../../bench/rig/StandIn.ts"
import { provePossession } from "../../src/domain/QuorumCertificate.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { postRollup, startValidator } from "../../src/rollup/index.ts"
import { provideValidatorKey } from "../../src/rollup/ValidatorKeyFile.ts"
import { live } from "../rollup/deploying.ts"
import { until } from "../support/until.ts"
import { lignumHere } from "./lignum.ts"

afterEach(() => void vi.unstubAllEnvs())

const run = (...words) => Effect.promise(() => lignumHere(words))
const succeeds = (...words) =>
  Effect.tap(run(...words), ({ code, stderr }) => Effect.sync(() => assert.strictEqual(code, 0, stderr)))

it("no service of ops/ has a URL among its arguments", () => {
  const files = globSync("ops/**/*.{service,yaml}")
  assert.isAbove(files.length, 7)
  assert.isEmpty(files.filter((file) => /--(l1|source|[\w-]*url)[ =]/.test(readFileSync(file, "utf8"))))
})

live("a wrong variable is named, and its value is not", ({ at }) =>
  Effect.gen(function*() {
    writeFileSync(at("empty"), "\n", { mode: 0o600 })
    writeFileSync(at("open"), "https://l1.example/SECRET")
    for (const path of [at("."), at("open")]) chmodSync(path, 0o755)
    for (
      const [url, file, words] of [
        ["", "", /--l1, or set LIGNUM_L1_URL/],
        ["htps://me:SECRET@l1.example", "", /LIGNUM_L1_URL: Expected an address/],
        ["", "https://l1.example/SECRET", /LIGNUM_L1_URL_FILE: it does not exist/],
        ["", at("empty"), /it has no URL/],
        ["", at("open"), /chmod 600/],
        ["https://l1.example/SECRET", at("empty"), /Remove one of them/]
      ]
    ) {
      vi.stubEnv("LIGNUM_L1_URL", url).stubEnv("LIGNUM_L1_URL_FILE", file)
      const { code, stderr } = yield* run("validator", "run", "--join", "join.json", "--source", "source")
      assert.match(stderr, words)
      assert.notInclude(stderr, "SECRET")
      assert.strictEqual(code, 2)
    }
  }))

live(
  "a rollup needs no URL in an argument, and shows none when its servers fail",
  ({ at, chain, configuration, configure, url }) =>
    Effect.gen(function*() {
      const [port, failingPort] = yield* freePorts(2)
      const pair = yield* provideValidatorKey(at("validator.key"))
      const validators = [{
        publicKey: pair.publicKey,
        possession: provePossession(pair),
        url: `http://127.0.0.1:${port}`
      }]
      const l1 = { ...configuration.l1, url: undefined }
      writeStandIn(at("keys"))
      configure({
        l1,
        genesis: undefined,
        ledger: undefined,
        source: { kind: "evm" },
        validators,
        proofSystems: [{ keys: "keys" }]
      })
      writeFileSync(at("l1.txt"), `\uFEFF# two providers\r\n${url}\r\n\r\n${url}/\r\n`, { mode: 0o600 })
      vi.stubEnv("LIGNUM_L1_URL_FILE", at("l1.txt")).stubEnv("LIGNUM_SOURCE_URL", url)
      yield* Effect.promise(() => chain.mine({ blocks: 70 }))
      yield* succeeds("deploy", "--config", at("rollup.json"))
      yield* succeeds("watch", "--join", at("join.json"), "--once")
      yield* succeeds("check", "deployment", at("join.json"), "--as-prover")

      // The node's commands read the file, too. They return only with the confirmations.
      const prover = [
        "--join",
        at("join.json"),
        "--data",
        at("prover"),
        "--l1-key-file",
        at(l1.keyFile),
        "--proving-keys",
        at("keys")
      ]
      const mine = Effect.delay(Effect.promise(() => chain.mine({ blocks: 1 })), "1 second")
      yield* Effect.raceFirst(succeeds("register", ...prover, "--l1-confirmations", "4"), Effect.forever(mine))
      const { provers: address } = JSON.parse(readFileSync(at("join.json"), "utf8"))
      const blockNumber = (yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))) - 3n
      assert.isTrue((yield* Effect.promise(() => chain.getBalance({ address, blockNumber }))) > 0n)

      const server = createServer((request, response) => response.writeHead(502).end(`cannot serve ${request.url}`))
      yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
      server.listen(failingPort, "127.0.0.1")
      const failing = `http://me:SECRETpassword@127.0.0.1:${failingPort}/v2/SECRETpath?key=SECRETquery`
      writeFileSync(at("l1.txt"), failing)
      const shown = []
      const logged = Effect.provide(Logger.layer([Logger.make(({ message }) => void shown.push(String(message)))]))
      const listen = { host: "127.0.0.1", port }
      const files = { join: at("join.json"), data: at("data"), keyFile: at("validator.key") }
      const validator = yield* logged(startValidator({ ...files, source: failing, l1: url, listen }))
      const post = yield* logged(postRollup(at("rollup.json"), { ...listen, port: 0 }))
      const routes = ["status", "metrics", "readyz", "offer"]
      for (const server of [validator, post.url]) {
        const ask = async () =>
          (await Promise.all(routes.map(async (to) => (await fetch(`${server}/${to}`)).text()))).join()
        shown.push(
          yield* until("an alarm has the failure", ask, { holds: (text) => /status 502/.test(text), every: "1 second" })
        )
      }
      assert.notInclude(shown.join(), "SECRET")
    })
)
