// @module-tag realtime
// @module-tag openssl
/** Follows docs/rollup/up.md and its runbooks in a folder of `up`. The signer is a stand-in for web3signer. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { request } from "node:http"
import { createServer } from "node:https"
import { parseEther, toHex } from "viem"
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts"
import { activeStateUpdate, readOne, stateUpdateGetters } from "../../../src/chains/l1/contracts/Getters.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { serveSigner, transactionIn } from "../../chains/l1/web3signer.ts"
import { commandsOf } from "../../e2e/documents/pages.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { Manual } from "../../e2e/guides/lifecycle/manual.ts"
import { until } from "../../support/until.ts"
import { askedAmount } from "../join/rollup.ts"
import { configuredTeam, governor, hoodi, machineIn, paidOnce, paymentsOf, runsLine } from "./team.ts"
import { blocksOf } from "../../e2e/documents/guideBlocks.ts"

const manual = new Manual()
const start = commandsOf(blocksOf("docs/rollup/up.md").start).at(-1)
const confirm = `${start} ${manual.section("A lost signing record")("--confirm-record")}`
const accept = `${start} --accept-command CODE`
const propose = manual.section("Install a new program")("propose upgrade")
const decide = manual.section("Install a new program")("lignum decide")
const create = manual.section("Replace a validator")("validator create", {
  "erin.key": "new.key",
  "127.0.0.1:4604": "team.example:4600"
})

const signerOf = (privateKey) =>
  Effect.promise(async () => {
    const key = privateKeyToAccount(privateKey)
    const { asked, url } = await serveSigner({
      eth_accounts: async () => [key.address],
      eth_signTransaction: (given) => key.signTransaction({ ...transactionIn(given), chainId: hoodi }),
      eth_signTypedData: (_, json) => key.signTypedData(JSON.parse(json))
    })
    return { account: key.address, asked, url }
  })

/** Returns the proxy's URL, and the file of its certificate. */
const proxyTo = Effect.fnUntraced(function*(port: number) {
  const folder = yield* temporaryFolder
  const words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=team"
  execFileSync("openssl", [...words.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], {
    cwd: folder,
    stdio: "pipe"
  })
  const [key, cert] = ["key", "cert"].map((name) => readFileSync(`${folder}/${name}`))
  const server = createServer({ key, cert }, (asked, response) => {
    const { headers, method, url: path } = asked
    const sent = request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders()
      answer.on("error", () => response.destroy()).pipe(response)
    })
    asked.pipe(sent.on("error", () => response.destroy()))
    response.on("close", () => sent.destroy())
  })
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  return { url: `https://127.0.0.1:${server.address().port}`, certificate: `${folder}/cert` }
})

const fundedTeam = Effect.fnUntraced(function*(env = process.env) {
  const { account, fund, l1, l2, team: { folder } } = yield* configuredTeam()
  const team = machineIn(folder, undefined, env)
  yield* fund(parseEther("100"))
  const edit = (change): void => {
    const file = team.json("rollup.json")
    change(file)
    writeFileSync(team.at("rollup.json"), JSON.stringify(file))
  }
  const wordsOf = (command: string, code = "") =>
    command.replace(/ > .*/, "").replace("\"$L2\"", l2).replace("CODE", code).split(" ").slice(1)
  const succeed = Effect.fnUntraced(function*(words: ReadonlyArray<string>) {
    const { code, text } = yield* team.run(...words)
    expect(code, text).toBe(0)
    return text
  })
  let running
  const up = { says: (pattern) => running.says(pattern), text: () => running.text() }
  const restart = Effect.fnUntraced(function*(words: ReadonlyArray<string>, meanwhile = () => {}) {
    if (running !== undefined) expect(yield* running.stop("SIGTERM")).toBe(0)
    meanwhile()
    running = yield* team.start(...words)
  })
  const tip = async (): Promise<number> => {
    const office = await activeStateUpdate(l1, team.json("join.json"))
    return (await readOne(l1, "latest", stateUpdateGetters(office).tip)).number
  }
  const settles = Effect.gen(function*() {
    const [, link] = yield* up.says(runsLine)
    const before = yield* Effect.promise(tip)
    yield* until("a further batch has settled", async () => await tip() > before, { every: "1 second" })
    return link
  })
  const executeProposal = Effect.promise(async () => {
    const [{ data, to }] = team.json("proposal.json").transactions
    await l1.setBalance({ address: governor, value: parseEther("1") })
    await l1.waitForTransactionReceipt({ hash: await l1.sendUnsignedTransaction({ from: governor, to, data }) })
  })

  return { account, edit, executeProposal, l1, restart, settles, succeed, team, up, wordsOf }
})

