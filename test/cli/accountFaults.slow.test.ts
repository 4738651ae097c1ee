// @module-tag realtime
/** An operator's commands about its money, when something is in their way. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import { createServer, type RequestListener } from "node:http"
import type { AddressInfo } from "node:net"
import { createPublicClient, http, parseEther } from "viem"
import { onTestFinished } from "vitest"
import { registrationCheck } from "../../src/prover/checks/L1Checks.ts"
import { toAddress } from "../../src/domain/Hash.ts"
import { proverRegistryAbi } from "../../src/chains/l1/contracts/abi.ts"
import { readDeployment } from "../../src/chains/l1/contracts/Deployment.ts"
import { reasonOf } from "../../src/chains/l1/contracts/DeploymentFailed.ts"
import { makeProviders } from "../../src/chains/l1/Providers.ts"
import { live, type setting } from "../rollup/deploying.ts"
import { lastLine, lignumHere } from "./lignum.ts"

const cold = toAddress(`0x${"c0".repeat(20)}`)
const impatient = ["--settling-replace-after", "100 millis"]

interface Operator extends Effect.Success<typeof setting> {
  readonly config: string
  readonly run: (command: string, ...flags: ReadonlyArray<string>) => ReturnType<typeof lignumHere>
}

/** A test of an operator whose account is the one of the setting's wallet. */
const operator = (name: string, test: (its: Operator) => Promise<void>) =>
  live(name, (its) =>
    Effect.andThen(
      its.deploy,
      Effect.promise(async () => {
        const config = its.at("my prover.json")
        const run: Operator["run"] = (command, ...flags) => lignumHere([command, "--config", config, ...flags])
        await run("init", "--join", its.at("join.json"), "--l1-key-file", its.at("deployer.key"), "--l1", its.url)
        await test({ ...its, config, run })
      })
    ))

