/** What tests expect of a role's state: its tag, and those of its facts that matter, at any depth. */
import { expect } from "@effect/vitest"

export interface Expected {
  readonly _tag: string
  readonly [fact: string]: unknown
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null

/** Whether a state has all that is expected, and perhaps more. */
export const isDoing = (state: unknown, expected: unknown): boolean =>
  isObject(expected) && isObject(state)
    ? Object.entries(expected).every(([fact, value]) => isDoing(state[fact], value))
    : state === expected

export const assertDoing = (state: unknown, expected: Expected) => expect(state).toMatchObject(expected)
