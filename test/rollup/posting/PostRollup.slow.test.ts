// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, FileSystem, Layer, Logger, Schedule, Schema } from "effect"
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import {
  encodeAbiParameters,
  encodeEventTopics,
  type Log,
  pad,
  parseTransaction,
  toFunctionSelector,
  toHex
} from "viem"
import { Header } from "../../../src/domain/Block.ts"
import { blockCost, depositBatch } from "../../../src/domain/fees/FundDeposit.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { certifyDigest, type ValidatorKeyPair, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { checkpointRegistryAbi, rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { layerLedgerFile, openLedger } from "../../../src/rollup/ledger/StoredLedger.ts"
import { readValidators } from "../../../src/rollup/sequencer/Certification.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { serveLedger } from "../../../src/rollup/ledger/LedgerServer.ts"
import { readFundRules } from "../../../src/rollup/posting/PostingGetters.ts"
import { postRollup } from "../../../src/rollup/posting/PostRollup.ts"
import type { RollupContracts } from "../../../src/chains/l1/account/Registration.ts"
import { ReplaceAfter } from "../../../src/chains/l1/account/TxManager.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { deployCounter, genesis, price, stateRoot, validators } from "../counter.ts"
import { until } from "../../support/until.ts"

/** Those that take office later (CP-3). */
const nextValidators = [validatorKeyPairFrom("next")]

const loopback = { host: "127.0.0.1", port: 0 }

/**
 * A sequencer that knows L1 only from the HTTP server of `lignum post`.
 *
 * @param first those that certify its checkpoints until the hand-over
 */
const openSequencer = Effect.fnUntraced(function*(first: ReadonlyArray<ValidatorKeyPair>) {
  const contracts = yield* Deferred.make<RollupContracts>()
  const states = new Map([[0, 0n]])
  const { append, rebuild, source } = yield* openLedger<bigint>({
    genesis,
    checkpointInterval: 2,
    isProvable: () => Effect.succeed(false),
    tables: {
      load: ({ number }) => Effect.sync(() => states.get(number)!),
      drop: (blocks) => Effect.sync(() => blocks.forEach(({ header }) => states.delete(header.number)))
    },
    domain: Effect.flatMap(Deferred.await(contracts), readValidators).pipe(
      Effect.orDie,
      Effect.map(({ domain }) => domain)
    ),
    certify: (digest, { epoch }) =>
      Effect.sync(() =>
        certifyDigest(
          digest,
          new Map((epoch === 0n ? first : nextValidators).map(({ secretKey }, index) => [index, secretKey]))
        )
      )
  }).pipe(Effect.provideContext(yield* Layer.build(layerLedgerFile(":memory:"))))
  return {
    ledger: yield* Effect.provideService(serveLedger({ at: loopback }), LedgerSource, source),
    deployed: (its: RollupContracts) => Deferred.succeed(contracts, its),
    /** Makes a block that adds 1 to the counter. */
    makeBlock: (post: string) =>
      append(Effect.fnUntraced(function*(parent, counter) {
        const next: object = yield* Effect.promise(async () =>
          (await fetch(`${post}/next-header`, {
            method: "POST",
            headers: { "content-type": "application/json" },
            body: JSON.stringify(Schema.encodeSync(Header)(parent))
          })).json()
        )
        const state = counter + 1n
        const fields = {
          ...Schema.encodeSync(Header)(parent),
          ...next,
          stateRoot: toHex32(stateRoot(state)),
          proverGasUsed: "1",
          proverFees: String(price)
        }
        const header = yield* Schema.decodeUnknownEffect(Header)(fields)
        return { header, data: null, state, store: Effect.sync(() => states.set(header.number, state)) }
      })),
    /** Follows the next revert after a generation. */
    follow: Effect.fnUntraced(function*(post: string, after: number) {
      const line = yield* Effect.promise(async () => {
        for await (const bytes of (await fetch(`${post}/reverts?after=${after}`)).body!) {
          const text = new TextDecoder().decode(bytes).trim()
          if (text !== "") return text
        }
        throw new Error("the stream has ended")
      })
      return yield* rebuild(JSON.parse(line))
    })
  }
})

