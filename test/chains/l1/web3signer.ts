/** A server that signs as web3signer does in its `eth1` mode, with the account of a key that is known. */
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { text } from "node:stream/consumers"
import { getAddress, type Hex, hashTypedData, toHex, type TransactionSerializable } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { onTestFinished } from "vitest"
import { toAddress } from "../../../src/domain/Hash.ts"

export const key = privateKeyToAccount(toHex(7n, { size: 32 }))
export const account = toAddress(key.address)
export const chainId = 31_337

export interface Asked
  extends Readonly<Record<"from" | "to" | "data" | "nonce" | "gas" | "maxFeePerGas" | "maxPriorityFeePerGas", Hex>>
{
  readonly value?: Hex
}

/** What web3signer reads of a request. It takes the chain from its own settings. */
export const transactionIn = (
  { data, gas, maxFeePerGas, maxPriorityFeePerGas, nonce, to, value = "0x0" }: Asked
): TransactionSerializable => ({
  type: "eip1559",
  chainId,
  ...(to === undefined ? {} : { to: getAddress(to) }),
  data,
  value: BigInt(value),
  nonce: Number(nonce),
  gas: BigInt(gas),
  maxFeePerGas: BigInt(maxFeePerGas),
  maxPriorityFeePerGas: BigInt(maxPriorityFeePerGas)
})

export type Method = (...parameters: ReadonlyArray<any>) => Promise<unknown>
export const honest: Readonly<Record<string, Method>> = {
  eth_signTransaction: async (asked: Asked) => {
    if (toAddress(asked.from) !== account) throw new Error("Signing from is not an unlocked account")
    return await key.signTransaction(transactionIn(asked))
  },
  eth_accounts: async () => [account.toLowerCase()],
  eth_sign: (_: Hex, message: Hex) => key.signMessage({ message: { raw: message } }),
  eth_signTypedData: (_: Hex, json: string) => key.sign({ hash: hashTypedData(JSON.parse(json)) })
}

/** Serves a signer, with other methods in place of the honest ones. `asked` has the methods of all requests so far. */
export const serveSigner = async (methods: Readonly<Record<string, Method>> = {}, port = 0) => {
  const asked: Array<string> = []
  const server = createServer(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request))
    asked.push(method)
    const answer = await { ...honest, ...methods }[method]!(...params).then(
      (result) => ({ result }),
      ({ message }: Error) => ({ error: { code: -32_000, message } })
    )
    response.setHeader("content-type", "application/json").end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }))
  })
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve))
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked }
}
