/** Safe's own contracts of version 1.5.0, with three owners of which two must sign. */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { concat, encodeFunctionData, getAddress, keccak256, toHex, zeroAddress } from "viem"
import { privateKeyToAccount } from "viem/accounts"

const artifact = (path) =>
  createRequire(import.meta.url)(`@safe-global/safe-smart-account/build/artifacts/contracts/${path}.json`)
const singleton = artifact("Safe.sol/Safe")
const factory = artifact("proxies/SafeProxyFactory.sol/SafeProxyFactory")

/** In the order in which a Safe wants their signatures. */
const owners = [1, 2, 3].map((n) => privateKeyToAccount(keccak256(toHex(`owner ${n}`))))
  .sort((one, other) => Number(BigInt(one.address) - BigInt(other.address)))

const mined = async (chain, sending) => chain.waitForTransactionReceipt({ hash: await sending, pollingInterval: 20 })

export const createSafe = async ({ chain, wallet }) => {
  const create = async ({ abi, bytecode }) =>
    (await mined(chain, wallet.deployContract({ abi, bytecode }))).contractAddress
  const setup = [owners.map(({ address }) => address), 2n, zeroAddress, "0x", zeroAddress, zeroAddress, 0n, zeroAddress]
  const args = [
    await create(singleton),
    encodeFunctionData({ abi: singleton.abi, functionName: "setup", args: setup }),
    0n
  ]
  const call = { address: await create(factory), abi: factory.abi, functionName: "createProxyWithNonce", args }
  return getAddress((await mined(chain, wallet.writeContract(call))).logs[0].address)
}

/**
 * Stands in for Safe's web app, which makes a plain call of a file's only transaction.
 * Returns the hash that the owners have signed.
 */
export const execute = async ({ chain, wallet }, file, signers = 2) => {
  const { meta, transactions: [{ data, to, value }] } = JSON.parse(readFileSync(file, "utf8"))
  const safe = { address: meta.createdFromSafeAddress, abi: singleton.abi }
  const transaction = [to, BigInt(value), data, 0, 0n, 0n, 0n, zeroAddress, zeroAddress]
  const nonce = await chain.readContract({ ...safe, functionName: "nonce" })
  const hash = await chain.readContract({ ...safe, functionName: "getTransactionHash", args: [...transaction, nonce] })
  const signatures = concat(await Promise.all(owners.slice(0, signers).map((owner) => owner.sign({ hash }))))
  await mined(
    chain,
    wallet.writeContract({ ...safe, functionName: "execTransaction", args: [...transaction, signatures] })
  )
  return hash
}