/** A rollup whose `post` has one provider, which `lie` changes. `heard` waits for a line of the log. */
const behindLiar = (name: string, lie, test, options = {}) =>
  it.live(name, () => {
    const log: Array<string> = []
    const heard = (text: string) =>
      Effect.repeat(Effect.delay(Effect.sync(() => log.some((line) => line.includes(text))), "100 millis"), {
        until: Boolean
      })
    return Effect.gen(function*() {
      const { deployed, ledger, makeBlock } = yield* openSequencer(validators)
      const rollup = yield* deployCounter(ledger, options)
      const { config, deployment, l1 } = rollup
      yield* deployed({ deployment, url: l1 })
      const provider = yield* startHostileProvider(l1)
      yield* lie(provider, rollup)
      writeFileSync(config, readFileSync(config, "utf8").replace(l1, provider.url))
      const { url } = yield* Effect.provideService(postRollup(config, loopback), ReplaceAfter, "5 seconds")
      yield* test({
        ...rollup,
        provider,
        heard,
        log,
        url,
        makeBlocks: (count) => Effect.repeat(makeBlock(url), { times: count - 1 })
      })
    }).pipe(
      Effect.scoped,
      Effect.provide([
        NodeServices.layer,
        Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
      ]),
      Effect.provideService(L1PollInterval, "100 millis")
    )
  })

const [fundedTopic] = encodeEventTopics({ abi: rewardVaultAbi, eventName: "Funded" })
const [registeredTopic] = encodeEventTopics({ abi: checkpointRegistryAbi, eventName: "CheckpointRegistered" })

/** Tells the payments after this moment from the deployment's own. */
const laterPayments = (chain) =>
  Effect.map(Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 })), (now) => {
    return ({ blockNumber, topics }) => topics[0] === fundedTopic && BigInt(blockNumber) > now
  })

describe("lignum post behind a provider that lies", () => {
  behindLiar(
    "pays once if the logs name another payer",
    (provider) =>
      Effect.sync(() =>
        provider.lie(
          "eth_getLogs",
          async (_, ask) =>
            (await ask()).map((log) =>
              log.topics[0] === fundedTopic ? { ...log, topics: [fundedTopic, pad("0x01")] } : log
            )
        )
      ),
    Effect.fnUntraced(function*({ heard, makeBlocks, paid, registers }) {
      yield* makeBlocks(4)
      yield* Effect.raceFirst(registers(4n), heard("does not show earlier payments"))
      assert.strictEqual(yield* paid, 4n * price)
    })
  )

  behindLiar(
    "pays twice at most if logs and state hide each payment, and goes on when they show them",
    Effect.fnUntraced(function*(provider, { chain }) {
      const before = toHex(yield* Effect.promise(() => chain.getBlockNumber()))
      provider.lie(
        "eth_getLogs",
        async (_, ask) => (await ask()).filter(({ blockNumber }) => Number(blockNumber) <= Number(before))
      )
      for (const method of ["eth_call", "eth_estimateGas"]) {
        provider.lie(method, ([call]) => chain.request({ method, params: [call, before] }))
      }
    }),
    Effect.fnUntraced(function*({ chain, heard, makeBlocks, paid, provider, registers }) {
      yield* makeBlocks(2)
      yield* heard("does not show earlier payments")
      assert.strictEqual(yield* paid, 4n * price)
      for (const method of ["eth_getLogs", "eth_call", "eth_estimateGas"]) provider.lie(method, undefined)
      // Final blocks are read again.
      yield* Effect.promise(() => chain.mine({ blocks: 150 }))
      yield* makeBlocks(2)
      yield* registers(4n)
      assert.strictEqual(yield* paid, 4n * price, "the second payment counts for the next blocks")
    })
  )

  behindLiar(
    "does not tell the sequencer of a revert that only the logs show",
    (provider, { chain, deployment }) =>
      Effect.map(Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 })), (now) => {
        const isCheckpoint = ({ blockNumber, topics }) => topics[0] === registeredTopic && BigInt(blockNumber) > now
        const event = checkpointRegistryAbi.find(({ name }) => name === "CheckpointsReverted")
        const values = [1, deployment.genesis, 0n, 0n]
        const words = event.inputs.map((input, i) => ({ ...input, word: encodeAbiParameters([input], [values[i]]) }))
        const topics = [
          encodeEventTopics({ abi: [event] })[0],
          ...words.filter(({ indexed }) => indexed).map(({ word }) => word)
        ]
        const data = `0x${words.filter(({ indexed }) => !indexed).map(({ word }) => word.slice(2)).join("")}`
        provider.lie(
          "eth_getLogs",
          async (_, ask) =>
            (await ask()).flatMap((log) =>
              isCheckpoint(log)
                ? [log, { ...log, address: deployment.registry, topics, data, logIndex: "0xff" }]
                : [log]
            )
        )
      }),
    Effect.fnUntraced(function*({ chain, heard, log, makeBlocks, paid, provider, registers }) {
      yield* makeBlocks(2)
      yield* registers(2n)
      yield* Effect.promise(() => chain.mine({ blocks: 70 }))
      yield* heard("the number of reverts is 0 in the contracts, and 1 by the logs")
      provider.lie("eth_getLogs", undefined)
      yield* makeBlocks(2)
      yield* registers(4n)
      assert.notInclude(log.join(), "L1 reverted the checkpoints")
      assert.strictEqual(yield* paid, 4n * price)
    })
  )
})

