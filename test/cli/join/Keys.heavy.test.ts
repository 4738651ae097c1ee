// @module-tag realtime
/** Strangers who have nothing but a rollup's link (LK-12). No one edits or copies a file of theirs. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { cpSync, existsSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { parseEther } from "viem"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { activeStateUpdate } from "../../../src/chains/l1/contracts/Getters.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { mineEvery } from "../../../src/devnet/Chain.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { blocksOf } from "../../e2e/documents/guideBlocks.ts"
import { textOf } from "../../e2e/documents/pages.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { writeCommandKeys } from "../../rollup/link/keyFolders.ts"
import { until } from "../../support/until.ts"
import { anvilAt, machineIn } from "../up/team.ts"
import { askedAmount, deployedRollup, newMachine, ok } from "./rollup.ts"

const linkWithDigest = /(http\S+#\w{32}-(\w{64}))/
const codeIn = (text: string): string => (/--accept-command (\w+)/.exec(text) ?? expect.fail(text))[1]

/** Waits until L1 credits an account in a block after the present one. */
const awaitCredit = Effect.fnUntraced(function*(chain, vault: string, account: string) {
  const fromBlock = 1n + (yield* Effect.promise(() => chain.getBlockNumber()))
  const credits = { address: vault, abi: rewardVaultAbi, eventName: "Credited", fromBlock }
  const isCredited = async () => {
    return (await chain.getContractEvents(credits)).some(({ args }) => Object.values(args).includes(account))
  }
  yield* until("the stranger is paid", isCredited, { every: "1 second" })
})

it.live("LK-12: a stranger joins an L2 whose prover is a command, and follows an upgrade with one command", () =>
  Effect.gen(function*() {
    const [port] = yield* freePorts(1)
    const keys = join(yield* temporaryFolder, "keys")
    yield* writeCommandKeys(keys)
    writeFileSync(join(keys, "proving.bin"), randomBytes(2 ** 25))
    const rollup = yield* deployedRollup(`http://127.0.0.1:${port}`, ok, { proofSystems: [{ keys }] })
    const { chain, config, configure, fund, json, l1, l2, team } = rollup
    const [, link, digest] = linkWithDigest.exec((yield* team.run("deploy", "--source", l2)).text)
    const own = ["--key-file", "a.key", "--data", "a", "--port", `${port}`]
    const validator = yield* team.start("validator", "run", "--join", "join.json", "--source", l2, "--l1", l1, ...own)
    yield* validator.says(/serves the ledger/)
    yield* team.start("post", "--port", "0")
    const joinWith = (given: string) => [...rollup.join.map((word) => word === rollup.link ? given : word), "--yes"]

    const stranger = yield* newMachine
    const killed = yield* stranger.start(...joinWith(link))
    const hasBegun = () => globSync("link-keys/*/proving.bin", { cwd: stranger.folder }).length > 0
    yield* until("the download has begun", hasBegun, { every: "1 millis" })
    yield* killed.stop("SIGKILL")
    const refused = yield* stranger.run(...joinWith(link))
    expect(refused.code, refused.text).toBe(2)
    expect(refused.text).toMatch(new RegExp(`starts the program .node prover.mjs[^]*the digest ${digest}`))
    expect(existsSync(stranger.at("prover.json"))).toBe(false)
    const first = [...joinWith(link), "--accept-command", codeIn(refused.text)]
    const joining = yield* stranger.start(...first)
    const [, amount, account] = yield* joining.says(askedAmount)
    yield* fund(account, amount)
    yield* awaitCredit(chain, json.vault, account)

    yield* writeCommandKeys(team.at("keys-2"), 2, { command: ["node", "prover.mjs", "0"] })
    configure({ proofSystems: [{ keys: "keys-2" }] })
    const [, next] = linkWithDigest.exec((yield* team.run("propose", "upgrade")).text)
    const signer = ["--key-file", team.at("a.key"), "--join", team.at("join.json"), "--l1", l1, "--yes"]
    writeFileSync(team.at("approval.json"), yield* ok("validator", "approve", team.at("proposal.json"), ...signer))
    const reviewer = yield* newMachine
    const reviewed = yield* reviewer.run("review", team.at("proposal.json"), "--join", next, "--l1", l1)
    expect([reviewed.code, globSync("**/manifest.json", { cwd: reviewer.folder })], reviewed.text).toEqual([0, []])
    yield* ok("decide", team.at("approval.json"), ...config)
    yield* joining.says(/SuccessorNamed[^]*run `lignum join` with it/)

    const before = stranger.json("prover.json")
    const follow = blocksOf("docs/prover/maintenance.md").follow.trim().replace("LINK", next).split(" ").slice(1)
    const withOldCode = yield* stranger.run(...follow, "--yes", "--accept-command", codeIn(refused.text))
    expect([withOldCode.code, stranger.json("prover.json")], withOldCode.text).toEqual([2, before])
    const followed = yield* stranger.run(...follow, "--accept-command", codeIn(withOldCode.text))
    expect(followed.code, followed.text).toBe(0)
    const [active] = before.proving.keys
    const both = [active, expect.stringMatching(/^keys-\w{40}$/)]
    expect(stranger.json("prover.json")).toEqual({ ...before, proving: { ...before.proving, keys: both } })
    yield* joining.says(/restarts the node[^]*NodeRunning/)
    const isInstalled = Effect.gen(function*() {
      yield* team.run("decide", "approval.json")
      return (yield* Effect.promise(() => activeStateUpdate(chain, json))) !== json.stateUpdate
    })
    yield* until("the successor is installed", isInstalled, { every: "5 seconds" })
    yield* awaitCredit(chain, json.vault, account)

    // A service still has the first link, and its operator has deleted the old folder, and edited the new one.
    yield* joining.stop("SIGTERM")
    rmSync(stranger.at(active), { recursive: true })
    const [, successor] = stranger.json("prover.json").proving.keys
    writeFileSync(stranger.at(`${successor}/prover.mjs`), "")
    yield* (yield* stranger.start(...first)).says(/is restored[^]*NodeRunning/)
    expect(stranger.json("prover.json").proving.keys).toEqual([successor])
    expect(stranger.read(`${successor}/prover.mjs`)).toBe(team.read("keys-2/prover.mjs"))

    const late = yield* newMachine
    const stale = yield* late.run(...joinWith(link))
    expect([stale.code, stale.text]).toEqual([2, expect.stringContaining("is from before an upgrade")])
    expect((yield* late.run(...joinWith(next))).text).toContain("starts the program `node prover.mjs 0`")
    expect(globSync("**/proving.bin", { cwd: late.folder })).toEqual([])
  }).pipe(Effect.provide(NodeServices.layer)))