it.live(
  "a team survives a frozen program, changes its provider and signer, restores a backup, and upgrades",
  () =>
    Effect.gen(function*() {
      const { account, edit, executeProposal, l1, restart, settles, succeed, team, up, wordsOf } = yield* fundedTeam()
      edit((file) => file.parameters = { successionDelay: "1 minute" })
      yield* restart([...wordsOf(start), "--yes"])
      const [, firstLink] = yield* up.says(runsLine)
      const backup = yield* temporaryFolder
      yield* restart(wordsOf(start), () => cpSync(team.at("validator-data"), backup, { recursive: true }))
      yield* settles

      // A frozen program shows on the page and in the metrics, and is restarted although its log is gone.
      const [, frozen] = team.pids()
      process.kill(frozen, "SIGSTOP")
      rmSync(team.at("logs"), { recursive: true })
      const get = (path: string) => fetch(new URL(path, firstLink))
      yield* until("the machine is not ready", async () => (await get("readyz")).status === 503)
      const { alarms, verdict } = yield* Effect.promise(async () => (await get("status")).json())
      expect([verdict.level, alarms.map(({ code }) => code)]).toEqual([
        "blocked",
        expect.arrayContaining(["ProgramDown"])
      ])
      expect(yield* Effect.promise(async () => (await get("metrics")).text())).toMatch(/code="ProgramDown".*} 1/)
      yield* up.says(/no longer ready[^]*has not answered[^]*The rollup runs/)
      yield* settles

      // Another provider, a signer, and the validator's data from the backup.
      const signer = yield* signerOf(team.read("l1.key").trim())
      const provider = l1.transport.url.replace("127.0.0.1", "localhost")
      yield* restart(wordsOf(start), () => {
        edit((file) => file.l1 = { url: provider, chainId: hoodi, signer: { url: signer.url, account } })
        rmSync(team.at("validator-data"), { recursive: true })
        cpSync(backup, team.at("validator-data"), { recursive: true })
      })
      const [, record] = yield* up.says(/SigningRecordIncomplete.*--confirm-record (\w+)/)
      yield* restart(wordsOf(confirm, record))
      yield* settles
      expect(yield* succeed(["config", "show"])).toContain("localhost")
      expect([up.text(), signer.asked]).toEqual([
        expect.not.stringContaining("prover.json"),
        expect.arrayContaining(["eth_signTransaction"])
      ])

      // A new program.
      cpSync(team.at("mock"), team.at("keys-2"), { recursive: true })
      const manifest = team.json("mock/manifest.json")
      const next = { ...manifest, verifyingKeys: toHex(2, { size: 32 }), command: [...manifest.command, "0"] }
      writeFileSync(team.at("keys-2/manifest.json"), JSON.stringify(next))
      const verifier = team.read("mock/StandInVerifier.sol").replace("uint256(1)", "uint256(2)")
      writeFileSync(team.at("keys-2/StandInVerifier.sol"), verifier)
      edit((file) => file.proofSystems = [{ keys: "keys-2" }])
      yield* succeed(wordsOf(propose))
      yield* executeProposal
      yield* restart(wordsOf(start))
      const [, command] = yield* up.says(/--accept-command (\w+)/)
      expect(up.text()).not.toMatch(runsLine)
      yield* restart(wordsOf(accept, command))
      yield* up.says(runsLine)
      const first = team.json("join.json").stateUpdate
      yield* until(
        "the successor is installed",
        Effect.gen(function*() {
          yield* team.run(...wordsOf(decide))
          return (yield* Effect.promise(() => activeStateUpdate(l1, team.json("join.json")))) !== first
        }),
        { every: "10 seconds" }
      )
      yield* settles
      const payments = yield* Effect.promise(() => paymentsOf(l1, account, team.json("join.json")))
      expect(payments).toEqual({ ...paidOnce, creations: 8 })
    }),
  1_800_000
)

it.live(
  "a team replaces its validator's key and moves behind HTTPS, and a stranger joins with a remote signer",
  () =>
    Effect.gen(function*() {
      const [hiddenPort, peerPort] = yield* freePorts(2)
      const proxy = yield* proxyTo(hiddenPort)
      const env = { ...process.env, NODE_EXTRA_CA_CERTS: proxy.certificate }
      const { account, edit, executeProposal, l1, restart, settles, succeed, team, up, wordsOf } = yield* fundedTeam(
        env
      )
      yield* restart([...wordsOf(start), "--yes"])
      const firstLink = yield* settles

      const entry = JSON.parse(
        yield* succeed(wordsOf(create.replace("http://team.example:4600", firstLink.split("/#")[0])))
      )
      edit((file) => file.validators = [entry])
      yield* succeed(["propose", "hand-over"])
      yield* restart(wordsOf(start), () => renameSync(team.at("new.key"), team.at("validator.key")))
      yield* until("the page shows the new key", async () => {
        return (await (await fetch(new URL("status", firstLink))).json()).validator.publicKey === entry.publicKey
      })
      yield* executeProposal
      yield* succeed(wordsOf(decide))

      yield* restart([...wordsOf(start), "--port", `${hiddenPort}`], () => {
        edit((file) => Object.assign(file, { bootstrap: [`127.0.0.1:${peerPort}`] }).validators[0].url = proxy.url)
      })
      const link = yield* settles
      expect(link).toBe(`${proxy.url}/#${firstLink.slice(-32)}`)
      expect(up.text()).not.toContain("SigningRecordIncomplete")

      const remote = yield* signerOf(generatePrivateKey())
      const stranger = machineIn(yield* temporaryFolder, undefined, env)
      const own = ["--signer", remote.url, "--signer-account", remote.account, "--api-port", "0"]
      const listen = ["--gossip-listen", "127.0.0.1:0"]
      const joining = yield* stranger.start(
        "join",
        link,
        "--l1",
        l1.transport.url,
        "--development-keys",
        "--yes",
        ...own,
        ...listen
      )
      const [, amount, address] = yield* joining.says(askedAmount)
      yield* Effect.promise(() => l1.setBalance({ address, value: parseEther(amount) }))
      yield* joining.says(/Registered[^]*PeersFound/)
      expect([address, stranger.read("l1.key")]).toEqual([remote.account, ""])
      const payments = yield* Effect.promise(() => paymentsOf(l1, account, team.json("join.json")))
      expect(payments).toEqual({ ...paidOnce, bonds: 2 })
    }),
  1_800_000
)
