/**
 * Prints the call that makes the chain's users pay what their gas costs the rollup:
 * `node fee.ts POST_URL L1_URL SYSTEM_CONFIG`. It needs no key, and sends nothing.
 */
import { Schema } from "effect"
import {
  BaseError,
  createPublicClient,
  encodeFunctionData,
  formatEther,
  formatGwei,
  getContract,
  http,
  isAddress
} from "viem"
import { systemConfigAbi } from "./abi.ts"

/** Since Jovian, a transaction pays this times the scalar for each unit of gas. */
const weiPerStep = 100n
const highestScalar = 2n ** 32n - 1n
const transferGas = 21_000n

const Answer = Schema.Union([
  Schema.Struct({ reason: Schema.String }),
  Schema.Struct({ total: Schema.BigIntFromString, settlement: Schema.BigIntFromString })
])

const stop = (message: string, code: number = 1): never => {
  console.error(message)
  process.exit(code)
}

const askPost = async (url: string): Promise<{ readonly total: bigint; readonly settlement: bigint }> => {
  const answer = await fetch(`${url.replace(/\/$/, "")}/l2-gas-cost`, { signal: AbortSignal.timeout(30_000) })
    .then(async (response) => Schema.decodeUnknownSync(Answer)(await response.json()))
    .catch(() => stop("POST_URL tells no cost of gas. Name the address that `lignum post` prints at its start"))
  return "reason" in answer ? stop(`\`lignum post\` cannot tell the cost, because ${answer.reason}`) : answer
}

const [postUrl = "", l1Url = "", address = "", ...rest] = process.argv.slice(2)
if (rest.length > 0 || ![postUrl, l1Url].every((url) => /^https?:\/\//.test(url)) || !isAddress(address)) {
  stop("usage: node fee.ts POST_URL L1_URL SYSTEM_CONFIG, as in http://127.0.0.1:4700 http://127.0.0.1:8545 0x…", 2)
}

const { settlement, total } = await askPost(postUrl)
const client = createPublicClient({ transport: http(l1Url) })
const { read } = getContract({ address: address as `0x${string}`, abi: systemConfigAbi, client })
const [owner, present, constant] = await Promise.all([
  read.owner(),
  read.operatorFeeScalar(),
  read.operatorFeeConstant()
]).catch(
  // viem's full message has the provider's URL, which often contains a secret.
  (error: unknown) =>
    stop(`cannot read SystemConfig at ${address}: ${error instanceof BaseError ? error.shortMessage : error}`)
)

const scalar = (total + weiPerStep - 1n) / weiPerStep
const feeOf = (steps: bigint): string => `${formatEther(transferGas * steps * weiPerStep + constant)} ETH`
console.log(
  `A unit of L2 gas costs the rollup ${formatGwei(total)} gwei, of which ${formatGwei(settlement)} are for settlement.`
)
if (2n * settlement > total)
  console.log("Most of that is a fixed cost of each batch, so the figure falls as the traffic grows.")
if (scalar > highestScalar)
  stop("The operator fee cannot be that high. Wait for more traffic, or make the batches longer.")
if (scalar === BigInt(present)) {
  console.log("The operator fee is right as it is.")
} else {
  console.log(`A transfer pays an operator fee of ${feeOf(BigInt(present))}, and would pay ${feeOf(scalar)}.`)
  console.log(
    `The owner ${owner} calls setOperatorFeeScalars(${scalar}, ${constant}). In a Safe, that is this transaction:`
  )
  const data = encodeFunctionData({
    abi: systemConfigAbi,
    functionName: "setOperatorFeeScalars",
    args: [Number(scalar), constant]
  })
  console.log(JSON.stringify({ to: address, value: "0", data }))
}
