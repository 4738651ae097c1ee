/**
 * Each version of the public calls keeps its form on the wire, because released tools depend on it. `public-vN.txt`
 * lists each value of each call. A call may gain an optional field: add its line by hand, and never change another one.
 * `test/prover/public/connectToNode.slow.test.ts` pins the protocol's name and the lines around these values.
 */
import { assert, it } from "@effect/vitest"
import { Option, Schema, SchemaAST } from "effect"
import { RpcSchema } from "effect/rpc"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { HistoryRpcs, PublicRpcs } from "../../../src/prover/public/PublicRpcs.ts"

const isNested = (ast) => ast._tag === "Objects" || ast._tag === "Arrays"

const nameOf = (ast) =>
  ast._tag === "Literal" ? JSON.stringify(ast.literal) : ast._tag.replace("TemplateLiteral", "String").toLowerCase()

const membersOf = (ast) => ast._tag === "Union" ? ast.types.flatMap(membersOf) : [ast]

/** A member of a union is named after its tag. */
const tagOf = (ast) => ast.propertySignatures?.find(({ name }) => name === "_tag")?.type.literal

const linesOf = (path, ast) => {
  const members = membersOf(ast)
  const plain = members.filter((member) => !isNested(member)).map(nameOf)
  const nested = members.filter(isNested).flatMap((member) => {
    if (member._tag === "Arrays")
      return [...member.elements, ...member.rest].flatMap((item) => linesOf(`${path}[]`, item))
    const at = tagOf(member) === undefined ? path : `${path}(${tagOf(member)})`
    return member.propertySignatures.flatMap(({ name, type }) =>
      linesOf(`${at}.${name}${SchemaAST.isOptional(type) ? "?" : ""}`, type)
    )
  })
  return [...plain.length > 0 ? [`${path}: ${plain.toSorted().join(" | ")}`] : [], ...nested]
}

const onWire = (path, schema) => linesOf(path, SchemaAST.toEncoded(Schema.toCodecJson(schema).ast))

const linesOfGroup = (group) =>
  new Set([...group.requests].flatMap(([name, { errorSchema, payloadSchema, successSchema }]) => {
    const stream = Option.getOrUndefined(RpcSchema.getStreamSchemas(successSchema))
    return [
      ...onWire(`${name} request`, payloadSchema),
      ...onWire(`${name} ${stream ? "item" : "answer"}`, stream?.success ?? successSchema),
      ...onWire(`${name} error`, stream?.error ?? errorSchema)
    ]
  }))

it.each([[1, PublicRpcs], [2, HistoryRpcs]])(
  "ND-2: the public calls of version %d have the form that was released",
  (version, group) => {
    const present = linesOfGroup(group)
    const pinned = readFileSync(join(import.meta.dirname, `public-v${version}.txt`), "utf8").trim().split(/\r?\n/)
    assert.deepStrictEqual(pinned.filter((line) => !present.has(line)), [], "released tools need these")
    const added = [...present].filter((line) => !pinned.includes(line))
    assert.deepStrictEqual(added, [], `only an optional field may be added to public-v${version}.txt`)
  }
)
