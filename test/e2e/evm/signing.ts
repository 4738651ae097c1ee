/** Signs any transaction, also one that viem refuses because a number is out of bounds. */
import { concat, keccak256, pad, sha256, slice, toBytes, toHex, toRlp } from "viem"
import { sign } from "viem/accounts"

export const number = (value = 0) => BigInt(value) === 0n ? "0x" : toHex(toBytes(BigInt(value)))

/** KZG's commitment to a blob of zeros, and each of its proofs. */
const infinity = pad("0xc0", { size: 48, dir: "right" })
const blobHash = concat(["0x01", slice(sha256(infinity), 1)])

const typeOf = ({ accessList, authorizationList, blobs, gasPrice }) => {
  if (gasPrice !== undefined) return accessList ? 1 : 0
  if (blobs !== undefined) return 3
  return authorizationList ? 4 : 2
}

const fieldsOf = (type, it) => {
  const price = type < 2 ? [it.gasPrice] : [it.maxPriorityFeePerGas, it.maxFeePerGas]
  const common = [...[it.nonce, ...price, it.gas].map(number), it.to ?? "0x", number(it.value), it.data ?? "0x"]
  if (type === 0) return common
  const typed = [
    number(it.chainId),
    ...common,
    (it.accessList ?? []).map(({ address, storageKeys }) => [address, storageKeys])
  ]
  if (type === 3) return [...typed, number(it.maxFeePerBlobGas), Array(it.blobs).fill(blobHash)]
  const authorization = ({ address, chainId, nonce, r, s, yParity }) => [
    number(chainId),
    address,
    ...[nonce, yParity, r, s].map(number)
  ]
  return type === 4 ? [...typed, it.authorizationList.map(authorization)] : typed
}

/** Takes viem's names, and `blobs` as a count. Returns the bytes as a block has them. */
export const signed = async ({ privateKey, ...transaction }) => {
  const type = typeOf(transaction)
  const fields = fieldsOf(type, transaction)
  const envelope = (list) => concat([number(type), toRlp(list)])
  const { chainId } = transaction
  const protection = type === 0 && chainId !== undefined ? [number(chainId), "0x", "0x"] : []
  const { r, s, yParity } = await sign({ hash: keccak256(envelope([...fields, ...protection])), privateKey })
  const offset = type > 0 ? 0n : protection.length > 0 ? 35n + 2n * BigInt(chainId) : 27n
  return envelope([...fields, ...[offset + BigInt(yParity), r, s].map(number)])
}

/** geth's builder needs a transaction's blobs. Since Osaka, each has 128 proofs. */
export const withBlobs = (bytes, fields, isOsaka) => {
  const hashes = fields[10]
  const blobs = hashes.map(() => `0x${"00".repeat(2 ** 17)}`)
  const points = (each) => Array(each * hashes.length).fill(infinity)
  return concat([
    slice(bytes, 0, 1),
    toRlp([fields, ...isOsaka ? ["0x01"] : [], blobs, points(1), points(isOsaka ? 128 : 1)])
  ])
}
