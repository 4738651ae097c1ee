// @module-tag realtime
/** A stranger's prover with real validators and `post`. It gets no command and no file after `join`. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { createServer, request } from "node:http"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { activeStateUpdate, readOne, stateUpdateGetters } from "../../../src/chains/l1/contracts/Getters.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { until } from "../../support/until.ts"
import { askedAmount, deployedRollup, newMachine, ok } from "./rollup.ts"

/** A reverse proxy before a validator, which can withhold its `/join.json` and `/announcements`. */
const proxyTo = Effect.fnUntraced(function*(port: number) {
  const proxy = { withholds: false }
  const server = createServer(({ headers, url: path }, response) => {
    if (proxy.withholds && ["/join.json", "/announcements"].includes(path)) return response.destroy()
    const sent = request({ host: "127.0.0.1", port, path, headers }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders()
      answer.on("error", () => response.destroy()).pipe(response)
    })
    sent.on("error", () => response.destroy()).end()
    response.on("close", () => sent.destroy())
  })
  const close = Effect.sync(() => void server.close().closeAllConnections())
  yield* Effect.acquireRelease(Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening")), () => close)
  return Object.assign(proxy, { url: `http://127.0.0.1:${server.address().port}` })
})

it.live("a prover earns without /join.json, through a hand-over, and through an upgrade", () =>
  Effect.gen(function*() {
    const [portA, portB] = yield* freePorts(2)
    const proxy = yield* proxyTo(portA)
    const { chain, config, configure, file, fund, join, json, l1, l2, link, team } = yield* deployedRollup(proxy.url)
    const validator = (name: string, port: number) => {
      const own = ["--key-file", `${name}.key`, "--data", name, "--port", `${port}`]
      const started = team.start("validator", "run", "--join", "join.json", "--source", l2, "--l1", l1, ...own)
      return Effect.tap(started, ({ says }) => says(/serves the ledger/))
    }
    const first = yield* validator("a", portA)
    yield* team.start("post", "--port", "0")

    const stranger = yield* newMachine
    const joining = yield* stranger.start(...join, "--yes")
    expect((yield* joining.says(/Proving (pays|does not pay)/))[1]).toBe("pays")
    const [, amount, account] = yield* joining.says(askedAmount)
    yield* fund(account, amount)
    yield* joining.says(/NodeRunning/)

    const credits = { address: json.vault, abi: rewardVaultAbi, eventName: "Credited" }
    const tip = async (): Promise<number> => {
      const office = await activeStateUpdate(chain, json)
      return (await readOne(chain, "latest", stateUpdateGetters(office).tip)).number
    }
    /** Waits for a settlement that pays the stranger for a batch which did not exist yet. */
    const earns = Effect.fnUntraced(function*(port: number) {
      const { newest = 0 } = yield* Effect.promise(async () => (await fetch(`http://127.0.0.1:${port}/offer`)).json())
      const fromBlock = yield* Effect.promise(() => chain.getBlockNumber())
      yield* until("a new batch is settled", async () => await tip() > newest + 1, { every: "1 second" })
      const logs = yield* Effect.promise(() => chain.getContractEvents({ ...credits, fromBlock }))
      expect(logs.flatMap(({ args }) => Object.values(args))).toContain(account)
    })
    const decide = Effect.fnUntraced(function*(kind: string, signer: string) {
      yield* ok("propose", kind, ...config, "--out", team.at("proposal.json"))
      const own = ["--key-file", team.at(`${signer}.key`), "--join", team.at("join.json"), "--l1", l1, "--yes"]
      writeFileSync(team.at("approval.json"), yield* ok("validator", "approve", team.at("proposal.json"), ...own))
      yield* ok("decide", team.at("approval.json"), ...config)
    })

    proxy.withholds = true
    yield* joining.stop("SIGKILL")
    const node = yield* stranger.start(...join)
    yield* node.says(/cannot follow the rollup's link/)
    yield* earns(portA)
    proxy.withholds = false

    const urlB = `http://127.0.0.1:${portB}`
    writeFileSync(team.at("b.json"), yield* ok("validator", "create", "--key-file", team.at("b.key"), "--url", urlB))
    yield* validator("b", portB)
    configure({ validators: ["b.json"] })
    yield* decide("hand-over", "a")
    yield* until("the copy has the new validator", () => stranger.json("join.json").validators[0].url === urlB)
    yield* first.stop("SIGKILL")
    yield* earns(portB)

    // The link's server is gone for good.
    configure({ validators: ["b.json"], parameters: { ...file.parameters, bonusCap: "7 gwei" } })
    yield* decide("upgrade", "b")
    yield* Effect.sleep(file.parameters.successionDelay)
    yield* ok("decide", team.at("approval.json"), ...config)
    const bonusCap = (): string => stranger.json("join.json").rollup.parameters.bonusCap
    yield* until("the copy has the upgrade", () => bonusCap() === "7000000000")
    yield* earns(portB)
    expect(node.child.exitCode).toBeNull()
    expect(node.text()).not.toContain("FileNotFollowed")

    const newcomer = yield* newMachine
    const moved = link.replace(proxy.url, urlB)
    const checked = yield* newcomer.run("init", "--join", moved, "--l1", l1, "--development-keys")
    expect(checked, "the fingerprint has stayed").toMatchObject({ code: 0 })
  }).pipe(Effect.provide(NodeServices.layer)))
