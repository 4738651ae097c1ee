import { expect, it } from "@effect/vitest"
import { Duration, Effect, Logger } from "effect"
import { L1Client } from "../../src/chains/l1/L1Client.ts"
import { confirmEarnings, confirmGovernor, confirmLeaveDelay } from "../../src/cli/support/dangers.ts"
import { zeroAddress } from "../../src/domain/Hash.ts"

const [account, earnings, other] = ["1", "2", "3"].map((digit) => `0x${digit.repeat(40)}`)
const contracts = { account: { address: account }, deployment: { provers: other, vault: other } }

/** Checks which flag a script lacks for consent, or that it lacks none. `reader` is a STAND-IN for L1's client. */
const expectMissingFlag = (confirming, expected, reader = {}) =>
  Effect.result(confirming).pipe(
    Effect.map(({ failure }) => expect(failure?.message.replace(/^nothing was sent.* add /, "")).toBe(expected)),
    Effect.provideService(L1Client, { reader }),
    Effect.provide(Logger.layer([]))
  )

const acceptEarnings = `--accept-unused ${earnings}`

it.effect.each([
  ["`--yes` does not accept", { yes: true }, acceptEarnings],
  ["a flag with another address does not accept", { acceptUnused: other }, acceptEarnings],
  ["a flag with its address accepts", { acceptUnused: earnings }, undefined]
])("%s an unused governor", ([, flags, expected]) => {
  return expectMissingFlag(confirmGovernor(earnings, { ...flags, json: true }), expected)
})

it.effect.each([
  ["needs consent if it is unused", {}, acceptEarnings],
  ["is accepted by its flag", { acceptUnused: earnings }, undefined],
  ["needs no consent if it has sent a transaction", { sent: 1 }, undefined],
  ["needs no consent once the prover has a payee", { payee: other }, undefined]
])(
  "an address for the rewards %s",
  ([, { acceptUnused, payee = zeroAddress, sent = 0 }, expected]) =>
    expectMissingFlag(confirmEarnings(contracts, earnings, { acceptUnused, json: true }), expected, {
      getCode: () => undefined,
      getTransactionCount: ({ address }) => address === earnings ? sent : 7,
      readContract: ({ args }) => args[0] === account ? payee : zeroAddress
    })
)

it.effect.each([
  ["of exactly the maximum needs no consent", 604_800, undefined],
  ["of a second more needs a flag that covers it", 604_801, `--max-leave-delay "8 days"`],
  ["of a year needs a flag of a year", 31_536_000, `--max-leave-delay "365 days"`]
])("a bond's delay %s", ([, seconds, expected]) => {
  const confirming = confirmLeaveDelay(contracts, { maxLeaveDelay: Duration.weeks(1), json: true })
  return expectMissingFlag(confirming, expected, { readContract: () => seconds })
})
