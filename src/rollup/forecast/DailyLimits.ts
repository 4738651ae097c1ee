/**
 * Compares a day's cost with the limits in `rollup.json`. Each limit counts another part of that cost.
 */
import { ether, shortAmount } from "../../domain/Ether.ts"
import type { DailyCost } from "../../domain/fees/DailyCost.ts"
import { day, spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"

interface Kind {
  readonly field: string
  readonly counted: (cost: DailyCost) => bigint
  /** What it counts, and what happens when it is used up. */
  readonly what: string
  readonly effect: string
}

const kinds = {
  dailyPayments: {
    field: "l1.dailyPayments",
    counted: ({ proverFees, refunds, topUps }) => proverFees + refunds + topUps,
    what: "prover fees and the settlement fund take",
    effect: "provers are not paid"
  },
  dailyBudget: {
    field: "l1.dailyBudget",
    counted: ({ posting }) => posting,
    what: "the gas of checkpoints takes",
    effect: "checkpoints stop"
  },
  dailyLimit: {
    field: "price.dailyLimit",
    counted: ({ proverFees }) => proverFees,
    what: "prover fees take",
    effect: "`post` raises an alarm"
  }
} satisfies Record<string, Kind>

type Stated = { readonly [Name in keyof typeof kinds]?: bigint | undefined }

interface Limit extends Kind {
  readonly amount: bigint
}

/** Returns the daily limits that are set, each with its amount. */
export const limitsOn = (stated: Stated): ReadonlyArray<Limit> =>
  (["dailyPayments", "dailyBudget", "dailyLimit"] as const).flatMap((name) => {
    const amount = stated[name]
    return amount === undefined ? [] : [{ ...kinds[name], amount }]
  })

/** How long a limit lasts. Undefined if that is at least a day. */
const lastsFor = ({ amount, counted }: Limit, cost: DailyCost): string | undefined => {
  return counted(cost) > amount ? spanText(Number(BigInt(day) * amount / counted(cost))) : undefined
}

/** Returns one forecast row for each daily limit, which says whether it lasts a day, also in a spike. */
export const limitFacts = (limits: ReadonlyArray<Limit>, cost: DailyCost, inSpike?: DailyCost): ReadonlyArray<Fact> =>
  limits.map((limit) => {
    const { amount, counted, field } = limit
    const usually = lastsFor(limit, cost)
    if (usually !== undefined) return [field, ether(amount), `lasts only ${usually}`]
    const then = inSpike && lastsFor(limit, inSpike)
    const spike = then === undefined ? "" : `, but lasts only ${then} in a spike`
    return [field, ether(amount), `covers the ${shortAmount(counted(cost))} that it counts${spike}`]
  })

/** Warns of each daily limit that a normal day's cost exceeds. */
export const limitWarnings = (limits: ReadonlyArray<Limit>, cost: DailyCost): ReadonlyArray<string> =>
  limits.flatMap((limit) => {
    const { amount, counted, effect, field, what } = limit
    const time = lastsFor(limit, cost)
    if (time === undefined) return []
    return `\`${field}\` of ${ether(amount)} lasts only ${time}, because ${what} ${
      shortAmount(counted(cost))
    } a day. ` +
      `After that time, ${effect}: raise the limit, or lower the cost`
  })
