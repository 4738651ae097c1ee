/** The OpenAPI document of the ledger, held against the server. */
import { assert, describe, it } from "@effect/vitest"
import { Ajv2020 } from "ajv/dist/2020.js"
import { Effect, Stream } from "effect"
import type { HttpServerResponse } from "effect/http"
import document from "../../../docs/reference/ledger.openapi.json" with { type: "json" }
import { Header } from "../../../src/domain/Block.ts"
import { inMemory } from "../../devnet/ledger/inMemory.ts"
import { produce, registered, withLedger } from "../../devnet/ledger/devnet.ts"

const ajv = new Ajv2020({ strict: false }).addSchema(document, "ledger")

/** The first JSON value of an answer. */
const bodyOf = ({ body }: HttpServerResponse.HttpServerResponse) =>
  Effect.gen(function*() {
    if (body._tag === "Uint8Array") return JSON.parse(Buffer.from(body.body).toString())
    assert(body._tag === "Stream")
    const lines = body.stream.pipe(Stream.decodeText, Stream.splitLines, Stream.filter((line) => line !== ""))
    return JSON.parse(yield* Effect.flatMap(Stream.runHead(lines), Effect.fromOption))
  })

/** Fails unless the document has this answer for the path. */
const assertDocumented = Effect.fnUntraced(function*(path: string, answer: HttpServerResponse.HttpServerResponse) {
  const place = `/paths/${path.replaceAll("/", "~1")}/get/responses/${answer.status}`
  const reference = answer.status === 200 ? place : "/components/responses/Error"
  const type = answer.headers["content-type"]!.split(";")[0]!
  const isValid = ajv.getSchema(`ledger#${reference}/content/${type.replaceAll("/", "~1")}/schema`)
  assert(
    isValid !== undefined,
    `${path} answers with status ${answer.status} and ${type}, which the document does not have`
  )
  const body = yield* bodyOf(answer)
  assert.isTrue(isValid(body), `${path}: ${ajv.errorsText(isValid.errors)} in ${JSON.stringify(body)}`)
})

/** The paths with their parameter, and an example of a request. */
const requests = Object.entries(document.paths).map(([path, { get }]) => {
  const parameter = "parameters" in get ? get.parameters[0] : undefined
  return {
    path,
    shape: parameter === undefined ? path : `${path}?${parameter.name}=`,
    url: parameter === undefined ? path : `${path}?${parameter.name}=${parameter.example}`
  }
})

describe("docs/reference/ledger.openapi.json", () => {
  it.effect("describes every answer of the server", () =>
    withLedger(
      Effect.scoped(Effect.gen(function*() {
        const { answer } = yield* inMemory()
        yield* produce(3)
        for (const { path, url } of requests.filter(({ path }) => path !== "/witness-file")) {
          const given = yield* answer(url)
          assert.strictEqual(given.status, 200, url)
          yield* assertDocumented(path, given)
        }
        const errors = [
          ["/witness", "?block=99"],
          ["/witness", ""],
          ["/witness-file", "?block=1"],
          ["/blocks", "?from=-1"],
          ["/checkpoints", "?after=x"]
        ] as const
        for (const [path, query] of errors) {
          const given = yield* answer(`${path}${query}`)
          assert.include(Object.keys(document.paths[path].get.responses), String(given.status))
          yield* assertDocumented(path, given)
        }
      })),
      registered
    ))

  it("has every field of a header", () => {
    assert.sameMembers(Object.keys(document.components.schemas.Header.properties), Object.keys(Header.fields))
  })

  it.effect("has the paths that the server has", () =>
    withLedger(Effect.scoped(Effect.gen(function*() {
      const { answer } = yield* inMemory()
      const { reason } = yield* Effect.flatMap(answer("/"), bodyOf)
      assert.deepStrictEqual(reason.match(/\/[\w-]+(\?\w+=)?/g), requests.map(({ shape }) => shape))
    }))))
})
