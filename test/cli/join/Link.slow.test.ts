// @module-tag realtime
/** Commands with a link, whose server is a stand-in on loopback. L1 and the contracts are real. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Layer, Schema } from "effect"
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { pad } from "viem/utils"
import { afterEach, vi } from "vitest"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { withAccountLock } from "../../../src/chains/l1/account/AccountLock.ts"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { signAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { confirm } from "../../../src/chains/link/Confirm.ts"
import { ensureJoinFileFromLink } from "../../../src/chains/link/Copy.ts"
import { fieldClasses } from "../../../src/chains/link/Fields.ts"
import { makeRefresh } from "../../../src/chains/link/Follower.ts"
import { listingOf } from "../../../src/chains/link/Listing.ts"
import { readOrigin } from "../../../src/chains/link/Origin.ts"
import { TermChanges } from "../../../src/domain/source/Terms.ts"
import { isAmong } from "../../../src/platform/config/FollowedFile.ts"
import { followSettlements } from "../../../src/prover/followSettlements.ts"
import { decodeNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { signTerms } from "../../../src/rollup/terms/ValidatorTerms.ts"
import { readValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { alterationsOf } from "../../chains/link/whole.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { bundledMain } from "../../support/command.ts"
import { lignumHere } from "../lignum.ts"
import { hasScript } from "../terminal.ts"
import { machineIn } from "../up/team.ts"
import { askedAmount, newMachine, ok, servedRollup } from "./rollup.ts"

const test = (name, body) => it.live(name, () => Effect.provide(Effect.gen(body), NodeServices.layer))
const run = (...words) => Effect.promise(() => lignumHere(words))

afterEach(() => vi.unstubAllEnvs())

test("no altered field changes a prover's limits, keys, program or private addresses", function*() {
  const { json, l1, link, server, team } = yield* servedRollup
  const folder = yield* temporaryFolder
  const init = Effect.gen(function*() {
    const files = ["--config", `${folder}/prover.json`, "--l1-key-file", team.at("l1.key"), "--keys", team.at("mock")]
    const { code, stderr } = yield* run("init", "--join", link, "--l1", l1, "--development-keys", ...files)
    const written = readdirSync(folder).map((name) => [name, JSON.parse(readFileSync(`${folder}/${name}`, "utf8"))])
    for (const [name] of written) rmSync(`${folder}/${name}`)
    return { code, stderr, written: Object.fromEntries(written) }
  })
  const { written: honest } = yield* init
  expect(Object.keys(honest)).toEqual(["join.announcements", "join.json", "join.link", "prover.json"])

  const outcomes = { refused: 0, harmless: 0 }
  for (const { field, json: altered } of alterationsOf(json)) {
    server.answers["/join.json"] = altered
    const { code, stderr, written } = yield* init
    outcomes[code === 0 ? "harmless" : "refused"]++
    if (code !== 0) {
      expect(written, field).toEqual({})
      expect(stderr, field).toMatch(/stale.*altered|does not follow the protocol|names no server/s)
    } else if (isAmong([...fieldClasses.followed, "validators"], field)) {
      expect(written["prover.json"], field).toEqual(honest["prover.json"])
      expect(JSON.stringify(written), field).not.toContain("10.9.9.9")
      expect(written["join.json"].validators[0].publicKey, field).toBe(json.validators[0].publicKey)
    } else expect(written, field).toEqual(honest)
  }
  expect(outcomes.refused).toBeGreaterThan(70)
  expect(outcomes.harmless).toBeGreaterThan(2)
})

test("commands and the library take a link, and a validator takes terms only with consent", function*() {
  const { json, l1, l2, link, server } = yield* servedRollup
  const state = yield* temporaryFolder
  vi.stubEnv("XDG_STATE_HOME", state)
  const copy = (name: string): string => `${state}/lignum/${link.slice(-32)}/${name}`

  // A command without L1 leaves no unconfirmed values for the next one.
  const parameters = { ...json.rollup.parameters, bond: "1" }
  server.answers["/join.json"] = { ...json, rollup: { ...json.rollup, parameters } }
  yield* run("check", "source", "--source", l2, "--join", link)
  expect(existsSync(copy("join.json"))).toBe(true)
  expect((yield* run("watch", "--join", link, "--l1", l1, "--once")).stderr).toMatch(/L1 does not confirm.*bond/s)
  server.answers["/join.json"] = json
  expect((yield* run("watch", "--join", link, "--l1", l2, "--once")).stderr).toMatch(/777/)
  yield* ok("watch", "--join", link, "--l1", l1, "--once")

  const flags = ["--join", link, "--source", l2, "--l1", l1, "--port", "0"]
  const mirror = yield* (yield* newMachine).start("validator", "run", ...flags)
  const [, mirrorUrl] = yield* mirror.says(/serves the ledger at (http[^\s,]+)/)
  const passedOn = yield* Effect.promise(async () => (await fetch(new URL("join.json", mirrorUrl))).json())
  expect(passedOn).toEqual({ ...json, l1: {}, proving: { keys: ["keys"] } })
  yield* mirror.stop("SIGTERM")

  delete server.answers["/join.json"]
  yield* ok("check", "deployment", link, "--l1", l1, "--as-prover")
  expect(yield* ok("config", "show", "--join", link, "--l1", l1, "--data", state)).toContain(copy("join.json"))
  const node = yield* decodeNodeConfig({ join: link, data: state, l1: { url: l1 } }, "the options")
  expect(`${node.rollup.parameters.bond}`).toBe(json.rollup.parameters.bond)
  yield* Layer.build(followSettlements({ join: link, l1 }))

  const change = {
    fromBatch: 900,
    floor: "2000000 wei",
    ceiling: "8000000 wei",
    blockGas: 30_000_000,
    blockTime: "6 seconds"
  }
  server.answers["/offer"] = { terms: [change], newest: 3 }
  const accept = ["terms", "accept", "--join", link]
  const unasked = yield* run(...accept)
  expect(unasked).toMatchObject({
    code: 2,
    stdout: expect.stringMatching(/0\.001 gwei.*accepted\n900 +0\.002 gwei.*new/)
  })
  expect(existsSync(copy("terms.json"))).toBe(false)
  const { ceiling: _, ...unbounded } = change
  const creeping = [50, 2_500].map((times, i) => ({ ...change, fromBatch: 900 + i, floor: `${times}000000 wei` }))
  for (const [terms, flag] of [
    [[{ ...change, floor: "1000 gwei", ceiling: "4000 gwei" }], `--accept-price "1000 gwei"`],
    [[{ ...change, ceiling: "4000 gwei" }], `--accept-ceiling "4000 gwei"`],
    [[unbounded], "--accept-ceiling none"],
    [creeping.map((each) => ({ ...each, ceiling: each.floor })), `--accept-price "2.5 gwei"`]
  ]) {
    server.answers["/offer"] = { terms, newest: 3 }
    expect((yield* run(...accept, "--yes")).stderr).toContain(`add ${flag}`)
  }
  expect(existsSync(copy("terms.json"))).toBe(false)
  server.answers["/offer"] = { terms: [change], newest: 3 }
  yield* ok(...accept, "--yes")
  server.answers["/offer"] = { terms: [{ ...change, floor: "0.001 gwei" }] }
  expect((yield* run(...accept, "--yes")).stderr).toMatch(/has other changes/)
  expect(JSON.parse(readFileSync(copy("terms.json"), "utf8")).changes).toEqual([change])
})

test("a published link survives a new paying account and a new promise, and replaces a copied file", function*() {
  const { config, configure, file, fund, json, l1, link, server, team } = yield* servedRollup
  const key = generatePrivateKey()
  yield* fund(privateKeyToAddress(key), "100")
  writeFileSync(team.at("l1.key"), key)
  configure({ settleWithin: "2 hours", market: { ...file.market, leaderProofTime: "50 seconds" } })
  yield* ok("deploy", ...config)
  const served = server.answers["/join.json"] = team.json("join.json")
  expect(served).toMatchObject({ payer: privateKeyToAddress(key), settleWithin: "2 hours" })

  const path = `${yield* temporaryFolder}/join.json`
  const copy = () => JSON.parse(readFileSync(path, "utf8"))
  const handCopied = { ...json, l1: { confirmations: 32 }, proving: { keys: ["own"] } }
  writeFileSync(path, JSON.stringify(handCopied))
  yield* ensureJoinFileFromLink(link, path, l1)
  expect([copy(), (yield* readOrigin(path)).link], "no unsigned payer counts").toEqual([handCopied, link])

  const validator = yield* readValidatorKey(team.at("a.key"))
  const listing = listingOf(Schema.decodeSync(JoinFile)(served))
  server.answers["/announcements"] = [signAnnouncement(json, validator, { time: Date.now(), listing })]
  server.answers["/join.json"] = { ...served, ledger: { url: `${server.url}/unsigned` } }
  rmSync(path)
  yield* ensureJoinFileFromLink(link, path, l1)
  expect(copy()).toMatchObject({ payer: served.payer, settleWithin: "2 hours", ledger: json.ledger })
  expect(copy().rollup.leaderProofTime).toBe("50 seconds")

  const before = team.read("join.json")
  yield* ensureJoinFileFromLink(link, team.at("join.json"), l1)
  expect([team.read("join.json"), team.read("join.link")], "the team's own file stays").toEqual([before, ""])

  // This link's validators sign, so unsigned terms are a forgery.
  const changes = [{
    fromBatch: 900,
    floor: 2_000_000n,
    ceiling: 8_000_000n,
    blockGas: 30_000_000,
    blockTime: Duration.seconds(6)
  }]
  const offer = { publicKey: validator.publicKey, terms: Schema.encodeSync(TermChanges)(changes) }
  const accept = ["terms", "accept", "--join", path, "--yes"]
  server.answers["/offer"] = offer
  expect((yield* run(...accept)).stderr).toMatch(/no known validator has signed the terms/s)
  server.answers["/offer"] = { ...offer, termsSignature: signTerms(json, validator, changes) }
  expect(yield* ok(...accept)).toContain("One validator has signed")
})

test("`deploy` asks before it ends the link, and keeps `post` free to send meanwhile", function*() {
  const { chain, config, configure, file, json, l1, link, team } = yield* servedRollup
  configure({ source: { ...file.source, finality: "safe" }, reserve: "1 ETH" })
  const state = Effect.promise(async () => {
    return [team.read("join.json"), readdirSync(team.at(".")), await chain.getTransactionCount({ address: json.payer })]
  })
  const before = yield* state
  const warning = `changing \`source.finality\` in join.json ends the rollup's link ${link}`
  expect(yield* run("deploy", ...config, "--dry-run")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(warning)
  })
  const { code, stderr } = yield* run("deploy", ...config)
  expect([code, stderr]).toEqual([2, expect.stringMatching(/Newcomers.*keep the old values.*add --yes/s)])

  const sending = withAccountLock(json.payer, l1, false)(Effect.fail("the lock was free"))
  // A fiber of its own stands for another program, because it does not inherit a held lock.
  const declining = Effect.flatten(Effect.promise(() => Effect.runPromiseExit(Effect.timeout(sending, "5 seconds"))))
  expect(yield* Effect.flip(deployRollup(team.at("rollup.json"), false, undefined, declining))).toBe(
    "the lock was free"
  )
  const changeMeanwhile = Effect.sync(() => {
    configure({ source: { ...file.source, finality: "safe" }, reserve: "1 ETH", settleWithin: "2 hours" })
  })
  const stale = yield* Effect.flip(deployRollup(team.at("rollup.json"), false, undefined, changeMeanwhile))
  expect(stale.message).toMatch(/settleWithin.* changed during the question/)
  expect(yield* state).toEqual(before)

  expect(yield* run("deploy", ...config, "--yes")).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) })
  expect(team.json("join.json").source.finality).toBe("safe")
  expect((yield* run("deploy", ...config)).stderr).toMatch(/✓ Deployed/)
})

test("LK-8: no server can replace a verifier that is switched off, also in a first copy", function*() {
  const { chain, config, json, l1, link, server, team } = yield* servedRollup
  yield* ok("propose", "switch-off", "stand-in", ...config, "--out", team.at("off.json"))
  const signer = ["--key-file", team.at("a.key"), "--join", team.at("join.json"), "--l1", l1, "--yes"]
  writeFileSync(team.at("approval.json"), yield* ok("validator", "approve", team.at("off.json"), ...signer))
  yield* ok("decide", team.at("approval.json"), ...config)

  // Anyone's contract, which answers 2 to every call.
  const verifier = `0x${"2".repeat(40)}`
  yield* Effect.promise(() => chain.setCode({ address: verifier, bytecode: "0x600260005260206000f3" }))
  const forged = { ...json, proofSystems: { "stand-in": { id: 1, verifier, verifyingKeys: pad("0x02") } } }
  const path = `${yield* temporaryFolder}/join.json`
  server.answers["/join.json"] = forged
  expect((yield* Effect.flip(ensureJoinFileFromLink(link, path, l1))).message).toMatch(/created with another verifier/)

  server.answers["/join.json"] = json
  yield* ensureJoinFileFromLink(link, path, l1)
  server.answers["/join.json"] = forged
  yield* withL1Client(Effect.flatten(makeRefresh(path, yield* readOrigin(path))), { url: l1, deployment: json })
  expect(JSON.parse(readFileSync(path, "utf8")).proofSystems).toEqual(json.proofSystems)

  // The search is a stand-in for one with a provider that lacks old blocks.
  const creations = { anywhere: async () => undefined }
  const [served, trusted] = [forged, json].map((each) => Schema.decodeSync(JoinFile)(each))
  const pruned = (options) => withL1Client(confirm(served, { creations, ...options }), { url: l1, deployment: json })
  expect((yield* Effect.flip(pruned({}))).message).toMatch(/first fetch, set --l1 to a provider that has old blocks/)
  expect((yield* pruned({ trusted })).success.proofSystems).toEqual(trusted.proofSystems)
})

test("`join` asks first, waits for its amount, bonds once, and never bonds a prover that has left", function*() {
  const { bonds, chain, fund, join, server } = yield* servedRollup
  const stranger = yield* newMachine
  const unasked = yield* stranger.run(...join)
  expect(unasked).toMatchObject({
    code: 2,
    text: expect.stringMatching(/bond .*returned 24 h[^]*proving[^]*add --yes/i)
  })
  expect((yield* stranger.run(...join, "--yes", "--max-bond", "1 gwei")).text).toMatch(/add --max-bond "[\d.]+ ETH"/)
  expect(readdirSync(stranger.folder)).toEqual([])

  const first = yield* stranger.start(...join, "--yes")
  const [, amount, account] = yield* first.says(askedAmount)
  expect((yield* stranger.run(...join)).text).toContain("already")
  // An earlier run may have named a little less.
  yield* fund(account, (Number(amount) - 0.000_1).toFixed(9))
  yield* first.says(/Registered[^]*NodeRunning/)
  expect(first.text().split("NodeRunning")[0].split(/\s+/).length).toBeLessThan(300)
  expect(yield* first.stop("SIGTERM")).toBe(0)

  const runsOnly = Effect.gen(function*() {
    const again = yield* stranger.start(...join, "--yes")
    yield* again.says(/NodeRunning/)
    expect([again.text(), yield* bonds]).toEqual([expect.not.stringMatching(/Back up|send /), 1])
    return again.text()
  }).pipe(Effect.scoped)
  rmSync(stranger.at("join.json"))
  yield* runsOnly
  yield* server.close
  yield* runsOnly
  yield* fund(account, "5")
  const config = ["--config", stranger.at("prover.json"), "--l1-confirmations", "1"]
  yield* ok("leave", ...config)
  yield* Effect.promise(() => chain.increaseTime({ seconds: 86_401 }).then(() => chain.mine({ blocks: 1 })))
  yield* ok("withdraw", ...config)
  // L1 alone must show it.
  for (const name of ["prover", "bond.json"]) rmSync(stranger.at(name), { recursive: true })
  expect(yield* runsOnly).toContain("has left")
})

it.live.skipIf(!hasScript)(
  "in a terminal, `join` needs no flag, and no one once it waits for ether",
  () =>
    Effect.gen(function*() {
      const { bonds, fund, l1, link } = yield* servedRollup
      const env = { ...process.env, LIGNUM_API_PORT: "0", LIGNUM_GOSSIP_LISTEN: "127.0.0.1:0", TERM: "xterm" }
      const command = `stty cols 200; exec "${process.execPath}" "${bundledMain()}" join "${link}"`
      const stranger = machineIn(yield* temporaryFolder, ["script"], env)
      const terminal = yield* stranger.start("-qec", command, "/dev/null")
      const answers = [
        [/JSON-RPC address/, l1],
        [/Accept them on this testnet/, "yes"],
        [/New password/, "horse"],
        [/The same password/, "horse"],
        [/Lock a bond/, "yes"],
        [/Password of/, "horse"]
      ]
      for (const [question, answer] of answers) {
        yield* terminal.says(question)
        terminal.child.stdin.write(`${answer}\r`)
      }
      const [, amount, account] = yield* terminal.says(askedAmount)
      yield* fund(account, amount)
      yield* terminal.says(/NodeRunning/)
      expect([yield* bonds, stranger.read("l1.key")]).toEqual([1, expect.stringContaining("crypto")])
      terminal.child.stdin.write("\u0003")
      expect(yield* terminal.ended).toBe(0)
    }).pipe(Effect.provide(NodeServices.layer))
)