/** Serves a faulty provider, whose URL has an API key. */
const serveProvider = async (answer: RequestListener) => {
  const server = createServer(answer).listen(0, "127.0.0.1")
  await once(server, "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/v3/hidden-key`
}

describe("commands about a prover's money", () => {
  operator(
    "RW-5: `register` needs consent for a payee with ether, but without code or a transaction",
    async ({ chain, run }) => {
      await chain.setBalance({ address: cold, value: 1n })
      const unused = await run("register", "--l1-earnings", cold)
      assert.match(unused.stderr, /nothing is deployed, and which has never sent a transaction.*Safe on another chain/)
      assert.match(unused.stderr, /nothing was sent.*add --accept-unused 0x/)
      assert.notInclude((await run("balance")).stdout, cold)
      await chain.setNonce({ address: cold, nonce: 1 })
      const used = await run("register", "--l1-earnings", cold)
      assert.include(used.stderr, `${cold} of l1.earnings is a single key`)
      assert.notInclude(used.stderr, "another chain")
    }
  )

  operator(
    "RW-5: change nothing if they refuse, and name the way out",
    async ({ at, chain, config, run, url, wallet: { account: { address } } }) => {
      assert.include((await run("register", "--l1-earnings", cold, "--max-bond", "0.1 ETH")).stderr, "raise --max-bond")
      await chain.setBalance({ address, value: parseEther("0.50008") })
      assert.include(
        (await run("register", "--l1-earnings", cold)).stderr,
        "it has 0.50008 ETH, and needs 0.5 ETH for the bond"
      )
      assert.include(
        (await run("balance", "--settling-daily-budget", "1 gwei")).stdout,
        "next: raise settling.dailyBudget"
      )
      await chain.setBalance({ address, value: parseEther("0.4") })
      assert.include((await run("balance")).stdout, "too little for the bond")
      assert.deepInclude(lastLine(await run("balance", "--json")), { payee: address })

      const flags = ["--l1-earnings", cold, "--account-key-file", at("deployer.key")]
      for (
        const [given, shown] of [[`${url}/?key=hidden`, "YOUR_VALUE"], [`${url},${url}`, `${url},${url}`]] as const
      ) {
        const { stderr } = await run("claim", "--l1-url", given, ...flags)
        assert.include(stderr, `Run \`lignum register --config '${config}' --l1 ${shown} ${flags.join(" ")}\``)
      }
      assert.notInclude((await run("balance", "--account", cold)).stdout, "next:")

      await chain.setBalance({ address, value: parseEther("2") })
      await run("register", "--l1-earnings", cold, "--accept-unused", cold)
      assert.include((await run("register")).stderr, `L1 pays them out to ${cold}`)
      await run("leave")
      assert.include((await run("register")).stderr, "First run `lignum withdraw`")
    }
  )

  operator(
    "outbid the node's pending transaction only with --replace-pending",
    async ({ chain, config, run, wallet }) => {
      await chain.setAutomine(false)
      const hash = await wallet.sendTransaction({ to: cold, value: 1n })
      const pending = async () =>
        Object.values(Object.values((await chain.getTxpoolContent()).pending)[0] ?? {})[0]?.hash
      await lignumHere(["register", "--config", config, ...impatient], {
        until: (log) => log.split(" waits").length > 5
      })
      assert.strictEqual(await pending(), hash)

      const replacing = run("register", "--replace-pending", ...impatient)
      await Effect.runPromise(
        Effect.repeat(Effect.delay(Effect.promise(pending), "50 millis"), {
          until: (now) => now !== undefined && now !== hash
        })
      )
      await chain.mine({ blocks: 1 })
      assert.include((await replacing).stdout, "is registered")
    }
  )

  operator("wait for the pending transaction of a killed run, and act on its result", async (its) => {
    const { at, chain, config, wallet } = its
    const { provers } = JSON.parse(readFileSync(at("join.json"), "utf8"))
    const afterPending = async (call, command) => {
      await wallet.writeContract({ address: provers, abi: proverRegistryAbi, ...call })
      let mining
      const mineOnceWaiting = (log) => {
        if (log.includes("waiting for the pending")) mining ??= setInterval(() => chain.mine({ blocks: 1 }), 200)
        return false
      }
      const { code, stderr, stdout } = await lignumHere([command, "--config", config], { until: mineOnceWaiting })
      clearInterval(mining)
      assert.strictEqual(code, 0, stderr)
      return stdout
    }
    await chain.setAutomine(false)
    const registration = { functionName: "register", value: parseEther("0.5") }
    assert.include(await afterPending(registration, "register"), "was registered already")
    assert.include(await afterPending({ functionName: "deregister" }, "leave"), "has left")
    await chain.increaseTime({ seconds: 2 * 86_400 })
    await chain.mine({ blocks: 1 })
    const withdrawal = { functionName: "withdraw", args: [wallet.account.address] }
    assert.include(await afterPending(withdrawal, "register"), "is registered with a bond")
  })

  operator("use the next provider if one fails, and keep its API key secret", async ({ at, run, url }) => {
    const silent = await serveProvider(() => {})
    assert.strictEqual((await run("balance", "--l1-url", `${silent},${url}`)).code, 0)
    const found = Effect.flatMap(
      readDeployment(at("join.json")),
      (deployment) => registrationCheck([silent, url], deployment, cold).look
    )
    assert.include(await Effect.runPromise(Effect.provide(found, NodeServices.layer)), { _tag: "NotRegistered" })

    const refusing = await serveProvider((request, response) =>
      response.writeHead(401, { "content-type": "application/json" }).end(
        JSON.stringify({ error: { code: -32_000, message: `no quota for ${request.url}` } })
      )
    )
    assert.match(
      (await run("doctor", "--l1-url", `${refusing},${url}`)).stdout,
      /no quota for \/v3\/…\n[^]*✓ the contracts\n/
    )
    const { any } = await Effect.runPromise(makeProviders([refusing, url], { chainId: 31_337 }))
    assert.strictEqual(await createPublicClient({ transport: any }).getChainId(), 31_337)

    const echoing = await serveProvider((request, response) =>
      response.writeHead(404).end(`Cannot POST ${request.url}`)
    )
    const { code, stderr } = await run("balance", "--l1-url", echoing)
    assert.strictEqual(code, 1)
    assert.match(stderr, /HTTP status 404: Cannot POST \/v3\/…\. Run this again later/)
    assert.strictEqual(
      await createPublicClient({ transport: http(echoing) }).getChainId().catch(reasonOf),
      "the provider answers with HTTP status 404"
    )
  })

  operator("open an encrypted key, and find a wrong password or address", async ({ at, url }) => {
    const run = (...words: ReadonlyArray<string>) => lignumHere([...words, "--config", at("second.json")])
    const init = (key: string) =>
      run(
        "init",
        "--join",
        at("join.json"),
        "--l1",
        url,
        "--l1-key-file",
        at(key),
        "--l1-password-file",
        at("password")
      )
    writeFileSync(at("password"), "a long password", { mode: 0o600 })
    assert.include((await init("deployer.key")).stderr, "it has a plain key")
    await init("l1.key")
    assert.include(JSON.parse(readFileSync(at("second.json"), "utf8")), { data: "second" })
    assert.include((await run("claim", "--account-key-file", at("l1.key"))).stdout, "nothing to claim")
    assert.match(
      (await run("doctor", "--l1-password-file", at("deployer.key"))).stdout,
      /✗ the signing keys: .*password/
    )

    writeFileSync(
      at("l1.key"),
      JSON.stringify({ ...JSON.parse(readFileSync(at("l1.key"), "utf8")), address: cold.slice(2) })
    )
    assert.include((await run("claim")).stderr, "does not match its key")
  })
})
