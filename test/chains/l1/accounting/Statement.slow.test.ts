// @module-tag realtime
/** A prover's books on real contracts. The verifier is a STAND-IN, and the test plays the provers. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Redacted } from "effect"
import { writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { createWalletClient, encodeFunctionData, http, parseEther } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { anvil } from "viem/chains"
import { proverRegistryAbi } from "../../../../src/chains/l1/contracts/abi.ts"
import { l1Accounts } from "../../../../src/devnet/Chain.ts"
import { lastLine, lignumHere } from "../../../cli/lignum.ts"
import { RpcRefusal, startHostileProvider } from "../../../e2e/attacks/hostileProvider.ts"
import { clients } from "../clients/profiles.ts"
import { playedRollup } from "../../../rollup/watch/playedRollup.ts"

const day = 86_400
const dateOf = (seconds) => new Date(1_000 * seconds).toISOString().slice(0, 10)
const sum = (amounts) => amounts.reduce((total, amount) => total + BigInt(amount), 0n)
const cellsOf = ({ stdout }) => {
  const [columns, ...rows] = stdout.trimEnd().split("\n").map((line) =>
    line.match(/("[^"]*"|[^,]*)(,|$)/g).map((cell) => cell.replace(/,$/, ""))
  )
  return rows.map((row) => Object.fromEntries(columns.map((name, index) => [name, row[index]])))
}

const story = async (rollup, provider) => {
  const {
    chain,
    checkpoint,
    file,
    join: { provers, rollup: { parameters } },
    l1,
    payer,
    register,
    send,
    settle,
    vault
  } = rollup
  const prover = privateKeyToAddress(Redacted.value(l1Accounts.proverKey)).toLowerCase()
  const rival = rollup.provers[5]
  const wallet = createWalletClient({ chain: anvil, transport: http(l1) })
  const transact = async (transaction) =>
    chain.waitForTransactionReceipt({
      hash: await wallet.sendTransaction({ gas: 5_000_000n, ...transaction }),
      pollingInterval: 10
    })
  const at = (name) => join(dirname(file), name)
  writeFileSync(at("prover.key"), Redacted.value(l1Accounts.proverKey), { mode: 0o600 })
  writeFileSync(
    at("prover.json"),
    JSON.stringify({ join: file, data: at("data"), l1: { url: l1, keyFile: at("prover.key"), confirmations: 1 } })
  )
  const run = (command, ...flags) => lignumHere([command, "--config", at("prover.json"), ...flags])
  const midnight = (Math.floor(Number((await chain.getBlock()).timestamp) / day) + 1) * day
  const skipTo = async (seconds) => {
    await chain.setNextBlockTimestamp({ timestamp: BigInt(seconds) })
    await chain.mine({ blocks: 1 })
  }
  const stored = async () => {
    const credit = await chain.readContract({ ...vault, functionName: "creditOf", args: [prover] })
    return { account: `${await chain.getBalance({ address: prover })}`, vault: `${credit}` }
  }
  const lastSent = async () => (await chain.getBlock({ includeTransactions: true })).transactions[0]

  await checkpoint(2)
  await settle([prover])
  await skipTo(midnight - 1)
  const opening = await stored()

  await skipTo(midnight)
  await register(prover)
  await checkpoint(2)
  await settle([prover, rival])
  await checkpoint(2)
  await settle([rival])
  const { input: data, to } = await lastSent()
  assert.strictEqual((await transact({ account: prover, to, data })).status, "success", "a lost race")
  const again = encodeFunctionData({ abi: proverRegistryAbi, functionName: "register" })
  assert.strictEqual(
    (await transact({ account: prover, to: provers, data: again, value: parameters.bond })).status,
    "reverted"
  )
  await transact({ account: prover, to: rival, value: parseEther("1") })
  await transact({ account: payer, to: prover, value: 5n })
  await chain.mine({ blocks: 20, interval: 0 })
  const fees = await checkpoint(2, { isPaid: false })
  await settle([prover, rival])
  // The prover's debt is paid in two parts, each of which is rounded.
  await send(vault, "fund", [], { value: 1_001n })
  await send(vault, "fund", [], { value: fees / 4n })
  const claim = lastLine(await run("claim", "--json"))
  await skipTo(midnight + day - 1)
  const closing = await stored()

  await skipTo(midnight + day)
  await send(vault, "fund", [], { value: fees })
  await chain.mine({ blocks: 80, interval: 0 })

  const period = ["--from", dateOf(midnight), "--to", dateOf(midnight)]
  const books = lastLine(await run("statement", ...period, "--json"))
  assert.deepInclude(books, { reconciles: true, missing: [], isFinished: true })
  assert.deepStrictEqual(books.opening, { ...opening, bond: "0", owed: "0" })
  assert.deepInclude(books.closing, { ...closing, bond: `${parameters.bond}` })
  assert.notStrictEqual(books.closing.owed, "0")
  for (const place of ["account", "vault", "bond", "owed"]) {
    assert.strictEqual(
      sum([books.opening[place], ...books.entries.map(({ change }) => change[place])]),
      BigInt(books.closing[place])
    )
  }
  const kindsOf = (wanted) => books.entries.filter(({ type }) => type === wanted).map(({ kind }) => kind)
  assert.deepStrictEqual(kindsOf("gas"), [
    "registration",
    "update",
    "lost race",
    "reverted",
    "transfer",
    "update",
    "claim"
  ])
  assert.deepStrictEqual(kindsOf("transfer"), ["sent", "received"])
  assert.deepStrictEqual(kindsOf("debt").slice(0, 3), ["recorded", "paid", "paid"])
  assert.deepStrictEqual([kindsOf("bond"), kindsOf("payout")], [["locked"], ["to the account"]])
  assert.strictEqual(books.entries.find(({ kind }) => kind === "claim").change.account, `-${claim.gasCost}`)

  const rows = cellsOf(await run("statement", ...period, "--csv"))
  const wealthOf = ({ accountWei, bondWei, vaultWei }) => sum([accountWei, vaultWei, bondWei])
  assert.deepStrictEqual([rows[0].entry, rows.at(-1).entry], ["opening", "closing"])
  const gain = sum(rows.map(({ amount }) => amount)) - sum(rows.map(({ gasCostWei }) => gasCostWei))
  assert.strictEqual(gain, wealthOf(rows.at(-1)) - wealthOf(rows[0]))
  assert.match((await run("statement", ...period)).stdout, /gas: lost race +1 +-0\.\d+\n[^]*reconciles to the wei/)
  assert.deepInclude(lastLine(await run("statement", "--json")), { reconciles: true, isFinished: false })

  assert.strictEqual(lastLine(await run("rewards", ...period, "--json")).total, books.credited)
  assert.strictEqual(
    `${sum(cellsOf(await run("rewards", ...period, "--csv", "--by", "day")).map(({ amount }) => amount))}`,
    books.credited
  )
  const lineOf = async (days) =>
    (await run("rewards", "--days", days)).stdout.split("\n").find((line) => line.startsWith(dateOf(midnight)))
  assert.strictEqual(
    (await lineOf("1")).replace(/ +/g, " "),
    (await lineOf("3")).replace(/ +/g, " "),
    "a finished day has one total"
  )
  assert.match(await lineOf("1"), / 2$/, "a late payment is no update")

  const payoutBlock = books.entries.find(({ type }) => type === "payout").l1Block
  const statementFrom = async (...urls) => lastLine(await run("statement", ...period, "--json", "--l1", urls.join()))
  let calls = 0
  provider.lie("eth_call", ([, block], ask) => {
    const isFailing = Number(block) < payoutBlock && ++calls === 2
    return isFailing ? Promise.reject(new RpcRefusal("execution aborted (timeout = 5s)")) : ask()
  })
  assert.deepStrictEqual((await statementFrom(provider.url)).entries, books.entries, "one timeout spoils nothing")
  assert.isAbove(calls, 2)

  // The payee of today is not the receiver of the old payout.
  await send(vault, "payOutTo", [prover, rival], { account: prover })
  const oldest = Number(await chain.getBlockNumber({ cacheTime: 0 })) - 63
  const stateMethods = ["eth_call", "eth_getBalance", "eth_getCode", "eth_getTransactionCount"]
  for (const [name, { logs, states }] of Object.entries(clients)) {
    for (const method of stateMethods) {
      const { code, reason, value } = states.older[method] ?? states.older.any
      const pruned = async () => reason === undefined ? value : Promise.reject(new RpcRefusal(reason, code))
      provider.lie(method, ([, block], ask) => Number(block) < oldest ? pruned() : ask())
    }
    provider.lie("eth_getTransactionReceipt", async (_, ask) => {
      const receipt = await ask()
      return logs !== undefined && Number(receipt?.blockNumber) < oldest ? null : receipt
    })
    const beside = await statementFrom(provider.url, l1)
    assert.deepStrictEqual([beside.missing, beside.entries], [[], books.entries], `${name} beside an archive`)
  }

  provider.lie("eth_getTransactionReceipt", (_, ask) => ask())
  for (const method of stateMethods) {
    provider.lie(
      method,
      ([, block], ask) => Number(block) < oldest ? Promise.reject(new RpcRefusal("missing trie node")) : ask()
    )
  }
  const partial = lastLine(await run("statement", ...period, "--json", "--l1", provider.url))
  assert.deepInclude(partial, { reconciles: false, credited: books.credited })
  assert.deepStrictEqual(...[partial, books].map(({ entries }) => entries.filter(({ type }) => type === "payout")))
  assert.deepStrictEqual(
    [partial.opening.vault, partial.opening.account, partial.closing.vault],
    [opening.vault, null, closing.vault]
  )
  assert.match(
    partial.missing.join("\n"),
    /^transfers, and the gas of reverts, lost races[^]*the opening balance of account/
  )

  const hidden = books.entries.find(({ type }) => type === "credit").l1Block
  const withoutBlock = async (_, ask) => (await ask()).filter(({ blockNumber }) => Number(blockNumber) !== hidden)
  provider.lie("eth_getLogs", (params, ask) => params[0].address === undefined ? ask() : withoutBlock(params, ask))
  const refused = await run("rewards", ...period, "--csv", "--l1", provider.url)
  assert.deepStrictEqual([refused.code, refused.stdout], [2, ""])
  assert.match(refused.stderr, /leaves out or invents logs: its credits from L1 block \d+ to \d+ leave \d+ wei/)
  assert.strictEqual(
    lastLine(await run("rewards", ...period, "--json", "--l1", `${provider.url},${l1}`)).total,
    books.credited
  )

  assert.match((await run("statement", "--from", "2027-02-30")).stderr, /a date such as/)
  assert.match(
    (await run("statement", "--from", dateOf(midnight + day), "--to", dateOf(midnight))).stderr,
    /is after --to/
  )
}

it.live(
  "the statement reconciles to the wei through a revert, a lost race, a debt and plain transfers, or names what it lacks",
  () =>
    Effect.gen(function*() {
      const rollup = yield* playedRollup
      const provider = yield* startHostileProvider(rollup.l1)
      yield* Effect.promise(() => story(rollup, provider))
    }).pipe(Effect.scoped, Effect.provide([NodeServices.layer, Logger.layer([])])),
  180_000
)
