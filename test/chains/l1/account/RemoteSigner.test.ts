// @module-tag realtime
/** A remote signer: one that behaves as web3signer does, anvil, and hostile ones. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import {
  fromHex,
  parseTransaction,
  recoverMessageAddress,
  recoverTransactionAddress,
  recoverTypedDataAddress,
  serializeTransaction,
  toHex,
  type TransactionSerializable
} from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { l1Account } from "../../../../src/devnet/Chain.ts"
import { toAddress } from "../../../../src/domain/Hash.ts"
import { voucherData } from "../../../../src/prover/gossip/HintSignature.ts"
import * as Anvil from "../../../../src/devnet/anvil/Anvil.ts"
import { requireSignerAccount, remoteAccount } from "../../../../src/chains/l1/account/RemoteSigner.ts"
import { account, type Asked, chainId, honest, key, type Method, serveSigner, transactionIn } from "../web3signer.ts"

const stranger = privateKeyToAccount(toHex(8n, { size: 32 }))

const signer = async (methods: Readonly<Record<string, Method>> = {}, from = account) =>
  remoteAccount({ url: (await serveSigner(methods)).url, account: from })

const transaction = {
  type: "eip1559",
  chainId,
  nonce: 0,
  to: stranger.address,
  data: "0x1234",
  gas: 100_000n,
  maxFeePerGas: 10n ** 10n,
  maxPriorityFeePerGas: 0n
} as const

const voucher = voucherData(
  { chainId: BigInt(chainId), stateUpdate: account },
  `0x${"12".repeat(32)}` as Parameters<typeof voucherData>[1]
)

const refusal = async (signing: Promise<unknown>) => {
  try {
    await signing
  } catch (error) {
    return (error as Error).message
  }
  return assert.fail("it was signed")
}

describe("a remote signer", () => {
  it("signs transactions, messages and typed data for its account", async () => {
    const remote = await signer()
    const raw = await remote.signTransaction(transaction)
    assert.strictEqual(raw, await key.signTransaction(transaction))
    assert.strictEqual(await recoverTransactionAddress({ serializedTransaction: raw as `0x02${string}` }), key.address)
    assert.strictEqual(
      await recoverMessageAddress({ message: "hello", signature: await remote.signMessage({ message: "hello" }) }),
      key.address
    )
    assert.strictEqual(
      await recoverTypedDataAddress({ ...voucher, signature: await remote.signTypedData(voucher) }),
      key.address
    )
  })

  it.live("may be anvil, which implements eth_signTransaction and eth_sign independently of these tests", () =>
    Effect.gen(function*() {
      const { url } = yield* Anvil.start({ port: 0, chainId })
      const unlocked = l1Account(0).account
      const remote = remoteAccount({ url, account: toAddress(unlocked.address) })
      yield* Effect.promise(async () => {
        await requireSignerAccount({ url, account: toAddress(unlocked.address) })
        assert.strictEqual(await remote.signTransaction(transaction), await unlocked.signTransaction(transaction))
        assert.strictEqual(
          await remote.signMessage({ message: "hello" }),
          await unlocked.signMessage({ message: "hello" })
        )
      })
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it("cannot slip in another transaction, whatever it changes", async () => {
    const changes: Readonly<Record<string, Partial<TransactionSerializable>>> = {
      to: { to: key.address },
      value: { value: 1n },
      nonce: { nonce: 1 },
      data: { data: "0x" },
      gas: { gas: 1n },
      maxFeePerGas: { maxFeePerGas: 10n ** 12n },
      maxPriorityFeePerGas: { maxPriorityFeePerGas: 1n }
    }
    for (const [name, change] of Object.entries(changes)) {
      const remote = await signer({
        eth_signTransaction: (asked) =>
          key.signTransaction({ ...transactionIn(asked), ...change } as TransactionSerializable)
      })
      assert.match(
        await refusal(remote.signTransaction(transaction)),
        new RegExp(`it signed another transaction, with another ${name}$`)
      )
    }
  })

  it("is refused with the reason if its answer is of no use", async () => {
    const elsewhere = await signer({
      eth_signTransaction: (asked) =>
        key.signTransaction({ ...transactionIn(asked), chainId: 1 } as TransactionSerializable)
    })
    assert.match(
      await refusal(elsewhere.signTransaction(transaction)),
      /it signed for chain 1, and this is chain 31337/
    )
    const foreign = await signer({
      eth_signTransaction: (asked) => stranger.signTransaction(transactionIn(asked)),
      eth_signTypedData: () => stranger.signTypedData(voucher)
    })
    assert.match(await refusal(foreign.signTransaction(transaction)), /another account signed the transaction/)
    assert.match(await refusal(foreign.signTypedData(voucher)), /is not a signature by 0x/)
    for (const answer of ["0x", "0x02", "yes", null, { raw: "0x" }, `0x${"00".repeat(65)}`, `0x${"11".repeat(64)}05`]) {
      const odd = await signer({ eth_signTransaction: async () => answer, eth_signTypedData: async () => answer })
      assert.match(await refusal(odd.signTransaction(transaction)), /its answer is not/)
      assert.match(await refusal(odd.signTypedData(voucher)), /the remote signer gives no signature/)
    }
    const unsigned = await signer({ eth_signTransaction: async () => serializeTransaction(transaction) })
    assert.match(await refusal(unsigned.signTransaction(transaction)), /gives no signature/)
    assert.match(
      await refusal((await signer({}, toAddress(stranger.address))).signTransaction(transaction)),
      /Signing from is not an unlocked account/
    )
    assert.match(
      await refusal(remoteAccount({ url: "http://127.0.0.1:1", account }).signTransaction(transaction)),
      /the remote signer gives no signature: it cannot be reached/
    )
  })

  it("gets the amounts as web3signer reads them", async () => {
    let asked: unknown
    const remote = await signer({ eth_signTransaction: (given) => honest["eth_signTransaction"]!(asked = given) })
    const raw = await remote.signTransaction({ ...transaction, nonce: 5, value: 3n })
    const { nonce, value } = parseTransaction(raw)
    assert.deepStrictEqual([nonce, value], [5, 3n])
    assert.deepInclude(asked, {
      from: account,
      nonce: "0x5",
      value: "0x3",
      gas: toHex(100_000),
      maxPriorityFeePerGas: "0x0"
    })
    assert.strictEqual(fromHex((asked as Asked).maxFeePerGas, "bigint"), transaction.maxFeePerGas)
  })
})
