/**
 * An L1 account whose key is on another machine, behind the JSON-RPC of web3signer (`eth1` mode).
 *
 * Of the signer's answer, only the signature is used, for the transaction that was asked for. So a hostile signer
 * cannot slip in another one.
 */
import { secp256k1 } from "@noble/curves/secp256k1.js"
import { Record, Schema } from "effect"
import {
  getTypesForEIP712Domain,
  type Hex,
  hashMessage,
  hashTypedData,
  keccak256,
  type LocalAccount,
  numberToHex,
  parseSignature,
  parseTransaction,
  recoverAddress,
  type Signature,
  serializeSignature,
  serializeTransaction,
  serializeTypedData,
  toHex,
  type TransactionSerializableEIP1559,
  type TransactionSerialized
} from "viem"
import { toAccount } from "viem/accounts"
import { type Address, HexBytes, toAddress } from "../../../domain/Hash.ts"
import { SignatureMissing } from "../L1.ts"
import type { ProviderError } from "../providers/Provider.ts"
import { postRpc } from "../providers/RpcPost.ts"

export interface RemoteSigner {
  readonly url: string
  readonly account: Address
}

/** Time limit for an answer, in milliseconds. A key in a cloud service takes a second or two. */
const timeout = 10_000

const isAnswer = Schema.is(HexBytes)

const fields = ["chainId", "nonce", "to", "value", "data", "gas", "maxFeePerGas", "maxPriorityFeePerGas"] as const

/** Explains how a signed transaction differs from the one that was asked for. */
const explainDifference = (
  asked: TransactionSerializableEIP1559,
  signed: ReturnType<typeof parseTransaction>
): string => {
  const textOf = (value: unknown) => String(value ?? 0).toLowerCase().replace(/^0x$/, "0")
  const differing = fields.filter((name) =>
    textOf(asked[name]) !== textOf((signed as TransactionSerializableEIP1559)[name])
  )
  if (differing.length === 0) return "another account signed the transaction"
  return differing[0] === "chainId"
    ? `it signed for chain ${signed.chainId}, and this is chain ${asked.chainId}`
    : `it signed another transaction, with another ${differing.join(", ")}`
}

/** Returns the `SignatureMissing` error for a signer that has answered, but with something unusable. */
const refuse = (reason: string) => new SignatureMissing({ reason, answered: true })

/** Sends a JSON-RPC request to the remote signer. Rejects with `SignatureMissing` on an error, or after 10 seconds. */
const request = (url: string, method: string, params: ReadonlyArray<unknown>): Promise<unknown> =>
  postRpc(url, { method, params }, { signal: AbortSignal.timeout(timeout) }).catch(
    ({ code, reason }: ProviderError) => {
      throw new SignatureMissing({ reason, answered: code !== undefined })
    }
  )

/** Rejects with {@link SignatureMissing} unless the signer has the account's key. Signs nothing. */
export const requireSignerAccount = async ({ account, url }: RemoteSigner): Promise<void> => {
  const accounts = await request(url, "eth_accounts", [])
  if (
    !Schema.is(Schema.Array(Schema.String))(accounts) ||
    !accounts.some((each) => each.toLowerCase() === account.toLowerCase())
  )
    throw refuse(`it has no key of ${account}`)
}

/**
 * Creates a viem account that a remote signer signs for, and checks each signature. Its functions fail with {@link
 * SignatureMissing}.
 */
export const remoteAccount = ({ account, url }: RemoteSigner): LocalAccount => {
  const ask = async (method: string, parameters: ReadonlyArray<unknown>): Promise<Hex> => {
    const answer = await request(url, method, parameters)
    if (!isAnswer(answer)) throw refuse("its answer is not a hexadecimal text")
    return answer
  }

  /** Whether this is the account's signature, in the only form that L1 accepts. */
  const isValid = async (hash: Hex, given: Signature | Hex): Promise<boolean> => {
    try {
      const signature = typeof given === "string" ? parseSignature(given) : given
      return !new secp256k1.Signature(BigInt(signature.r), BigInt(signature.s)).hasHighS() &&
        toAddress(await recoverAddress({ hash, signature })) === account
    } catch {
      return false
    }
  }

  const signHash = async (hash: Hex, method: string, message: string): Promise<Hex> => {
    const answer = await ask(method, [account, message])
    if (answer.length !== 132 || !(await isValid(hash, answer)))
      throw refuse(`its answer to ${method} is not a signature by ${account}`)
    return serializeSignature(parseSignature(answer))
  }

  return toAccount({
    address: account,
    signTransaction: async (given) => {
      const { chainId, data, gas = 0n, maxFeePerGas = 0n, maxPriorityFeePerGas = 0n, nonce = 0, to, value = 0n } =
        given as TransactionSerializableEIP1559
      const asked = {
        type: "eip1559",
        chainId,
        data,
        gas,
        maxFeePerGas,
        maxPriorityFeePerGas,
        nonce,
        to,
        value
      } as TransactionSerializableEIP1559
      const amounts = Record.map(
        { chainId, gas, maxFeePerGas, maxPriorityFeePerGas, nonce, value },
        (amount) => numberToHex(amount)
      )
      const answer = await ask("eth_signTransaction", [{ from: account, to, data, ...amounts }])
      let signed: ReturnType<typeof parseTransaction>
      try {
        signed = parseTransaction(answer as TransactionSerialized)
      } catch {
        throw refuse("its answer is not a transaction")
      }
      const signature = signed as Partial<Signature>
      const complete = signature.r !== undefined && signature.s !== undefined && signature.yParity !== undefined
      const used = { r: signature.r, s: signature.s, yParity: signature.yParity } as Signature
      if (!complete || !(await isValid(keccak256(serializeTransaction(asked)), used)))
        throw refuse(explainDifference(asked, signed))
      return serializeTransaction(asked, used)
    },
    signMessage: ({ message }) =>
      signHash(
        hashMessage(message),
        "eth_sign",
        typeof message === "string" ? toHex(message) : toHex(message.raw as Uint8Array)
      ),
    signTypedData: (typed) => {
      const { domain = {}, message, primaryType, types } = typed as unknown as Parameters<typeof serializeTypedData>[0]
      const text = serializeTypedData(
        {
          domain,
          message,
          primaryType,
          types: { EIP712Domain: getTypesForEIP712Domain({ domain }), ...types }
        } as never
      )
      return signHash(hashTypedData(typed as never), "eth_signTypedData", text)
    }
  })
}
