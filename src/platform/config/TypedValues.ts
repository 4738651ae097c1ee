/**
 * Rewrites one value from the form that a person typed into the form that its schema reads. So the schemas stay strict
 * for peers, the ledger and L1. A schema says by the annotation `typedAs` if it is an amount of wei, an address, a URL,
 * a peer, a size, gas under another name, a factor under a name like that of gas, or a text that must stay as it is.
 */
import { Duration, Redacted, Result, Schema, type SchemaAST } from "effect"
import { getAddress } from "viem/utils"
import { decimalCauses, parseDecimal } from "../../domain/Decimal.ts"
import { amountForm, parseAmount } from "../../domain/Ether.ts"
import { expandPath, needsShell } from "./TypedPath.ts"
import { parseGas } from "../../domain/Gas.ts"
import { asMultiaddress, withScheme } from "../../domain/HostAndPort.ts"

/** A text in which every character counts, such as an argument of a program. */
export const Verbatim = Schema.String.annotate({ typedAs: "verbatim" })

/** A size of memory or of a file. */
export const Mebibytes = Schema.Int.annotate({ typedAs: "MiB" }).check(Schema.isGreaterThanOrEqualTo(1))

/**
 * The value in its strict form, or what was expected and why. A value of quite another kind is left for the schema
 * to refuse.
 */
type Rewritten = Result.Result<unknown, string>

/** Returns the annotation `name` of a schema or of one of its checks. */
export const annotationOf = (ast: SchemaAST.AST, name: string): unknown =>
  [ast, ...ast.checks ?? []].map(({ annotations }) => annotations?.[name]).find((value) => value !== undefined)

/** Whether a schema has Effect's built-in check of this name, such as "isInt". */
export const hasCheck = (ast: SchemaAST.AST, name: string): boolean =>
  ast.checks?.some(({ annotations }) => annotations?.representation?.id === `effect/schema/${name}`) ?? false

/** Unwraps a `Redacted` or formats a `Duration`, which a program may pass where a person types a text. */
export const withoutWrapper = (value: unknown): unknown => {
  if (Redacted.isRedacted(value)) return Redacted.value(value)
  if (!Duration.isDuration(value)) return value
  if (!Duration.isFinite(value)) return "Infinity"
  const millis = Duration.toMillis(value)
  return Number.isSafeInteger(millis) ? `${millis} millis` : `${Duration.toNanosUnsafe(value)} nanos`
}

/** Whether the schema is an amount of ether, whose text may or must have a unit. */
export const isAmount = (ast: SchemaAST.AST): boolean =>
  annotationOf(ast, "typedAs") === "wei" || String(annotationOf(ast, "expected")).startsWith("an amount with its unit")

/** Rewrites an amount with its unit into digits of wei. Without a unit, it needs at least `leastDigits` digits. */
const rewriteWei = (value: unknown, leastDigits: number): Rewritten => {
  // JSON rounds large numbers, and a small one is hardly meant as wei.
  if (typeof value !== "string" && value !== 0) {
    return Result.fail(typeof value === "number" ? `${amountForm}: put the value in quotes, with its unit` : amountForm)
  }
  const text = String(value).trim()
  return Result.flatMap(parseAmount(text, "wei"), (amount) => {
    if (amount === 0n || String(amount).length >= leastDigits) return Result.succeed(String(amount))
    // A value can be rewritten twice, so leading zeros keep the fact that it had a unit.
    const hasUnit = Result.isSuccess(parseAmount(text)) || (text.startsWith("0") && text.length === leastDigits)
    return hasUnit
      ? Result.succeed(String(amount).padStart(leastDigits, "0"))
      : Result.fail(`${amountForm}: the unit is missing, and ${amount} is too small to mean wei`)
  })
}

const countForm = "a whole number without a unit, such as 8"
const sizeForm = "a whole number of MiB without the unit, such as 20480 for 20 GiB"

/** Parses a typed integer, which may be negative, into a bigint. Fails with the expected `form` and the cause. */
const rewriteWholeNumber = (value: unknown, form = countForm): Result.Result<bigint, string> => {
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER)
    return Result.fail(`${form}: put so large a number in quotes`)
  if (typeof value !== "string" && typeof value !== "number") return Result.fail(form)
  const text = String(value).trim()
  const size = Result.mapError(
    parseDecimal(text.replace(/^-/, ""), 0),
    (fault) => fault === "tooFine" ? form : form + decimalCauses[fault]
  )
  return text.startsWith("-") ? Result.map(size, (number) => -number) : size
}

/** Parses a decimal number with an optional sign. Fails with the expected form, and a hint about a decimal comma. */
const number = (text: string): Rewritten =>
  /^[+-]?\d+(\.\d+)?$/.test(text.trim())
    ? Result.succeed(Number(text))
    : Result.fail(`a number, such as 1.5${/\d,\d/.test(text) ? decimalCauses.comma : ""}`)

const switches: ReadonlyMap<string, boolean> = new Map([
  ...["true", "yes", "on", "1"].map((word) => [word, true] as const),
  ...["false", "no", "off", "0"].map((word) => [word, false] as const)
])