it.live("a stranger joins the counter example, and is paid for a real Groth16 proof", () =>
  Effect.gen(function*() {
    const l1 = (yield* Anvil.start({ port: 0, chainId: 31_337 })).url
    const chain = anvilAt(l1)
    yield* Effect.forkScoped(mineEvery(l1, "1 second"))
    const [ledgerPort, port] = yield* freePorts(2)
    const team = machineIn(yield* temporaryFolder)
    const succeed = Effect.fnUntraced(function*(...words: ReadonlyArray<string>) {
      const { code, text } = yield* team.run(...words)
      expect(code, text).toBe(0)
    })
    const example = join(packageRoot, "examples/counter")
    cpSync(join(example, "counter.circom"), team.at("counter.circom"))
    yield* succeed("keys", "build", "--circuit", "counter.circom", "--max-headers", "2", "--directory", "keys")
    const key = generatePrivateKey()
    writeFileSync(team.at("deployer.key"), key, { mode: 0o600 })
    yield* Effect.promise(() => chain.setBalance({ address: privateKeyToAddress(key), value: parseEther("100") }))
    writeFileSync(team.at("validator.json"), yield* ok("validator", "create", "--key-file", team.at("validator.key")))
    const [, file] = /as `rollup.json`:\s*```json([^`]*)/.exec(textOf("docs/rollup/your-own-rollup.md"))
    writeFileSync(team.at("rollup.json"), file.replace("http://127.0.0.1:8545", l1).replace("8081", `${ledgerPort}`))
    yield* succeed("deploy")

    // The example's program, on a free port. It imports from the repository's packages.
    const program = readFileSync(join(example, "rollup.ts"), "utf8").replace("8080", `${port}`)
    writeFileSync(team.at("rollup.mts"), program)
    symlinkSync(join(packageRoot, "node_modules"), team.at("node_modules"))
    const hooks = join(packageRoot, "test/e2e/examples/entryPoints.ts")
    yield* machineIn(team.folder, [process.execPath, "--no-warnings", "--import", hooks]).start("rollup.mts")
    yield* until("the sequencer answers", async () => (await fetch(`http://127.0.0.1:${port}`)).ok)
    const add = Effect.promise(() => fetch(`http://127.0.0.1:${port}`, { method: "POST", body: "1000" }))
    yield* Effect.forkScoped(Effect.forever(Effect.delay(add, "2 seconds")))
    const [, link] = yield* (yield* team.start("watch", "--join", "join.json", "--l1", l1, "--port", "0")).says(
      linkWithDigest
    )

    const stranger = yield* newMachine
    const joining = yield* stranger.start("join", link, "--l1", l1, "--yes")
    const [, amount, account] = yield* joining.says(askedAmount)
    yield* Effect.promise(() => chain.setBalance({ address: account, value: parseEther(amount) }))
    yield* awaitCredit(chain, team.json("join.json").vault, account)
    expect(Object.keys(team.json("join.json").proofSystems)).toEqual(["groth16"])
    expect(joining.text()).toContain("ProofMade")
  }).pipe(Effect.provide(NodeServices.layer)))
