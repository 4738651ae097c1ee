// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Logger, Stream } from "effect"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { keccak256, parseTransaction } from "viem"
import { checkpointRegistryAbi, rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { certificateDomainOf } from "../../../src/chains/l1/contracts/Deployment.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { CertifiedCheckpoint, Checkpoint, checkpointDigest, encodeCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { bumpFee } from "../../../src/domain/outbox/GasPolicy.ts"
import { certifyDigest, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { readValidators } from "../../../src/rollup/sequencer/Certification.ts"
import { readDeployedRollup } from "../../../src/rollup/config/DeployedRollup.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { postCheckpoints } from "../../../src/rollup/posting/PostCheckpoints.ts"
import { CertificateJudge } from "../../../src/rollup/posting/CertificateJudge.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { deployCounter, genesis, l1Of, validators } from "../counter.ts"
import { until } from "../../support/until.ts"

const fee = 10n ** 18n
const strangers = validators.map((_, index) => validatorKeyPairFrom(`stranger ${index}`))
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, index) => first + index)

const deploy = Effect.gen(function*() {
  const market = { highestBaseFee: "10 gwei", advance: "0.01 ETH", minPot: "0.001 ETH" }
  // No test reads the ledger.
  const { chain, config, deployment, l1 } = yield* deployCounter("http://ledger.invalid", { market })
  const rollup = yield* readDeployedRollup(config)
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi }
  const vault = { address: deployment.vault, abi: rewardVaultAbi }
  const fromBlock = 1n + (yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 })))
  const numbers = new Map([[deployment.genesis, 0]])
  const nonce = (blockTag, { address } = rollup.account) => chain.getTransactionCount({ address, blockTag })
  const certify = (parent, number, pairs = validators) => {
    const hash = toHex32(BigInt(number))
    const totalProverFees = BigInt(number) * fee
    const checkpoint = new Checkpoint({
      parent,
      number,
      blockHash: hash,
      stateRoot: hash,
      totalProverFees,
      totalProverGas: 0n
    })
    numbers.set(checkpoint.id, number)
    const digest = checkpointDigest(certificateDomainOf(deployment), checkpoint.id)
    const certificate = certifyDigest(digest, new Map(pairs.map(({ secretKey }, index) => [index, secretKey])))
    return new CertifiedCheckpoint({ checkpoint, certificate })
  }
  const pending = async (account) => -(await nonce("latest", account)) + await nonce("pending", account)
  return {
    chain,
    rollup,
    registry,
    certify,
    nonce,
    pending,
    other: l1Of(l1, deployment, genesis).wallet,
    head: async () => numbers.get(await chain.readContract({ ...registry, functionName: "headId" })),
    paidBlocks: async () => Number(await chain.readContract({ ...vault, functionName: "unallocated" })) / Number(fee),
    deposits: async () => (await chain.getContractEvents({ ...vault, eventName: "Reserved", fromBlock })).length,
    /** Mines one block when so many transactions wait. */
    mine: (count, account) =>
      Effect.andThen(
        until("the transactions are pending", async () => await pending(account) === count),
        Effect.promise(() => chain.mine({ blocks: 1 }))
      ),
    /** Supplies the checkpoints of a list of blocks, which may grow. All but the first lack a signer. */
    supply: (blocks) => (head) =>
      Effect.map(
        until("there is a new block", () => blocks.at(-1) > numbers.get(head)),
        () =>
          blocks.filter((number) => number > numbers.get(head)).reduce((made, number, index) => {
            return [
              ...made,
              certify(made.at(-1)?.checkpoint.id ?? head, number, validators.slice(0, index === 0 ? 4 : 3))
            ]
          }, [])
      ),
    start: (changes) => {
      const options = { ...rollup, replaceAfter: "1 hour", ...changes }
      return Effect.forkScoped(Effect.provide(postCheckpoints(options), layerView(options, options.account)))
    }
  }
})

