/**
 * Makes a chain look older than it is. anvil would take hours to make a year of blocks, so this
 * stand-in renumbers them: it puts empty blocks after a given one.
 */
import { Effect } from "effect"
import { toHex } from "viem"
import type { Provider } from "../../src/chains/l1/providers/Provider.ts"
import { paramsOf } from "../../src/chains/l1/providers/Replies.ts"

const isNumber = (value: unknown): value is string => typeof value === "string" && /^0x[0-9a-f]{1,8}$/.test(value)

/** Changes the block numbers in these fields of a value, or of each value in a list. */
const renumber = (value: unknown, fields: ReadonlyArray<string>, change: (number: number) => number): unknown => {
  if (Array.isArray(value)) return value.map((each) => renumber(each, fields, change))
  if (typeof value !== "object" || value === null) return value
  const changed = Object.entries(value).filter(([name, each]) => fields.includes(name) && isNumber(each))
  return { ...value, ...Object.fromEntries(changed.map(([name, each]) => [name, toHex(change(Number(each)))])) }
}

/** @param after the last block that keeps its number */
export const withEmptyBlocks = (provider: Provider["request"], after: number, count: number): Provider["request"] => {
  const shown = (number: number) => number > after ? number + count : number
  const real = (number: number) => number > after ? Math.max(number - count, after) : number
  return (request) => {
    const { method } = request
    const asked = paramsOf(request)
    const params = asked.map((each) => {
      return isNumber(each) ? toHex(real(Number(each))) : renumber(each, ["fromBlock", "toBlock"], real)
    })
    return Effect.map(provider({ method, params }), (result) => {
      if (method === "eth_blockNumber") return toHex(shown(Number(result)))
      const isNumbered = method === "eth_getBlockByNumber" && isNumber(asked[0])
      return renumber(result, ["number", "blockNumber"], isNumbered ? () => Number(asked[0]) : shown)
    })
  }
}
