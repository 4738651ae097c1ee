// @module-tag realtime
/** `lignum node` as a process: how it starts, what it refuses, and how it ends. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import { toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { mainnet, sepolia } from "viem/chains"
import { expect, onTestFinished, vi } from "vitest"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { ask } from "../prover/api/http.ts"
import { examples, key, password, textOf } from "../chains/l1/keystores.ts"
import { account, serveSigner } from "../chains/l1/web3signer.ts"
import { lignumHere } from "./lignum.ts"
import { inFolder, running } from "./nodeProcess.ts"
import { assertHidden, reportingTo } from "./secrets.ts"

const patiently = { timeout: 120_000, interval: 200 }

describe("lignum node", () => {
  it("runs without L1 and ledger, says where it can be asked, shows no secret, and stops in order at SIGTERM", () =>
    inFolder(async (folder, config) => {
      writeFileSync(join(folder, "l1.key"), textOf(examples.pbkdf2))
      writeFileSync(join(folder, "password"), password, { mode: 0o600 })
      const { l1, ...rest } = JSON.parse(readFileSync(config, "utf8")) as { readonly l1: object }
      writeFileSync(config, JSON.stringify({ ...rest, l1: { ...l1, passwordFile: "password" } }))
      const reports = join(folder, "reports")
      mkdirSync(reports)
      vi.stubEnv("NODE_OPTIONS", reportingTo(reports))
      const node = await running(config)
      vi.unstubAllEnvs()
      const { child, ended } = node
      await assertHidden({ "the key": key, "the password": password }, node, reports)
      const file = join(folder, "data", "rpc.json")
      assert.strictEqual((JSON.parse(readFileSync(file, "utf8")) as { readonly pid: number }).pid, child.pid)
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
      assert.isFalse(existsSync(file), "where nobody listens, no address stands")
    }))

  it("takes a free port if the usual one is in use, and `status` never shows another folder's node", () =>
    inFolder(async (folder, config) => {
      // If the server cannot listen, the port is in use as well.
      const other = createServer().on("error", () => {}).listen(7710, "127.0.0.1")
      onTestFinished(() => void other.close())
      const node = await running(config, "--api-port", "7710")
      const published = join(folder, "data", "api.url")
      expect(readFileSync(published, "utf8")).not.toContain(":7710")
      expect((await lignumHere(["status", "--config", config])).stderr).not.toContain("has stopped")

      // A crash has left this address in another folder.
      mkdirSync(join(folder, "crashed"))
      cpSync(published, join(folder, "crashed", "api.url"))
      const status = await lignumHere(["status", "--check", "--config", config, "--data", join(folder, "crashed")])
      expect(status).toMatchObject({ code: 2, stderr: expect.stringContaining("has stopped") })
      node.child.kill("SIGKILL")
      await node.ended
      expect((await lignumHere(["status", "--config", config])).stderr).toContain("has stopped")
    }))

  it("refuses a secret in place of its file's name, and does not repeat it", () =>
    inFolder(async (folder, config) => {
      writeFileSync(join(folder, "encrypted.key"), textOf(Object.values(examples)[0]!), { mode: 0o600 })
      const secret = "ab".repeat(32)
      for (const flags of [
        ["--l1-key-file", join(folder, "encrypted.key"), "--l1-password-file", `my ${secret}`],
        [
          "--cluster-database",
          `host=db password=${secret}`,
          "--cluster-listen-host",
          "127.0.0.1",
          "--cluster-listen-port",
          "0"
        ],
        ["--api-token-file", join(folder, secret)],
        ["--l1-key-file", `0x${secret}\r`],
        ["--l1-key-file", `${"test ".repeat(11)}junk`]
      ]) {
        const { code, stderr } = await lignumHere(["node", "--config", config, ...flags], {
          until: (log) => log.includes("is running")
        })
        assert.strictEqual(code, 2, stderr)
        assert.match(stderr, /into a file of mode 600, and name that file/)
        assert.notMatch(stderr, /abab|junk/)
      }
      const { stderr } = await lignumHere(["jobs", "list", "--database-file", "postgres://me:hidden@db/lignum"])
      assert.match(stderr, /^lignum: cannot use the file with the database's address: /)
    }))

  it("ND-1: stops when its parent process is gone, and releases its store", () =>
    inFolder(async (_, config) => {
      const { child, ended } = await running(config, "--attached")
      child.stdin.destroy()
      assert.deepStrictEqual(await ended, [0, null])
      const next = await running(config, "--attached")
      next.child.kill("SIGKILL")
      assert.deepStrictEqual(await next.ended, [null, "SIGKILL"])
    }))

  it("takes development keys on a testnet only if deployment and configuration both say so", () =>
    inFolder(async (folder, config) => {
      const amend = (file: string, change: (json: any) => void) => {
        const json = JSON.parse(readFileSync(file, "utf8"))
        change(json)
        writeFileSync(file, JSON.stringify(json))
      }
      const refused = async (...words: ReadonlyArray<RegExp>) => {
        const { code, stderr } = await lignumHere(["node", "--config", config])
        assert.strictEqual(code, 2, stderr)
        for (const word of words) assert.match(stderr, word)
      }
      const addresses = join(folder, "addresses.json")
      amend(addresses, (json) => json.chainId = sepolia.id)
      await refused(/for development only/, /docs\/rollup\/ceremony\.md/, /deploy with `developmentKeys`/)
      amend(config, (json) => json.proving.developmentKeys = true)
      await refused(/deploy with `developmentKeys`/)
      amend(addresses, (json) => json.developmentKeys = true)
      amend(config, (json) => delete json.proving.developmentKeys)
      await refused(/or set `proving\.developmentKeys` in the node's configuration/)
      amend(config, (json) => json.proving.developmentKeys = true)
      amend(addresses, (json) => json.chainId = mainnet.id)
      await refused(/chain 1 is neither Sepolia nor Hoodi/)

      amend(addresses, (json) => json.chainId = sepolia.id)
      const { child, ended } = await running(config)
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
    }))

  it("OC-3: gives hints in the name of an account that authorised it, and refuses to start without", () =>
    inFolder(async (folder, config) => {
      const account = privateKeyToAccount(toHex(7n, { size: 32 }))
      const amend = (prover: object) => {
        const { l1, ...rest } = JSON.parse(readFileSync(config, "utf8")) as { readonly l1: object }
        writeFileSync(
          config,
          JSON.stringify({ ...rest, l1: { ...l1, prover }, gossip: { listen: ["/ip4/127.0.0.1/tcp/0"] } })
        )
      }
      amend({ account: account.address })
      const { code, stderr } = await lignumHere(["node", "--config", config])
      assert.strictEqual(code, 2, stderr)
      assert.include(stderr, `lignum authorise --config ${config}`)

      const typed = await lignumHere(["authorise", "--config", config])
      const { EIP712Domain: _, ...types } = JSON.parse(typed.stdout).types
      const authorisation = await account.signTypedData({ ...JSON.parse(typed.stdout), types })
      writeFileSync(join(folder, "account.key"), toHex(7n, { size: 32 }), { mode: 0o600 })
      const signed = await lignumHere([
        "authorise",
        "--config",
        config,
        "--account-key-file",
        join(folder, "account.key")
      ])
      assert.strictEqual(signed.stdout.trim(), authorisation, "any wallet signs the same")
      amend({ account: account.address, authorisation })
      const { child, ended, lines } = await running(config)
      assert.isTrue(lines.some(({ message }) => message === `prover ${account.address} is running`))
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
    }))

  it("OC-3: has no key if a remote signer signs, which vouches for its hints once", () =>
    inFolder(async (folder, config) => {
      rmSync(join(folder, "l1.key"))
      const { asked, url } = await serveSigner()
      const amend = (signer: object) => {
        const { l1: { keyFile: _, ...l1 }, ...rest } = JSON.parse(readFileSync(config, "utf8")) as {
          readonly l1: { readonly keyFile?: string }
        }
        writeFileSync(
          config,
          JSON.stringify({ ...rest, l1: { ...l1, signer }, gossip: { listen: ["/ip4/127.0.0.1/tcp/0"] } })
        )
      }
      amend({ url, account: toHex(9n, { size: 20 }) })
      const { code, stderr } = await lignumHere(["node", "--config", config])
      assert.strictEqual(code, 2, stderr)
      assert.match(
        stderr,
        /the remote signer gives no signature: its answer to eth_signTypedData is not a signature by 0x0+9/
      )
      amend({ url, account })
      const { child, ended, lines } = await running(config)
      assert.isTrue(lines.some(({ message }) => message === `prover ${account} is running`))
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
      assert.deepStrictEqual(asked, ["eth_signTypedData", "eth_signTypedData"], "one for each start")
    }))

  it("answers probes while its start waits for the remote signer, and says what it waits for", () =>
    inFolder(async (folder, config) => {
      const [port, signerPort] = await Effect.runPromise(freePorts(2))
      const { l1: { keyFile: _, ...l1 }, ...rest } = JSON.parse(readFileSync(config, "utf8")) as {
        readonly l1: { readonly keyFile?: string }
      }
      const signer = { url: `http://127.0.0.1:${signerPort}`, account }
      writeFileSync(
        config,
        JSON.stringify({ ...rest, l1: { ...l1, signer }, gossip: { listen: ["/ip4/127.0.0.1/tcp/0"] }, api: { port } })
      )
      const get = (path: string) => ask(`http://127.0.0.1:${port}${path}`)
      const started = running(config, "--attached")

      await expect.poll(async () => (await get("/readyz")).text, patiently)
        .toMatch(/^the node is starting$[^]*^the remote signer gives no signature/m)
      assert.deepStrictEqual([(await get("/livez")).status, (await get("/readyz")).status], [200, 503])
      assert.strictEqual(JSON.parse((await get("/api/v1/state")).text)._tag, "NotReady")
      assert.strictEqual((await ask(`http://127.0.0.1:${port}/livez`, { method: "HEAD" })).status, 200)
      const status = await lignumHere(["status", "--config", config])
      assert.deepStrictEqual([status.code, /the node is starting: /.test(status.stderr)], [1, true], status.stderr)
      assert.include(
        (await lignumHere(["doctor", "--config", config, "--data", join(folder, "other"), "--json"])).stdout,
        "PortUnusable"
      )
      const { stdout } = await lignumHere(["doctor", "--config", config, "--json"])
      assert.deepStrictEqual(
        [stdout.includes("SignatureMissing"), stdout.includes("PortUnusable")],
        [true, false],
        "the node itself has the port"
      )

      await serveSigner({}, signerPort)
      const { child, ended } = await started
      await expect.poll(async () => (await get("/api/v1/state")).status, patiently).toBe(200)
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
    }))
})
