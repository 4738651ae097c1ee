/** What lignum takes an error for. The texts vary on purpose: the kind must decide, not one client's sentence. */
import { assert, it } from "@effect/vitest"
import { toHex } from "viem"
import { aboutMempool, isTooSoon, outbid } from "../../../../src/chains/l1/providers/ErrorPatterns.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { replyToError } from "../../../../src/chains/l1/providers/Replies.ts"
import { clients } from "../clients/profiles.ts"

const head = 500
const logs = (from, to) => ({ method: "eth_getLogs", params: [{ fromBlock: toHex(from), toBlock: toHex(to) }] })
const balance = (block) => ({ method: "eth_getBalance", params: ["0x", toHex(block)] })
const send = { method: "eth_sendRawTransaction", params: ["0x02"] }
const estimate = { method: "eth_estimateGas", params: [{}, "latest"] }

const kinds = [
  [
    "logs of a block that the client lacks yet",
    "lag",
    [logs(470, 500), logs(100, 501)],
    [
      "the range goes beyond current head",
      "toBlock is greater than the latest block",
      "invalid range: 500 is in the future",
      "block range exceeds head 499",
      "cannot query after last accepted block"
    ]
  ],
  [
    "a recent block that the client does not know",
    "lag",
    [logs(470, 500), balance(499)],
    ["header not found", "Unknown block", "block 499 could not be found"]
  ],
  ["any error about a block beyond the known ones", "lag", [logs(470, 501), balance(501)], ["Invalid params"]],
  ["any error about a state beyond 128 blocks", "history", [balance(371)], ["Internal error", "in the future"]],
  ["a client that is far behind", "fault", [logs(100, 200)], ["the range goes beyond current head"]],
  [
    "too wide a range",
    "size",
    [logs(470, 500), logs(100, 501)],
    [
      "the block range is limited to 10",
      "more than 10000 results",
      "limited to a 5 range, upgrade at https://provider.example/billing/plan",
      "too many blocks (see provider.example/api-key/credits)",
      "too wide. Write to billing@provider.com",
      "range exceeds limit of 100" // without a word on the head
    ]
  ],
  ["old blocks that are gone", "history", [logs(1, 9), balance(9)], ["this block is pruned", "needs an archive plan"]],
  [
    "a client that is not ready",
    "fault",
    [send, estimate, logs(1, 9), balance(9)],
    [
      "sync is in progress",
      "the node is syncing: gas limit and state are not available",
      "not yet in sync",
      "still indexing this range" // not a matter of size
    ]
  ],
  [
    "a provider's own trouble",
    "fault",
    [send],
    [
      "the transaction pool is disabled",
      "no healthy backend",
      "context deadline exceeded",
      "timeout while reading the nonce",
      "unknown error",
      "failed, see https://provider.example/errors/nonce-reverted",
      "something went wrong"
    ]
  ],
  [
    "a limit of the plan",
    "fault",
    [send, estimate, logs(1, 9)],
    ["more than 25 requests per second", "too many calls, slow down", "monthly gas limit of the plan"]
  ],
  [
    "a transaction that L1 does not take",
    "refusal",
    [send],
    [
      "nonce too low",
      "nonce too low. More at https://provider.example/rate-limits",
      "AlreadyKnown",
      "replacement transaction underpriced",
      "FeeTooLow",
      "the cost exceeds the balance",
      "invalid sender",
      "transaction type not supported",
      "txpool is full",
      "account limit exceeded",
      "oversized data",
      "max initcode size exceeded",
      "INTERNAL_ERROR: could not replace existing tx"
    ]
  ]
]

for (const [kind, wanted, requests, reasons] of kinds) {
  it(`${kind}: ${wanted}`, () => {
    for (const request of requests) {
      for (const reason of reasons) {
        const reply = replyToError(
          request,
          new ProviderError({ reason, code: kind.startsWith("any") ? -32_603 : -32_000 }),
          head
        )
        assert.strictEqual(reply._tag === "Refusal" ? "refusal" : reply.cause, wanted, `${request.method}: ${reason}`)
      }
    }
  })
}

it("a limit per second is told from a spent plan", () => {
  const passes = (reason, status?) => isTooSoon(new ProviderError({ reason, status, code: -32_005 }))
  assert.isTrue(passes("HTTP status 429", 429) && passes("request rate exceeded") && passes("over 10/sec"))
  assert.isFalse(passes("monthly capacity used", 429) || passes("daily rate limit") || passes("too many logs"))
})

it("each client's refusal of a transaction is L1's word", () => {
  for (const error of Object.values(clients).flatMap(({ mempool }) => Object.values(mempool))) {
    assert.strictEqual(replyToError(send, new ProviderError(error), head)._tag, "Refusal", error.reason)
  }
})

it("a price that is too low for the mempool is told from one that is too low for a replacement", () => {
  assert.isTrue(["transaction underpriced", "underpriced", "fee too low"].every(aboutMempool.test))
  assert.isFalse(["replacement transaction underpriced", "replacement fee too low"].some(aboutMempool.test))
  for (const { mempool } of Object.values(clients))
    assert.isTrue(outbid.test(mempool.outbid.reason), mempool.outbid.reason)
})
