/**
 * Classifies the errors of L1's clients and providers by their texts, because they share no codes. Where a simpler
 * request can show the cause, that decides instead (`Counterchecks.ts`).
 *
 * Mistaking a provider's fault for a revert stops a command, while the opposite mistake only costs another request. So
 * an error counts as the chain's answer only if it mentions a property of the call or the transaction. Any unknown
 * error is a fault.
 */
import type { ProviderError } from "./Provider.ts"

/** A link or an e-mail address. Providers advertise in their errors, and "/billing/plan" says nothing of the cause. */
const link = /[^\s"'(]*(:\/\/|\w\.[a-z]{2,}\/|\w\.(com|dev|io|net|org|xyz)\b)[^\s"')]*/gi

/** A matcher for the texts of errors. */
export interface Words {
  /** Whether an error has one of the phrases outside its links. */
  readonly test: (reason: string) => boolean
}

/** Returns a matcher for error texts that contain any of these regular expressions, ignoring case and links. */
export const anyOf = (...phrases: ReadonlyArray<string>): Words => {
  const pattern = new RegExp(phrases.join("|"), "i")
  return { test: (reason) => pattern.test(reason.replace(link, " ")) }
}

const tooFast = anyOf(
  "rate.?limit",
  "(request|call) rate",
  "too many (concurrent )?(requests|calls)",
  "too (fast|frequent)",
  "(per |/ ?)(sec|min)",
  "throttl",
  "throughput",
  "slow down"
)

const spent = anyOf("daily", "monthly", "(per |/ ?)(day|month)")

/** Whether an error is a limit per second or minute, so that the same request would succeed a moment later. */
export const isTooSoon = ({ code, reason, status }: ProviderError): boolean => {
  return (status === 429 || code === 429 || tooFast.test(reason)) && !spent.test(reason)
}

const plan = anyOf("quota", "credit", "capacity", "api.?key", "unauthori", "payment", "billing", "subscription")

const unready = anyOf("syncing", "sync.*in progress", "not (yet |fully )?(in sync|synced|ready)", "indexing")

/** Whether the error is about the provider's plan, API key or sync state. Its other words then mean nothing. */
export const isAboutProvider = (error: ProviderError): boolean => {
  return isTooSoon(error) || [tooFast, spent, plan, unready].some((words) => words.test(error.reason))
}

/** Whether a provider refuses every request at the moment, so that another question would tell nothing. */
export const refusesAll = (error: ProviderError): boolean => {
  const { code, reason, status = code === undefined ? 500 : 400 } = error
  return status >= 500 || status === 401 || status === 429 || isTooSoon(error) || unready.test(reason)
}

export const reverted = anyOf("revert", "vm execution error")

/** How clients say that a call fails without a revert. */
export const halted = anyOf(
  "out.?of.?(gas|funds)",
  "gas required exceeds",
  "insufficient funds",
  "intrinsic gas",
  "gas (limit|cap)",
  "invalid.{0,3}(opcode|jump)",
  "evm error",
  "code.?size",
  "base.?fee"
)

/** How clients say that a block is newer than their own newest one. */
export const ahead = anyOf(
  "(beyond|after|ahead of|exceeds|(greater|higher|newer|larger) than) (the )?" +
    "(current |chain |node's )?(head|latest|last|best|tip|block (height|number))",
  "future",
  "not yet"
)

/** How clients say that they lack a block, without saying whether it is too new or too old. */
export const unknownBlock = anyOf("(header|block).*not (be )?found", "unknown block", "(not|n't) find block")

export const pruned = anyOf(
  "prun",
  "missing trie node",
  "histor",
  "archive",
  "(state|receipts?|logs).*(not available|unavailable)",
  "no state",
  "BlockOutOfRange"
)

export const aboutRange = anyOf("range", "too wide")

export const tooMuch = anyOf("too (many|large|big)", "more than", "response size", "max(imum)? .*(results|logs)")

export const tooLarge: Words = { test: (reason) => [aboutRange, tooMuch].some(({ test }) => test(reason)) }

/** What clients find wrong with a transaction, or with its place in their mempool. */
const unacceptable = anyOf(
  "nonce",
  "price",
  "fee",
  "\\btip\\b",
  "gas",
  "funds",
  "balance",
  "(?<!un)known",
  "already",
  "same hash",
  "replace",
  "pool.*(full|overflow)",
  "(in-flight|account|pending).*(limit|exceed)",
  "oversized",
  "(transaction|tx|code|data).?(size|type|too (big|large))",
  "sender",
  "signature",
  "replay",
  "chain.?id",
  "rlp",
  "decod",
  "revert",
  "invalid.?(transaction|tx)",
  "(transaction|tx).*(invalid|rejected)"
)

/**
 * How clients refuse a sound transaction because their mempool is full, or lags behind the chain. The sender has
 * compared nonce, balance and base fee with L1's state before, so a complaint about those shows a lag, too.
 */
export const aboutMempool = anyOf(
  "pool.*(full|overflow|limit|capacity)",
  "(in-flight|account|pending|sender|slot).*(limit|exceed|capacity)",
  "too many .*(transactions|txs)",
  "already reserved",
  "(?<!replacement transaction |replacement )underpriced",
  "(?<!replacement )fee.?too.?low",
  "too.?low.?to.?compete",
  "nonce.*(too.?(high|low|far|distant)|gap)",
  "(gapped|old).?nonce",
  "future transaction",
  "insufficient.?funds",
  "less than (the )?block base.?fee"
)

/** The mempool has another transaction with that nonce, and the new one pays too little to replace it. */
export const outbid = anyOf("replacement.*(underpriced|not.?allowed|fee too low)", "not replace existing")

/** How a client or a gateway says that a part of it does not work, such as the one that checks a nonce. */
const broken = anyOf(
  "disabled",
  "not enabled",
  "time.?out",
  "timed out",
  "unavailable",
  "not available",
  "failed to (get|fetch)"
)

/** The codes for a rejected transaction: of EIP-1474, and of Nethermind. */
const rejectionCodes = [-32_003, -32_010]

/** Whether an error is the mempool's rejection of a transaction, and not a fault of the provider. */
export const refusesTransaction = (error: ProviderError): boolean => {
  const { code = 0, reason, status = 400 } = error
  if (status !== 400 || isAboutProvider(error) || broken.test(reason)) return false
  return unacceptable.test(reason) || rejectionCodes.includes(code)
}

const notAllowed = anyOf("not (allowed|permitted|supported)", "forbidden", "read.?only", "denied")

const noSuchMethod = anyOf(
  "method.*(not (found|supported|allowed|available|exist|whitelisted|enabled)|disabled|blocked|forbidden)",
  "(unsupported|unknown|forbidden) method"
)

/** The codes for a method that is not served: of JSON-RPC, of EIP-1474, and of Besu. */
const methodCodes = [-32_601, -32_004, -32_604]

/** Whether a provider refuses a method with any parameters. */
export const refusesMethod = ({ code = 0, reason }: Pick<ProviderError, "code" | "reason">): boolean =>
  methodCodes.includes(code) || noSuchMethod.test(reason)

const switchedOff = anyOf("disabled", "not enabled", "upgrade", "paid", "(free|your|this) (plan|tier)")

/** Whether a working provider does not serve a request, so that repeating it cannot help. An unknown error may pass. */
export const refusesForGood = (error: ProviderError): boolean => {
  const { reason, status = 400 } = error
  if (refusesAll(error) || spent.test(reason)) return false
  return [402, 403, 404, 405].includes(status) || refusesMethod(error) || notAllowed.test(reason) ||
    switchedOff.test(reason)
}

/**
 * Whether an error shows that the client has decoded or validated the transaction, and so serves
 * `eth_sendRawTransaction`.
 */
export const judgesBytes = (error: ProviderError): boolean => {
  const { code, reason, status = 400 } = error
  if (code === undefined || status !== 400) return false
  return !(refusesMethod(error) || isAboutProvider(error) || broken.test(reason) || notAllowed.test(reason))
}
