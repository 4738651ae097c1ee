/**
 * Writes the contracts' events and the model's emissions in one form, so that they can be compared as texts.
 */
import type { Emission } from "../../domain/contracts/Emission.ts"
import { creditKinds, reserves } from "../../domain/contracts/Rewards.ts"

/** Writes integers alike, whether they are numbers or bigints, and the keys of objects in order. */
export const written = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => {
    if (typeof each === "number" || typeof each === "bigint") return `${each}`
    if (each === null || typeof each !== "object" || Array.isArray(each)) return each
    return Object.fromEntries(Object.entries(each).sort(([a], [b]) => a < b ? -1 : 1))
  })

/** An emission as its event's name and its written arguments. */
export const emitted = ({ _tag, ...args }: Emission): string => {
  const changed: Record<string, unknown> = { ...args }
  if ("kind" in args) changed.kind = creditKinds.indexOf(args.kind)
  if ("reserve" in args) changed.reserve = reserves.indexOf(args.reserve)
  if ("keys" in args) changed.keys = `0x${args.keys.map((key) => key.slice(2)).join("")}`
  return `${_tag} ${written(changed)}`
}
