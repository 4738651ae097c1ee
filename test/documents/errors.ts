/**
 * Makes `docs/errors.md` from the errors in the sources: what each one prints, and what its docstring says.
 */
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { type ESTree, parseSync, Visitor } from "vite"
import { packageRoot } from "../../src/platform/process/Folders.ts"

/** Errors that the code handles, so that no command ends with them. */
const handled = new Set(
  ("AnswerFailed BlockReplaced BlocksUnknown EpochMismatch FencedOff JobRefused LedgerUnavailable MalformedMessage MempoolFull NoAnswer NotConnected NotProved " +
    "OutOfTouch OutboxBusy OutputInvalid PointMalformed ProcessEnded ProofInvalid ProofNotStored ProvidersDisagree ProvingFailed QuorumNotReached " +
    "Quarantined RebuildRefused Refusal RestartLimitReached SecondProviderMissing ServiceLost SignatureInvalid SystemsChanged TransactionForeign " +
    "TransactionUnreadable TransferRefused UnknownSigner UnknownVersion VirtualDeadlock WorkerLost").split(" ")
)

interface Row {
  readonly text: string
  readonly meaning: string
}

const sources = (pattern: string) =>
  globSync(pattern, { cwd: packageRoot, exclude: ["contracts/src/examples"] }).toSorted().map((file) => ({
    file,
    text: readFileSync(join(packageRoot, file), "utf8")
  }))

/** A value's place in a message: its name in capitals. */
const placeholder = (value: ESTree.Expression): string => {
  const name = value.type === "MemberExpression" && value.property.type === "Identifier" ? value.property.name : value.type === "Identifier" ? value.name : "…"
  return (name === "cure" ? "advice" : name).replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ").toUpperCase()
}

/** The messages that an expression can yield. */
const textsOf = (value: ESTree.Expression): ReadonlyArray<string> => {
  switch (value.type) {
    case "Literal":
      return [String(value.value)]
    case "TemplateLiteral":
      return [
        value.quasis.map(({ value: { cooked } }, index) => cooked + (index < value.expressions.length ? placeholder(value.expressions[index]!) : "")).join("")
      ]
    case "ConditionalExpression":
      return [...textsOf(value.consequent), ...textsOf(value.alternate)]
    case "BinaryExpression":
      return textsOf(value.left as ESTree.Expression).flatMap((left) => textsOf(value.right).map((right) => left + right))
    default:
      return ["…"]
  }
}

const isWithin = (inner: ESTree.Span, outer: ESTree.Span): boolean => inner.start >= outer.start && inner.end <= outer.end

/** The messages of the errors in a TypeScript source. */
const messagesIn = ({ file, text }: { readonly file: string; readonly text: string }): ReadonlyArray<Row> => {
  if (!text.includes("TaggedError")) return []
  const errors: Array<ESTree.Class> = []
  const getters: Array<ESTree.MethodDefinition> = []
  const results: Array<ESTree.ReturnStatement> = []
  const { comments, program } = parseSync(file, text)
  new Visitor({
    ClassDeclaration: (node) => void (node.superClass && /TaggedError/.test(text.slice(node.superClass.start, node.superClass.end)) && errors.push(node)),
    MethodDefinition: (node) => void (node.kind === "get" && node.key.type === "Identifier" && node.key.name === "message" && getters.push(node)),
    ReturnStatement: (node) => void results.push(node)
  }).visit(program)
  return errors.filter(({ id }) => !handled.has(id!.name)).flatMap((error) => {
    const docstring = comments.findLast(({ end }) => end <= error.start && /^\s*(export\s+)?$/.test(text.slice(end, error.start)))
    const meaning = docstring?.value.replaceAll(/\s*\*\s+/g, " ").trim() ?? ""
    return results
      .filter((result) => getters.some((getter) => isWithin(getter, error) && isWithin(result, getter)))
      .flatMap(({ argument }) => textsOf(argument!))
      .filter((message) => /\w/.test(message))
      .map((message) => ({ text: message, meaning }))
  })
}

/** The errors in a Solidity source. */
const refusalsIn = ({ text }: { readonly text: string }): ReadonlyArray<Row> =>
  [...text.matchAll(/@notice ((?:.*\n\s*\/\/\/ )*.*)\n\s*error (\w+\(.*\));/g)].map(([, notice, error]) => ({
    text: `\`${error!}\``,
    meaning: notice!.replaceAll(/\n\s*\/\/\/ /g, " ").replace(/ @param.*/, "")
  }))

const table = (rows: ReadonlyArray<Row>): string =>
  rows
    .toSorted((left, right) => left.text.localeCompare(right.text, "en"))
    .map(({ meaning, text }) => `| ${text.replaceAll(/\s*\n\s*/g, " ").replaceAll("|", "\\|")} | ${meaning} |\n`)
    .filter((line, i, lines) => line !== lines[i - 1])
    .join("")

export const errorsPage = (): string => `# Errors

A command that fails prints one sentence: what failed, why, and what to do. Its exit code is 2 for an error that you can fix, and 1 for an L1 or a database that does not answer, or for a defect in lignum, which you should report. Search this page for the
words of the message. Capitals stand for its values.

| message | means |
| --- | --- |
${table(sources("src/**/*.ts").flatMap(messagesIn))}
## Refusals of the contracts

When a contract refuses a call, the message names one of its errors. The name begins with the rule that the call breaks: \`ST6\` is [ST-6](protocol.md).

| error | means |
| --- | --- |
${table(sources("contracts/src/**/*.sol").flatMap(refusalsIn))}`
