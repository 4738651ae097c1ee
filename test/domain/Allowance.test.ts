import { assert, describe, it } from "@effect/vitest"
import { allowedFor, startAllowance, withProgress, withSigned } from "../../src/domain/Allowance.ts"

/** The position of the first payment that is refused, or -1. Each one is its nonce, what is paid, and what is due. */
const firstRefused = (payments: ReadonlyArray<ReadonlyArray<number>>) => {
  let known
  return payments.findIndex(([nonce, paid, due]) => {
    known = withProgress(known ?? startAllowance(BigInt(paid)), BigInt(due), { perUnit: 2n })
    const isRefused = BigInt(due - paid) > allowedFor(known, nonce)
    known = withSigned(known, nonce, BigInt(due - paid))
    assert.strictEqual(known.signed > known.granted, isRefused)
    return isRefused
  })
}

describe("the cap on a process's payments", () => {
  it.each([
    ["allows each checkpoint's fees", Array.from({ length: 300 }, (_, i) => [2 * i, 10 * i, 10 * i + 10]), -1],
    ["allows any number of offers with one nonce", [[7, 100, 110], [7, 100, 110], [7, 100, 110], [7, 100, 120]], -1],
    ["allows a lost payment again", [[7, 100, 110], [8, 100, 110], [10, 110, 120], [11, 110, 120]], -1],
    ["allows payments again after a reorganisation", [[0, 0, 10], [2, 10, 20], [0, 0, 10], [2, 10, 20]], -1],
    ["refuses a third payment of the same fees", [[7, 100, 110], [8, 100, 110], [9, 100, 110]], 2],
    ["refuses it also if the nonces go down", [[9, 100, 110], [8, 100, 110], [7, 100, 110]], 2],
    ["refuses to pay for the time before the process again", [[7, 100, 110], [9, 0, 120]], 1]
  ])("%s", (_, payments, refused) => assert.strictEqual(firstRefused(payments), refused))
})
