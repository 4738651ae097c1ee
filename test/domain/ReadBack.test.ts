/** lignum reads each amount and duration that it prints, to the printed precision. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Schema } from "effect"
import { seconds } from "../../src/cli/jobs/lines.ts"
import * as Ether from "../../src/domain/Ether.ts"
import { FiniteDuration } from "../../src/domain/FiniteDuration.ts"
import { gasText } from "../../src/domain/Gas.ts"
import { spanText } from "../../src/domain/SpanText.ts"
import { etherOf, feeOf, timeOf } from "../../src/laboratory/market/Wording.ts"
import { decodeConfiguration } from "../../src/platform/config/ConfigurationFile.ts"
import { count } from "../../src/rollup/config/SizingReview.ts"
import { short, whole } from "../../src/platform/monitor/browser/Readable.ts"

const read = (schema, flag: string, text: string) => Effect.runSync(decodeConfiguration(schema, flag)(text))

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

/** Each size is as likely as each other one, and so are the numbers just below a power of ten, which round up. */
const sized = (mostDigits: number) => [between(0, 999_999_999), between(0, mostDigits), Schema.Boolean] as const

const numberOf = ([fraction, digits, isEdge]: readonly [number, number, boolean]): bigint => {
  const power = 10n ** BigInt(digits)
  return isEdge ? power - BigInt(fraction % 2) : power * BigInt(fraction) / 10n ** 9n
}

const distance = (left: bigint, right: bigint): bigint => left > right ? left - right : right - left

const runs = { arbitrary: { runs: 500 } }

/** The largest errors of a number with so many significant digits. */
const exactly = () => 0n
const threeDigits = (value: bigint) => value / 200n
const fiveDigitsDown = (value: bigint) => value / 10_000n

describe("an amount of ether", () => {
  const printers = [
    ["ether", Ether.ether, fiveDigitsDown],
    ["gwei", Ether.gwei, fiveDigitsDown],
    ["shortAmount", Ether.shortAmount, threeDigits],
    ["exactEther", Ether.exactEther, exactly],
    ["exactAmount", Ether.exactAmount, exactly],
    ["roughEther", Ether.roughEther, () => 10n ** 14n],
    ["the simulator's fee", feeOf, (wei: bigint) => wei / 100n],
    ["the simulator's ether", etherOf, threeDigits]
  ] as const
  for (const [name, print, error] of printers) {
    it.prop(`is read as ${name} prints it`, sized(27), (size) => {
      const wei = numberOf(size)
      for (const schema of [Ether.AmountWithUnit, Ether.ConfiguredWei]) {
        assert.isTrue(distance(read(schema, "--price", print(wei)), wei) <= error(wei), `${wei}: ${print(wei)}`)
      }
    }, runs)
  }
})

describe("an amount of gas", () => {
  // A page writes numbers in its browser's language.
  const isEnglish = new Intl.NumberFormat().resolvedOptions().locale.startsWith("en")
  const printers = [
    ["gasText", gasText, threeDigits],
    ["count", count, exactly],
    ...isEnglish ? [["a page's short form", short, threeDigits], ["a page's whole form", whole, exactly]] as const : []
  ] as const
  for (const [name, print, error] of printers) {
    it.prop(`is read as ${name} prints it`, sized(14), (size) => {
      const gas = numberOf(size)
      const text = print(Number(gas))
      for (const schema of [Schema.Natural, Schema.BigIntFromString]) {
        assert.isTrue(distance(BigInt(read(schema, "--block-gas", text)), gas) <= error(gas), `${gas}: ${text}`)
      }
    }, runs)
  }
})

describe("a duration", () => {
  const lengths = { s: 1_000, min: 60_000, h: 3_600_000, days: 86_400_000 }

  /** What the last printed digit is worth, in milliseconds. */
  const lastDigit = (text: string): number => {
    const [, fraction = "", unit] = /(?:\.(\d+))? (\w+)$/.exec(text)!
    return lengths[unit!] / 10 ** fraction.length
  }

  const printers = [
    ["spanText", spanText, lastDigit],
    ["the simulator", (millis: number) => timeOf(millis / 1_000), lastDigit],
    ["`jobs`", seconds, lastDigit],
    ["the log", (millis: number) => Duration.format(Duration.millis(millis)), () => 0],
    ["a written file", (millis: number) => Schema.encodeSync(FiniteDuration)(Duration.millis(millis)), () => 0]
  ] as const
  for (const [name, print, error] of printers) {
    it.prop(`is read as ${name} prints it`, sized(12), (size) => {
      const millis = Number(numberOf(size))
      const text = print(millis)
      assert.closeTo(Duration.toMillis(read(FiniteDuration, "--in", text)), millis, error(text), text)
    }, runs)
  }
})
