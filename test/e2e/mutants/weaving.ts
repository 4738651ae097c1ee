/**
 * Finds the mutants of a contract, and writes many of them into one source.
 *
 * A compilation takes up to a minute, and a test a second. So all mutants are compiled together, each behind a switch.
 * The block's coinbase, which no contract reads, is the number of the mutant that is on.
 */
import { assemblyEdits, type Edits, expressionEdits } from "./edits.ts"
import type { Mutant } from "./Kind.ts"

type Change =
  | { readonly kind: "modifier" | "revert"; readonly from: number; readonly to: number }
  /** `from` and `to` enclose an expression, or any text of assembly. */
  | { readonly kind: "expression" | "assembly"; readonly from: number; readonly to: number; readonly mutated: string }

export interface ContractMutant extends Mutant {
  readonly file: string
  /** The function that it changes, and how. */
  readonly inside: string
  readonly what: string
  /** The error whose check it weakens. */
  readonly error?: string
  readonly change: Change
}

/** The text with comments blanked out, so that places stay where they are. */
const codeOf = (source: string): string => source.replaceAll(/\/\/.*/g, (comment) => " ".repeat(comment.length))

/** The other comparison, which differs only where both sides are equal. */
const oneOff: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" }

/** The place of the bracket that closes the one before `from`. */
const closingBracket = (code: string, from: number): number => {
  let at = from
  for (let depth = 1;; at++) {
    if (code[at] === "(") depth++
    if (code[at] === ")" && --depth === 0) return at
  }
}

/** A check left out, a limit that is one off, a function without its modifier, and the listed edits. */
export const mutantsOf = (file: string, source: string): ReadonlyArray<ContractMutant> => {
  const code = codeOf(source)
  const mutant = (at: number, what: string, change: Change): ContractMutant => {
    const inside = [...code.slice(0, at).matchAll(/function (\w+)/g)].at(-1)?.[1] ?? "no function"
    return { file, inside, what, change, name: `${file}:${code.slice(0, at).split("\n").length}: ${what}` }
  }
  const unguarded = [...code.matchAll(/function (\w+)\([^{;]*?\)\s+external\s+(only\w+|while\w+)/g)].map((match) => {
    const [head, name, modifier] = match
    const to = match.index + head.length
    return mutant(to, `${name} without ${modifier}`, { kind: "modifier", from: to - modifier!.length, to })
  })
  const unchecked = [...code.matchAll(/\brevert (?:\w+\.)?((\w+)\([^;]*\));/g)].flatMap((match) => {
    const [statement, call, error] = match
    const from = code.lastIndexOf("if (", match.index) + "if (".length
    const to = closingBracket(code, from)
    const limits = [...code.slice(from, to).matchAll(/(?<=\s)(<=?|>=?)(?=\s)/g)].map(({ 0: sign, index }, which) => {
      const at = from + index
      const mutated = code.slice(from, at) + oneOff[sign] + code.slice(at + sign.length, to)
      return mutant(at, `${call}, limit ${which + 1}: ${sign} as ${oneOff[sign]}`, {
        kind: "expression",
        from,
        to,
        mutated
      })
    })
    const change: Change = { kind: "revert", from: match.index, to: match.index + statement.length }
    return [mutant(match.index, `${call} left out`, change), ...limits].map((each) => ({ ...each, error: error! }))
  })
  const edited = (kind: "expression" | "assembly", edits: Edits) =>
    (edits[file] ?? []).map(([text, mutated]) => {
      const from = code.indexOf(text)
      if (from < 0 || from !== code.lastIndexOf(text)) throw new Error(`${file} must have "${text}" exactly once`)
      return mutant(from, `"${text}" as "${mutated}"`, { kind, from, to: from + text.length, mutated })
    })
  return [...unguarded, ...unchecked, ...edited("expression", expressionEdits), ...edited("assembly", assemblyEdits)]
}

/** The switch. It is declared pure, because pure functions have checks, too. */
export const switchSource = `// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.0;

function isCoinbase(uint256 number) view returns (bool) {
    return uint160(address(block.coinbase)) == number;
}

function isMutant(uint256 number) pure returns (bool) {
    function(uint256) view returns (bool) asView = isCoinbase;
    function(uint256) pure returns (bool) asPure;
    assembly ("memory-safe") {
        asPure := asView
    }
    return asPure(number);
}
`

const switched = (text: string, change: Change, number: number): string => {
  if (change.kind === "expression") return `(isMutant(${number}) ? (${change.mutated}) : (${text}))`
  return change.kind === "revert" ? `{ if (!isMutant(${number})) ${text} }` : `${text}Unless(${number})`
}

/** Gives each modifier a twin whose checks a mutant leaves out. */
const withTwins = (code: string): string =>
  code.replaceAll(
    /modifier (\w+)\(\) \{([^]*?)\b_;\s*\}/g,
    (modifier, name, checks) => `${modifier}\nmodifier ${name}Unless(uint256 n) { if (!isMutant(n)) {${checks}} _; }`
  )

/** The source with these mutants, each under its number. They must all be of this source. */
export const weave = (source: string, numbers: ReadonlyMap<ContractMutant, number>): string => {
  const [licence] = source.split("\n")
  let code = codeOf(source)
  const lastFirst = Map.groupBy(numbers, ([{ change }]) => change.from)
  for (const [from, here] of [...lastFirst].toSorted(([left], [right]) => right - left)) {
    const { to } = here[0]![0].change
    const text = here.reduce((sofar, [{ change }, number]) => switched(sofar, change, number), code.slice(from, to))
    code = code.slice(0, from) + text + code.slice(to)
  }
  return `${licence}${withTwins(code)}\nimport {isMutant} from "./Mutant.sol";\n`
}