/** A provider with a mempool of its own, which keeps each nonce's offers for ever. Its URL has its own machine lock. */
const privatePool = Effect.fnUntraced(function*({ rollup }) {
  const provider = yield* startHostileProvider(rollup.url)
  const offers = new Map()
  provider.lie("eth_sendRawTransaction", ([raw]) => {
    const { nonce } = parseTransaction(raw)
    offers.set(nonce, [...offers.get(nonce) ?? [], raw])
    return keccak256(raw)
  })
  return { url: provider.url, offers }
})

/** For tests that count other transactions than deposits. */
const noFund = { parameters: {} }

const Rig = Context.Service("test/Posters")
const services = Layer.mergeAll(NodeServices.layer, Logger.layer([]), Layer.succeed(L1PollInterval, "100 millis"))

layer(Layer.provideMerge(Layer.effect(Rig, deploy), services), { excludeTestServices: true })("posters", (it) => {
  const test = (name, body) =>
    it.effect(name, () =>
      Effect.gen(function*() {
        const rig = yield* Rig
        yield* Effect.acquireRelease(Effect.promise(() => rig.chain.snapshot()), (id) =>
          Effect.promise(async () => {
            await rig.chain.request({ method: "anvil_dropAllTransactions" })
            await rig.chain.revert({ id })
          }))
        yield* Effect.promise(() => rig.chain.setAutomine(false))
        const expect = (wanted) =>
          Effect.promise(async () => {
            assert.include(
              { head: await rig.head(), paid: await rig.paidBlocks(), deposits: await rig.deposits() },
              wanted
            )
          })
        yield* body({ ...rig, expect })
      }).pipe(Effect.scoped))

  test("one catches up with eight checkpoints and one payment in a block, and then posts one in each", function*(rig) {
    const blocks = range(1, 10)
    yield* rig.start({ waiting: rig.supply(blocks) })
    yield* rig.mine(1)
    yield* rig.expect({ head: 0, paid: 0, deposits: 1 })
    yield* rig.mine(9)
    yield* rig.expect({ head: 8, paid: 8 })
    yield* rig.mine(3)
    for (const number of range(11, 13)) {
      blocks.push(number)
      yield* rig.mine(2)
      yield* rig.expect({ head: number, paid: number, deposits: 1 })
    }
  })

  for (
    const [what, second] of Object.entries({
      "a forged certificate": ({ certify }, parent) => certify(parent, 2, strangers),
      "another parent": ({ certify, rollup }) => certify(rollup.deployment.genesis, 2),
      "a number that does not rise": ({ certify }, parent) => certify(parent, 1),
      "too long a span": ({ certify }, parent) => certify(parent, 2_050)
    })
  ) {
    test(`one pays only for the checkpoints before ${what}`, function*(rig) {
      const first = rig.certify(rig.rollup.deployment.genesis, 1)
      const faulty = second(rig, first.checkpoint.id)
      yield* rig.start({
        ...noFund,
        waiting: () => Effect.succeed([first, faulty, rig.certify(faulty.checkpoint.id, 3)])
      })
      yield* rig.mine(2)
      yield* rig.expect({ head: 1, paid: 1 })
    })
  }

  test("one posts as many checkpoints as its account can pay for", function*(rig) {
    yield* Effect.promise(() => rig.chain.setBalance({ address: rig.rollup.account.address, value: 5n * fee / 2n }))
    yield* rig.start({ ...noFund, waiting: rig.supply([1, 2, 3]) })
    yield* rig.mine(3)
    yield* rig.expect({ head: 2, paid: 2 })
  })

  // A digit names the poster whose offer L1 prefers for a nonce. Each block has one transaction.
  for (const order of ["0010", "1101"]) {
    test(
      `two with one account and different chains pay once, across a restart and a reorganisation: ${order}`,
      function*(rig) {
        const pools = [yield* privatePool(rig), yield* privatePool(rig)]
        const chains = [[1, 2], [3, 4]]
        const start = (index) =>
          rig.start({ url: pools[index].url, waiting: rig.supply(chains[index]), replaceAfter: "2 seconds" })
        yield* start(0)
        const second = yield* start(1)
        const first = yield* Effect.promise(() => rig.nonce("latest"))
        const include = async () => {
          const nonce = await rig.nonce("latest")
          const preferred = Number(order[(nonce - first) % order.length])
          const [raw] = pools[preferred].offers.get(nonce) ?? pools[1 - preferred].offers.get(nonce) ?? []
          if (raw === undefined)
            return await rig.head() === chains[1].at(-1) && await rig.paidBlocks() >= chains[1].at(-1)
          await rig.chain.sendRawTransaction({ serializedTransaction: raw })
          await rig.chain.mine({ blocks: 1 })
        }
        for (const last of [first, first + 3]) {
          yield* until("both have offered", () => pools.every(({ offers }) => offers.has(last)))
          yield* Effect.promise(include)
        }
        yield* Effect.andThen(Fiber.interrupt(second), start(1))
        yield* until("all is posted", include)
        yield* rig.expect({ paid: 4, deposits: 1 })
        for (const { offers } of pools) offers.clear()
        const depth = (yield* Effect.promise(() => rig.nonce("latest"))) - first
        yield* Effect.promise(() => rig.chain.request({ method: "anvil_reorg", params: [depth, []] }))
        chains[1].push(40)
        yield* until("all is posted again", include)
        yield* rig.expect({ paid: 40, deposits: 1 })
      }
    )
  }

  test(
    "one that has reached its cap by lost payments goes on registering, and pays with a later checkpoint",
    function*(rig) {
      const { account } = rig.rollup
      const blocks = [1]
      const provider = yield* startHostileProvider(rig.rollup.url)
      let lost = 0
      provider.lie("eth_sendRawTransaction", async (_, ask) => {
        if (++lost > 2) return ask()
        await rig.other.sendTransaction({ account, to: account.address })
        await rig.chain.mine({ blocks: 1 })
        throw new RpcRefusal("nonce too low")
      })
      yield* rig.start({ ...noFund, url: provider.url, waiting: rig.supply(blocks), replaceAfter: "1 second" })
      yield* until("two payments are lost", () => lost > 2)
      yield* rig.mine(1)
      yield* rig.expect({ head: 1, paid: 0 })
      blocks.push(2)
      yield* rig.mine(2)
      yield* rig.expect({ head: 2, paid: 2 })
    }
  )

  test("the loser of a race stands back, and takes over when the winner dies", function*(rig) {
    const pool = yield* privatePool(rig)
    const blocks = [1]
    yield* rig.start({ ...noFund, url: pool.url, waiting: rig.supply([3]) })
    yield* until("the loser has offered", () => pool.offers.size === 2)
    const winner = yield* rig.start({ ...noFund, waiting: rig.supply(blocks) })
    yield* rig.mine(2)
    blocks.push(2)
    yield* rig.mine(2)
    yield* Fiber.interrupt(winner)
    yield* Effect.sleep("500 millis")
    assert.strictEqual(pool.offers.size, 2)
    yield* until("the loser offers again", () => rig.chain.mine({ blocks: 1 }).then(() => pool.offers.size > 2))
  })

  test("one does not answer a rival's offer with a higher one, unless that is overdue", function*(rig) {
    const provider = yield* startHostileProvider(rig.rollup.url)
    const tips = []
    let refusals = Infinity
    provider.lie("eth_sendRawTransaction", ([raw], ask) => {
      if (tips.push(parseTransaction(raw).maxPriorityFeePerGas) > refusals) return ask()
      throw new RpcRefusal("replacement transaction underpriced")
    })
    const options = { ...noFund, url: provider.url, waiting: rig.supply([1]) }
    const patient = yield* rig.start(options)
    yield* Effect.andThen(until("it has offered", () => tips.length > 0), Effect.sleep("500 millis"))
    yield* Fiber.interrupt(patient)
    assert.lengthOf(tips, 1)
    refusals = 2
    yield* rig.start({ ...options, replaceAfter: "500 millis" })
    yield* rig.mine(2)
    assert.strictEqual(tips[2], bumpFee(tips[1]))
    yield* rig.expect({ head: 1, paid: 1 })
  })

  test(
    "another account waits and only registers, and the payer pays for that without a further checkpoint",
    function*(rig) {
      const { account } = rig.other
      yield* rig.start({ account, registersOnly: true, waiting: rig.supply([100]) })
      yield* Effect.sleep("1 second")
      assert.strictEqual(yield* Effect.promise(() => rig.pending(account)), 0)
      yield* until("it has registered", () => rig.chain.mine({ blocks: 1 }).then(rig.head))
      yield* rig.expect({ head: 100, paid: 0, deposits: 0 })

      const alarms = yield* Layer.build(Alarms.layer)
      yield* Effect.provideContext(
        rig.start({ waiting: () => Effect.never, dailyLimit: 100n * fee, feesFile: undefined }),
        alarms
      )
      yield* Effect.andThen(rig.mine(1), rig.mine(1))
      yield* rig.expect({ paid: 100, deposits: 1 })

      const { certificate, checkpoint } = rig.certify(
        rig.certify(rig.rollup.deployment.genesis, 100).checkpoint.id,
        300
      )
      const args = [encodeCheckpoint(checkpoint), certificate.signers, certificate.signature]
      yield* Effect.promise(() => rig.other.writeContract({ ...rig.registry, functionName: "register", args }))
      yield* Effect.all([rig.mine(1, account), rig.mine(1), rig.mine(1)])
      yield* rig.expect({ head: 300, paid: 300, deposits: 2 })
      const isHigh = ({ cause }) => cause._tag === "ProverFeesHigh" && cause.fees === 300n * fee
      yield* Stream.runHead(Stream.filter(Context.get(alarms, Alarms).changes, (all) => all.some(isHigh)))
    }
  )

  test(
    "whatever stolen keys certify, fees and deposits stay within l1.dailyPayments, also after a restart",
    function*(rig) {
      const { at, deployment } = rig.rollup
      const file = JSON.parse(readFileSync(at("rollup.json"), "utf8"))
      writeFileSync(at("limited.json"), JSON.stringify({ ...file, l1: { ...file.l1, dailyPayments: "3 ETH" } }))
      // L1 has forgotten what the other tests have paid.
      rmSync(at("l1-payments.json"), { force: true })
      const held = Effect.promise(() => rig.chain.getBalance({ address: deployment.vault }))
      const before = yield* held
      for (const blocks of [[1, 900], [1_800]]) {
        const poster = yield* rig.start({
          ...yield* readDeployedRollup(at("limited.json")),
          waiting: rig.supply(blocks)
        })
        yield* until(
          "it has registered",
          async () => await rig.chain.mine({ blocks: 1 }).then(rig.head) === blocks.at(-1)
        )
        // The deposit or the fees may use up the limit, and the fees may miss that block.
        const mined = Effect.andThen(Effect.promise(() => rig.chain.mine({ blocks: 1 })), held)
        yield* until("it has paid", mined, { holds: (now) => now - before >= 3n * fee })
        yield* Fiber.interrupt(poster)
        assert.strictEqual((yield* held) - before, 3n * fee)
      }
      assert.isAbove(yield* Effect.promise(rig.deposits), 0)
    }
  )

  test(
    "none believes a head that only logs show, that former validators have certified, or that a sole provider has invented",
    function*({ certify, rollup }) {
      const start = rollup.deployment.genesis
      const judge = new CertificateJudge(
        rollup.deployment,
        { isCrossChecked: false },
        (yield* readValidators(rollup)).validators,
        rollup.validatorKeys
      )
      const confirmed = (logged, head = logged.checkpoint.id, epoch = 0n) =>
        judge.hasCertificate({ epoch, head, seen: { beyond: [logged] } })
      assert.isFalse(confirmed(certify(start, 1), start))
      assert.isFalse(confirmed(certify(start, 1, strangers)))
      assert.isFalse(confirmed(certify(start, 1), undefined, 1n))
      assert.isTrue(confirmed(certify(start, 1)))

      const invented = certify(start, 1, strangers)
      const misled = new CertificateJudge(
        rollup.deployment,
        { isCrossChecked: false },
        { epoch: 0n, publicKeys: strangers.map(({ publicKey }) => publicKey) },
        rollup.validatorKeys
      )
      assert.isFalse(misled.hasCertificate({ epoch: 0n, head: invented.checkpoint.id, seen: { beyond: [invented] } }))
    }
  )
})