describe("RW-11: lignum post with a settlement fund", () => {
  const gwei = 10n ** 9n
  const market = { highestBaseFee: "10 gwei", advance: "0.01 ETH", minPot: "0.001 ETH" }
  const advance = 10n ** 16n
  const read = ({ chain, deployment }, functionName) =>
    Effect.promise(() => chain.readContract({ address: deployment.vault, abi: rewardVaultAbi, functionName }))
  const rulesIn = ({ chain, deployment }) => Effect.promise(() => readFundRules(chain, deployment))
  const asks = (call, signature) => call.data === toFunctionSelector(signature)
  const honest = () => Effect.void

  behindLiar(
    "pays for every block in few deposits, which count as no prover fees, and tells the sequencer the cost",
    honest,
    Effect.fnUntraced(function*(its) {
      const { chain, deployment, makeBlocks, registers, url } = its
      const rules = yield* rulesIn(its)
      yield* makeBlocks(6)
      yield* registers(6n)
      const { baseFeePerGas } = yield* Effect.promise(() => chain.getBlock())
      assert.isTrue((yield* read(its, "settlementFund")) >= advance + 6n * blockCost(rules, baseFeePerGas))
      assert.strictEqual(yield* read(its, "unallocated"), 6n * price)
      const events = { address: deployment.vault, abi: rewardVaultAbi, eventName: "Reserved", fromBlock: 0n }
      const reserved = yield* Effect.promise(() => chain.getContractEvents(events))
      assert.lengthOf(reserved, 3, "the protocol reserve, the advance, and one deposit for three checkpoints")

      const cost = yield* Effect.promise(async () => (await fetch(`${url}/settlement-cost`)).json()).pipe(
        Effect.delay("100 millis"),
        Effect.repeat({ until: (answer) => "total" in answer })
      )
      const baseFee = BigInt(cost.baseFee)
      assert.strictEqual(BigInt(cost.total), blockCost(rules, baseFee) + 65_850n * baseFee)
    }),
    { market }
  )

  behindLiar(
    "pays no more than its blocks allow if the provider shows an empty fund",
    // The poster gets the vault's debts instead, which are zero. Its view gets the truth, or it would pay nothing.
    (provider, { chain }) =>
      Effect.sync(() => {
        const getters = ["headId()", "generation()", "settlementFund()", "owed()"]
        const [head, generation, fund, owed] = getters.map((name) => toFunctionSelector(name).slice(2))
        provider.lie("eth_call", ([{ data }, block], ask) => {
          if (!data.includes(head) || data.includes(generation)) return ask()
          return chain.request({ method: "eth_call", params: [{ data: data.replace(fund, owed) }, block] })
        })
      }),
    Effect.fnUntraced(function*(its) {
      const rules = yield* rulesIn(its)
      for (let block = 2n; block <= 12n; block += 2n) yield* Effect.andThen(its.makeBlocks(2), its.registers(block))
      yield* its.heard("this program's blocks can cost no more")
      const allowed = advance + 2n * depositBatch(rules, 10n * gwei) + 2n * 12n * blockCost(rules, 10n * gwei)
      assert.isTrue((yield* read(its, "settlementFund")) <= advance + allowed)
    }),
    { market }
  )

  behindLiar(
    "pays nothing by rules that the provider invents, and goes on with the checkpoints",
    (provider) =>
      Effect.sync(() =>
        provider.lie(
          "eth_call",
          async ([call], ask) => asks(call, "market()") ? pad("0xffffffffffff") + (await ask()).slice(66) : ask()
        )
      ),
    Effect.fnUntraced(function*(its) {
      yield* its.makeBlocks(2)
      yield* its.registers(2n)
      yield* its.heard("other market rules")
      assert.strictEqual(yield* read(its, "settlementFund"), advance)
    }),
    { market }
  )

  behindLiar(
    "registers a checkpoint whose deposit L1 refuses, and pays again for one that L1 takes back",
    (provider) =>
      Effect.sync(() =>
        provider.lie(
          "eth_estimateGas",
          ([call], ask) => asks(call, "fundSettlement()") ? Promise.reject(new RpcRefusal("not today")) : ask()
        )
      ),
    Effect.fnUntraced(function*(its) {
      yield* its.makeBlocks(2)
      yield* its.registers(2n)
      yield* its.heard("not today. Checkpoints go on")
      assert.strictEqual(yield* read(its, "settlementFund"), advance)

      its.provider.lie("eth_estimateGas", undefined)
      const before = yield* Effect.promise(() => its.chain.getBlockNumber({ cacheTime: 0 }))
      yield* its.makeBlocks(2)
      yield* its.registers(4n)
      const once = yield* read(its, "settlementFund")
      const depth = Number((yield* Effect.promise(() => its.chain.getBlockNumber({ cacheTime: 0 }))) - before)
      yield* Effect.promise(() => its.chain.request({ method: "anvil_reorg", params: [depth, []] }))
      yield* its.makeBlocks(2)
      yield* its.registers(6n)
      const held = yield* read(its, "settlementFund")
      assert.isTrue(held >= advance + 6n * 10n ** 15n && held < once + advance, `${held} wei after ${once}`)
    }),
    { market }
  )

  // A raised advance takes nearly the whole allowance, so that has room for only one such deposit.
  const afterRefusal = (name, method, isRefused, expectFund) =>
    behindLiar(
      name,
      (provider, { config }) =>
        Effect.sync(() => {
          writeFileSync(config, readFileSync(config, "utf8").replace(`"${market.advance}"`, `"10 ETH"`))
          provider.lie(method, ([first], ask) => isRefused(first) ? Promise.reject(new RpcRefusal("not today")) : ask())
        }),
      Effect.fnUntraced(function*(its) {
        yield* its.makeBlocks(2)
        yield* its.registers(2n)
        assert.strictEqual(yield* read(its, "settlementFund"), advance)
        its.provider.lie(method, undefined)
        yield* its.makeBlocks(2)
        yield* its.registers(4n)
        expectFund(Number(yield* read(its, "settlementFund")) / 1e18)
      }),
      { market }
    )

  afterRefusal(
    "keeps its allowance if a deposit fails before it is signed",
    "eth_estimateGas",
    (call) => asks(call, "fundSettlement()"),
    (ether) => assert.isAtLeast(ether, 10)
  )

  afterRefusal(
    "counts a deposit that fails after it is signed",
    "eth_sendRawTransaction",
    (raw) => asks(parseTransaction(raw), "fundSettlement()"),
    (ether) => assert.isBelow(ether, 5)
  )

  behindLiar(
    "goes on with the checkpoints of an account that cannot pay the fund, and catches up when it can",
    honest,
    Effect.fnUntraced(function*(its) {
      const [address] = yield* Effect.promise(() => its.chain.request({ method: "eth_accounts" }))
      yield* Effect.promise(() => its.chain.setBalance({ address, value: 3n * 10n ** 15n }))
      yield* its.makeBlocks(4)
      yield* its.registers(4n)
      yield* its.heard("Send ether to it. Checkpoints go on")
      yield* Effect.promise(() => its.chain.setBalance({ address, value: 10n ** 18n }))
      yield* its.makeBlocks(2)
      yield* its.registers(6n)
      assert.isTrue((yield* read(its, "settlementFund")) >= advance + 6n * 10n ** 15n)
    }),
    { market }
  )
})

