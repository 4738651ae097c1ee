/**
 * Some of a rollup's values, as one origin gives them: the file, the deployment, or a rule for defaults. Pure.
 */
import { Predicate, Record, Result } from "effect"
import type { Fault } from "../../platform/config/TypedJson.ts"
import type { SourceSection } from "../sources/SourceSection.ts"
import type { StatedMarket } from "./MarketTerms.ts"
import type { StatedTerms } from "./RollupFile.ts"

export interface RollupValues extends Omit<StatedTerms, "market"> {
  /** Only a file for a simulation may have no chain id. */
  readonly l1?: { readonly chainId?: number }
  readonly source?: Partial<SourceSection>
  /** With "none", the rollup has no settlement fund. */
  readonly market?: StatedMarket | "none"
}

/** A result of the resolver, or the faults of the file. */
export type Resolved<A> = Result.Result<A, ReadonlyArray<Fault>>

/** Fails with a reason that names its fields itself. */
export const refuse = (message: string): Resolved<never> => Result.fail([{ path: [], message }])

/** Returns the section `market`, or undefined if the values give the rollup no fund. */
export const marketIn = ({ market }: RollupValues): StatedMarket | undefined => market === "none" ? undefined : market

/** A duration, a list or an instance of a class is one value, and no section. */
const isSection = (value: unknown): value is Readonly<Record<string, unknown>> => {
  return Predicate.isObject(value) && Object.getPrototypeOf(value) === Object.prototype
}

/**
 * Merges two plain objects recursively, and the first one wins a conflict. Returns `first` if either is no plain
 * object.
 */
const merge = (first: unknown, second: unknown): unknown => {
  if (!isSection(first) || !isSection(second)) return first
  return { ...second, ...Record.map(first, (value, name) => merge(value, second[name])) }
}

/** Merges values field by field, at any depth. The first argument that has a field decides it. */
export const overlay = (...ranked: ReadonlyArray<RollupValues>): RollupValues => {
  return ranked.reduce((above, below) => merge(above, below) as RollupValues)
}
