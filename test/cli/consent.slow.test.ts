// @module-tag realtime
/** What commands ask or refuse before a step that cannot be undone. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { deployRollup } from "../../src/rollup/deploy/DeployRollup.ts"
import { live } from "../rollup/deploying.ts"
import { lignumHere } from "./lignum.ts"
import { hasScript, inTerminal } from "./terminal.ts"

const governor = "0x00000000000000000000000000000000000a11ce"
const accepting = ["--accept-unused", governor]
const run = (...words) => Effect.promise(() => lignumHere(words))

/** Moves the setting to a public testnet, with a governor that L1 has never seen. */
const onSepolia = Effect.fnUntraced(function*({ at, chain, configuration, configure }) {
  const l1 = { ...configuration.l1, chainId: 11_155_111, confirmations: 1 }
  yield* Effect.promise(() => chain.request({ method: "anvil_setChainId", params: [l1.chainId] }))
  configure({ l1, governor, developmentKeys: true })
  return ["deploy", "--config", at("rollup.json")]
})

live(
  "a script deploys with an unused governor only if it names the address, and a program never",
  (its) =>
    Effect.gen(function*() {
      const deploying = yield* onSepolia(its)
      for (const more of [[], ["--json"], ["--yes"], ["--accept-unused", `0x${"5a".repeat(20)}`]]) {
        const { code, stderr } = yield* run(...deploying, ...more)
        assert.deepStrictEqual([code, /`governor`.*add --accept-unused 0x0+a11ce/i.test(stderr)], [2, true], stderr)
      }
      assert.include((yield* Effect.flip(deployRollup(its.at("rollup.json")))).message, "L1 does not know that address")
      assert.strictEqual(yield* its.sent, 0)
      for (const more of [["--dry-run"], accepting, []]) assert.strictEqual((yield* run(...deploying, ...more)).code, 0)
    })
)

live("a governor that has sent a transaction needs no consent", (its) =>
  Effect.gen(function*() {
    const deploying = yield* onSepolia(its)
    yield* Effect.promise(() => its.chain.setNonce({ address: governor, nonce: 1 }))
    assert.strictEqual((yield* run(...deploying)).code, 0)
  }))

if (hasScript) {
  live("in a terminal, only the word yes consents", (its) =>
    Effect.gen(function*() {
      const words = (yield* onSepolia(its)).join(" ")
      const answer = (typed) => Effect.promise(() => inTerminal(words, { "Type yes": typed }))
      assert.deepStrictEqual([yield* answer("\r"), yield* answer("\x03"), yield* its.sent], [2, 2, 0])
      assert.strictEqual(yield* answer("yes\r"), 0)
    }))
}

live(
  "`register` pays no bond to a contract that is not lignum's",
  ({ at, chain, deploy, sent, url }) =>
    Effect.gen(function*() {
      const { provers, vault } = yield* deploy
      const copy = "0x00000000000000000000000000000000000b0b0b"
      const code = yield* Effect.promise(() => chain.getCode({ address: provers }))
      const joined = JSON.parse(readFileSync(at("join.json"), "utf8"))
      const before = yield* sent
      for (const [bytecode, field, cause] of [
        [`${code}00`, "provers", "or it is another contract"],
        [code, "provers", "the registry's prover registry is"],
        [yield* Effect.promise(() => chain.getCode({ address: vault })), "vault", "StateUpdate's vault is"]
      ]) {
        yield* Effect.promise(() => chain.setCode({ address: copy, bytecode }))
        writeFileSync(at("other.json"), JSON.stringify({ ...joined, [field]: copy }))
        const node = [
          "--join",
          at("other.json"),
          "--data",
          at("data"),
          "--l1",
          url,
          "--l1-key-file",
          at("deployer.key")
        ]
        const refused = yield* run("register", ...node)
        assert.deepStrictEqual([refused.code, refused.stderr.includes(cause)], [2, true], refused.stderr)
      }
      assert.strictEqual(yield* sent, before)
    })
)

live(
  "a script locks a bond for a year only if it names that delay",
  ({ at, configuration, configure, deploy, url }) =>
    Effect.gen(function*() {
      configure({ parameters: { ...configuration.parameters, leaveDelay: "365 days" } })
      yield* deploy
      const node = ["--join", at("join.json"), "--data", at("data"), "--l1", url, "--l1-key-file", at("deployer.key")]
      for (const more of [[], ["--max-leave-delay", "364 days"]]) {
        const { stderr } = yield* run("register", ...node, ...more)
        assert.match(stderr, /returns only 365 days after you leave.*add --max-leave-delay "365 days"/)
      }
      const { stdout } = yield* run("register", ...node, "--max-leave-delay", "365 days")
      assert.include(stdout, "is registered with a bond")
    })
)

live("a script proposes a wind-down to an unused address only if it names it", (its) =>
  Effect.gen(function*() {
    const [, ...config] = yield* onSepolia(its)
    yield* run("deploy", ...config, ...accepting)
    const before = yield* its.sent
    const proposing = ["propose", "wind-down", "--to", governor, ...config, "--out", its.at("proposal.json")]
    assert.match((yield* run(...proposing)).stderr, /nothing was sent.*add --accept-unused/)
    assert.strictEqual(yield* its.sent, before)
    assert.strictEqual((yield* run(...proposing, ...accepting)).code, 0)
  }))

live("a validator's --yes does not sign a wind-down to an unused address", (its) =>
  Effect.gen(function*() {
    const { at, configuration, configure, url } = its
    const [, ...config] = yield* onSepolia(its)
    writeFileSync(at("a.json"), (yield* run("validator", "create", "--key-file", at("a.key"))).stdout)
    const l1 = { ...configuration.l1, chainId: 11_155_111, confirmations: 1 }
    configure({ l1, governor: "none", developmentKeys: true, validators: ["a.json"] })
    yield* run("deploy", ...config)
    yield* run("propose", "wind-down", "--to", governor, ...accepting, ...config, "--out", at("proposal.json"))
    const own = ["--key-file", at("a.key"), "--join", at("join.json"), "--l1", url]
    const approve = (...consent) => run("validator", "approve", at("proposal.json"), ...own, ...consent)
    const { contract } = JSON.parse(readFileSync(at("proposal.json"), "utf8")).decision
    assert.include((yield* approve("--yes")).stderr, `add --accept-successor ${contract}`)
    assert.strictEqual((yield* approve("--accept-successor", contract)).code, 0)
  }))

live(
  "a deployed sequencer cannot take up the backlog term, also with --yes",
  ({ at, configuration, configure, deploy }) =>
    Effect.gen(function*() {
      yield* deploy
      const before = readFileSync(at("join.json"), "utf8")
      configure({ price: { ...configuration.price, backlog: true } })
      const { code, stderr } = yield* run("deploy", "--config", at("rollup.json"), "--yes")
      assert.deepStrictEqual([code, /pays provers to stall/.test(stderr)], [2, true], stderr)
      assert.strictEqual(readFileSync(at("join.json"), "utf8"), before)
    })
)
