/**
 * What a `rollup.json` states, in contrast to what lignum adds to it.
 */
import { Predicate, Struct } from "effect"
import { complete, valueAt } from "../../platform/config/ConfigurationFields.ts"
import type { Document } from "../../platform/config/ConfigurationFile.ts"
import { isObject, rewriteJson } from "../../platform/config/TypedJson.ts"
import { RollupFile } from "./RollupFile.ts"

/** The fields that a configuration states, in their strict form. People may write "parameters.bond" as one name. */
export const statedIn = ({ folder, json }: Document): unknown => rewriteJson(RollupFile.ast, json, folder).json

export const states = (document: Document, field: string): boolean => valueAt(statedIn(document), field) !== undefined

/** Adds those of the fields that the document lacks. */
export const adding = (document: Document, fields: object): Document => {
  return { ...document, json: complete(document.json, fields) }
}

/** A rollup can do without these, but only if its file says "none". */
export const waivable = ["governor", "market"] as const

export const waives = ({ json }: Document, field: (typeof waivable)[number]): boolean => {
  const value = valueAt(json, field)
  return Predicate.isString(value) && value.trim().toLowerCase() === "none"
}

/** The schema has a waived field as an absent one. */
export const withoutWaived = (document: Document): Document => {
  if (!isObject(document.json)) return document
  return { ...document, json: Struct.omit(document.json, waivable.filter((field) => waives(document, field))) }
}

/** Only a file for a simulation may have none. */
export const chainIdIn = (document: Document): number | undefined => {
  const chainId = valueAt(statedIn(document), "l1.chainId")
  return Predicate.isNumber(chainId) ? chainId : undefined
}