describe("lignum post", () => {
  it.live("posts the checkpoints of a ledger once, also after a restart, and tells the sequencer about reverts", () =>
    Effect.gen(function*() {
      const { deployed, follow, ledger, makeBlock } = yield* openSequencer(validators)
      const { chain, config, deployment, handOver, l1, paid, registered, registers, revert, waiting } =
        yield* deployCounter(ledger)
      yield* deployed({ deployment, url: l1 })

      yield* Effect.scoped(Effect.gen(function*() {
        const { url } = yield* postRollup(config, loopback)
        yield* Effect.repeat(makeBlock(url), { times: 3 })
        yield* registers(4n)
        // It stops while L1 has its next payment, but has not executed it.
        yield* Effect.promise(() => chain.setAutomine(false))
        yield* Effect.repeat(makeBlock(url), { times: 1 })
        yield* waiting
      }))
      const { url } = yield* postRollup(config, loopback)
      // Gas has become too dear for that payment, so the restarted process replaces it.
      yield* Effect.promise(() => chain.setNextBlockBaseFeePerGas({ baseFeePerGas: 20n * 10n ** 9n }))
      yield* Effect.promise(() => chain.mine({ blocks: 1 }))
      assert.strictEqual(yield* paid, 4n * price)
      yield* Effect.promise(() => chain.setAutomine(true))
      const refusal = yield* Effect.promise(() =>
        fetch(`${url}/next-header`, { method: "POST", headers: { "content-type": "application/json" }, body: "{}" })
      )
      assert.strictEqual(refusal.status, 400)
      assert.match(yield* Effect.promise(() => refusal.text()), /the body must be the parent's header/)

      const all = yield* registers(6n)
      assert.deepStrictEqual(all.map(({ number }) => Number(number)), [0, 2, 4, 6])
      assert.strictEqual(yield* paid, 6n * price)

      yield* revert
      assert.isTrue(yield* follow(url, 0))
      yield* Effect.repeat(makeBlock(url), { times: 1 })
      const replacement = (yield* registers(2n, { after: all.length })).at(-1)!
      assert.deepStrictEqual([replacement.number, replacement.parentId], [2n, deployment.genesis])
      assert.notStrictEqual(replacement.blockHash, all[1]!.blockHash)
      assert.strictEqual((yield* registered).length, all.length + 1)

      yield* handOver(nextValidators)
      yield* Effect.repeat(makeBlock(url), { times: 1 })
      yield* registers(4n, { after: all.length + 1 })
      assert.strictEqual(yield* paid, 6n * price)
    }).pipe(
      Effect.scoped,
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis"),
      Effect.provideService(ReplaceAfter, "1 second")
    ))

  it.live("pays nothing for checkpoints that the validators have not certified", () => {
    const log: Array<string> = []
    return Effect.gen(function*() {
      const { deployed, ledger, makeBlock } = yield* openSequencer(
        validators.map((_, index) => validatorKeyPairFrom(`stranger ${index}`))
      )
      const { config, deployment, l1, paid } = yield* deployCounter(ledger)
      yield* deployed({ deployment, url: l1 })
      const { url } = yield* postRollup(config, loopback)
      yield* Effect.repeat(makeBlock(url), { times: 1 })
      yield* Effect.repeat(
        Effect.delay(
          Effect.sync(() => log.filter((line) => line.includes("CP2_SignatureInvalid")).length),
          "100 millis"
        ),
        {
          until: (refusals) => refusals > 0
        }
      )
      assert.strictEqual(yield* paid, 0n)
    }).pipe(
      Effect.scoped,
      Effect.provide([
        NodeServices.layer,
        Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
      ]),
      Effect.provideService(L1PollInterval, "100 millis")
    )
  })

  it.live("pays once if L1's provider leaves out the event of the payment", () => {
    return Effect.gen(function*() {
      const { deployed, ledger, makeBlock } = yield* openSequencer(validators)
      const { chain, config, deployment, l1, paid, registers } = yield* deployCounter(ledger)
      yield* deployed({ deployment, url: l1 })
      const provider = yield* startHostileProvider(l1)
      const isPayment = yield* laterPayments(chain)
      provider.lie(
        "eth_getLogs",
        async (_, ask) => (await ask() as ReadonlyArray<Log>).filter((each) => !isPayment(each))
      )
      writeFileSync(config, readFileSync(config, "utf8").replace(l1, provider.url))

      const { url } = yield* postRollup(config, loopback)
      yield* Effect.repeat(makeBlock(url), { times: 1 })
      yield* until("the fees are paid", paid, { holds: (wei) => wei > 0n })
      yield* registers(2n)
      assert.strictEqual(yield* paid, 2n * price)
    }).pipe(
      Effect.scoped,
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis")
    )
  })

  it.live("waits while the same account deploys another rollup", () =>
    Effect.gen(function*() {
      const { deployed, ledger, makeBlock } = yield* openSequencer(validators)
      const { config, deployment, l1, registers } = yield* deployCounter(ledger)
      yield* deployed({ deployment, url: l1 })
      const { url } = yield* postRollup(config, loopback)
      yield* Effect.replicateEffect(makeBlock(url), 2)
      yield* registers(2n)
      yield* Effect.forkScoped(Effect.repeat(makeBlock(url), Schedule.spaced("100 millis")))

      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      for (const name of ["rollup.json", "l1.key"]) copyFileSync(join(dirname(config), name), join(folder, name))
      const other = yield* deployRollup(join(folder, "rollup.json"))
      assert.notStrictEqual(other!.registry, deployment.registry)
    }).pipe(
      Effect.scoped,
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis"),
      Effect.provideService(ReplaceAfter, "1 second")
    ))
})
