/**
 * A provider refuses a transaction whose gas limit times `maxFeePerGas` exceeds its fee cap, usually 1 ETH. Under
 * Amsterdam, a large contract reaches that at ordinary prices. No request returns the cap, so only a refusal shows it.
 */
import { Effect } from "effect"
import { max } from "effect/BigInt"
import { keccak256, parseEther, toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { ether, gwei } from "../../../domain/Ether.ts"
import { openCommandClient } from "../L1Client.ts"
import { rpcErrorReason, urlsOf } from "../Providers.ts"

const defaultFeeCap = parseEther("1")

/**
 * Parses the fee cap in wei from a provider's error. Returns undefined for any other error. Some clients round the
 * figure, and some state none, so the result is always below the fee that was refused.
 */
export const parseFeeCap = (refusal: string, refusedFee: bigint): bigint | undefined => {
  if (!/exceeds the configured cap|fee cap exceeded/i.test(refusal)) return undefined
  const [, inEther, inWei] = /cap \((?:(\d+(?:\.\d+)?) ether|(\d+) wei)\)/.exec(refusal) ?? []
  const stated = inEther === undefined ? BigInt(inWei ?? defaultFeeCap) : parseEther(inEther)
  return stated < refusedFee ? stated : refusedFee * 9n / 10n
}

/**
 * Returns the message for a transaction that exceeds the provider's fee cap.
 *
 * @param gas the transaction's gas limit
 */
export const explainFeeCap = (cap: bigint, gas: bigint, price: bigint): string =>
  `the L1 provider's fee cap of ${ether(cap)} for one transaction allows ${gwei(cap / gas)} per gas, and this one ` +
  `needs ${gwei(price)}. Wait until gas is cheaper, or use a provider with a higher cap (geth's --rpc.txfeecap)`

/**
 * Returns the highest of the providers' caps if all that answer refuse a transaction with this gas limit and price for
 * its fee. Otherwise, or if none answers, returns undefined.
 *
 * It offers them one that no block can include, because it transfers more ether than exists. A client compares the fee
 * with its cap before it looks at the balance. Fees below a tenth of the usual cap are not worth the request.
 */
export const probeFeeCap = Effect.fnUntraced(function*(
  { chainId, url }: { readonly chainId: number; readonly url: string },
  gas: bigint,
  price: bigint
): Effect.fn.Return<bigint | undefined> {
  if (gas * price < defaultFeeCap / 10n) return undefined
  const sender = privateKeyToAccount(keccak256(toHex("lignum.feecap")))
  const probe = {
    chainId,
    to: sender.address,
    value: 2n ** 120n,
    gas,
    maxFeePerGas: price,
    maxPriorityFeePerGas: price
  }
  const serializedTransaction = yield* Effect.promise(() => sender.signTransaction(probe))
  let highest: bigint | undefined
  for (const each of urlsOf(url)) {
    const { reader } = yield* openCommandClient({ chainId, url: each })
    const answer = yield* Effect.promise(() =>
      reader.sendRawTransaction({ serializedTransaction }).catch(rpcErrorReason)
    )
    if (answer === undefined) continue
    const cap = parseFeeCap(answer, gas * price)
    if (cap === undefined) return undefined
    highest = max(cap, highest ?? 0n)
  }
  return highest
})