/** Trims a text, and removes a leading `0x`. */
const withoutPrefix = (text: string): string => text.trim().replace(/^0x/i, "")

/** Rewrites an address into its checksummed form. Fails for a wrong checksum, a chain prefix or a private key. */
const rewriteAddress = (value: unknown): Rewritten => {
  const digits = typeof value === "string" ? withoutPrefix(value) : ""
  // Safe copies an address with its chain (EIP-3770). On another chain, the account may not exist.
  if (/^[\w-]+:0x[0-9a-f]{40}$/i.test(digits)) {
    return Result.fail("an L1 address without a chain's name before it: check that the chain is L1, and begin at 0x")
  }
  if (!/^[0-9a-f]{40}$/i.test(digits)) {
    const cause = /^[0-9a-f]{64}$/i.test(digits) ? ": this has 64, like a private key, which does not belong here" : ""
    return Result.fail(`an L1 address of 0x and 40 hexadecimal digits${cause}`)
  }
  const checksummed = getAddress(`0x${digits.toLowerCase()}`)
  // The message does not show the checksum that would fit: it would make a mistyped address look right.
  return [checksummed.slice(2), digits.toLowerCase(), digits.toUpperCase()].includes(digits)
    ? Result.succeed(checksummed)
    : Result.fail("an L1 address with a right checksum (EIP-55): a character is mistyped, so copy the address again")
}

/** Whether the first part of a template literal schema is `0x`. */
const isHexadecimal = (prefix?: SchemaAST.AST): boolean => prefix?._tag === "Literal" && prefix.literal === "0x"

/** Normalizes hexadecimal text to lower case with `0x`. Fails if it is blank, or has other characters. */
const rewriteHexadecimal = (text: string): Rewritten => {
  const digits = withoutPrefix(text).toLowerCase()
  if (text.trim() === "" || /[^0-9a-f]/.test(digits)) return Result.fail("0x and hexadecimal digits")
  return Result.succeed(`0x${digits}`)
}

/** Expands `~` and `$HOME` in a text. Fails for control characters, and for anything else that only a shell expands. */
const rewriteText = (typed: string, folder: string): Result.Result<string, string> => {
  const expanded = expandPath(typed, folder)
  if (/[^\t\P{Cc}]/u.test(expanded)) return Result.fail("one line without control characters, such as \\n or \\r")
  return needsShell(expanded, folder)
    ? Result.fail("the value itself, because only ~ and $HOME are expanded")
    : Result.succeed(expanded)
}

/**
 * Rewrites a value that is neither an object nor a list.
 *
 * @param ast the encoded side of its schema
 * @param folder at which a relative path starts
 * @param name of its field or flag. Only gas takes a multiple such as "5M": elsewhere that may mean minutes or MiB.
 */
export const rewriteValue = (ast: SchemaAST.AST, value: unknown, folder: string, name: string): Rewritten => {
  if (typeof value === "bigint") return rewriteValue(ast, isAmount(ast) ? `${value} wei` : String(value), folder, name)
  const typedAs = annotationOf(ast, "typedAs")
  if (typedAs === "verbatim" || value === undefined) return Result.succeed(value)
  if (typedAs === "wei") return rewriteWei(value, Number(annotationOf(ast, "leastDigits") ?? 1))
  if (typedAs === "address") return rewriteAddress(value)
  if (typedAs === "MiB") return Result.map(rewriteWholeNumber(value, sizeForm), Number)
  if (typedAs === "url" && typeof value === "string") return Result.map(rewriteText(value, folder), withScheme)
  if (typedAs === "peer" && typeof value === "string") return Result.map(rewriteText(value, folder), asMultiaddress)
  const isGas = (typedAs === "gas" || (typedAs !== "factor" && /gas/i.test(name))) && typeof value === "string"
  if (hasCheck(ast, "isStringBigInt")) return Result.map(isGas ? parseGas(value) : rewriteWholeNumber(value), String)
  const word = typeof value === "object" ? undefined : String(value).trim().toLowerCase()
  switch (ast._tag) {
    case "Boolean":
      return Result.succeed(switches.get(word ?? "") ?? value)
    case "Literal":
      return Result.succeed(String(ast.literal).toLowerCase() === word ? ast.literal : value)
    case "Number":
      if (typeof value !== "string") return Result.succeed(value)
      if (hasCheck(ast, "isInt")) return Result.map(isGas ? parseGas(value) : rewriteWholeNumber(value), Number)
      return isGas ? Result.orElse(number(value), () => Result.map(parseGas(value), Number)) : number(value)
    case "TemplateLiteral":
      return typeof value === "string" && isHexadecimal(ast.parts[0])
        ? rewriteHexadecimal(value)
        : Result.succeed(value)
    case "String":
      // Pass a number on as text, so that the schema's own message explains the expected form.
      if (typeof value === "number" && ast.annotations?.expected !== undefined) return Result.succeed(String(value))
      return typeof value === "string" ? rewriteText(value, folder) : Result.succeed(value)
    default:
      return Result.succeed(value)
  }
}
