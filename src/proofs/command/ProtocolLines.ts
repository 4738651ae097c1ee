/**
 * The lines of command protocol 2 (`docs/rollup/prover-protocol.md`).
 */
import { Schema } from "effect"
import { Header } from "../../domain/Block.ts"
import { Address, Bytes32 } from "../../domain/Hash.ts"
import { Wei } from "../../domain/Amount.ts"
import { RangeClaim } from "../MergedProofs.ts"
import { LocalWitness } from "./LocalWitness.ts"

/** Which of its two processes the command is. */
export type Role = "prove" | "verify"

/** A proof, with the path of its bytes. */
const Part = Schema.Struct({ statement: RangeClaim, proof: Schema.String })
export type Part = typeof Part.Type

export const Request = Schema.Union([
  Schema.Struct({
    request: Schema.Literal("prove"),
    statement: RangeClaim,
    witness: LocalWitness,
    output: Schema.String
  }),
  Schema.Struct({
    request: Schema.Literal("merge"),
    statement: RangeClaim,
    left: Part,
    right: Part,
    merger: Address,
    output: Schema.String
  }),
  Schema.Struct({
    request: Schema.Literal("encode"),
    submitter: Address,
    parts: Schema.Array(Part),
    ancestry: Schema.Array(Header),
    output: Schema.String
  }),
  Schema.Struct({ request: Schema.Literal("verify"), ...Part.fields })
])
export type Request = typeof Request.Type

const encodeRequest = Schema.encodeSync(Schema.toCodecJson(Request))

/** Serializes the `start` request, which tells the command its role, its workers and the host's MiB. */
export const startLine = (role: Role, workers: number, memory: number): string => {
  return JSON.stringify({ request: "start", protocol: 2, role, workers, memory, purchases: true })
}

/** The fields that every request can have. */
export interface RequestTerms {
  readonly id: number
  /** In seconds since 1970. */
  readonly deadline: number | undefined
  /** The text of the newest purchase for this proof. */
  readonly purchase: string | undefined
}

/** Serializes a request with its id, deadline and last purchase as one JSON line. */
export const requestLine = (terms: RequestTerms, request: Request): string =>
  JSON.stringify({ ...terms, ...encodeRequest(request) as object })

/** `unneeded`: no host will ask for this proof again. `interrupted`: one may, so an order at a service should stay. */
export type CancelReason = "unneeded" | "interrupted"

/** Serializes the message that cancels request `id`. */
export const cancelLine = (id: number, reason: CancelReason): string =>
  JSON.stringify({ id, request: "cancel", reason })

/** Serializes the acknowledgement that the node has stored the purchase of request `id`. */
export const storedLine = (id: number): string => JSON.stringify({ id, request: "stored" })

const id = Schema.Int
const yes = Schema.Literal(true)

const answer = { id, cost: Schema.optionalKey(Wei) }

/** The final answer to a request. Refusals come first, so that they win in a line that has both. */
const Answer = Schema.Union([
  Schema.Struct({ ...answer, invalid: Schema.String }),
  Schema.Struct({ ...answer, failed: Schema.String, unavailable: Schema.optionalKey(Schema.Boolean) }),
  Schema.Struct({ ...answer, cancelled: yes }),
  Schema.Struct({ ...answer, done: yes }),
  Schema.Struct({ ...answer, valid: yes }),
  Schema.Struct({ ...answer, missing: Schema.Array(Bytes32) })
])
export type Answer = typeof Answer.Type

const Progress = Schema.Struct({ id, progress: Schema.Finite, stage: Schema.optionalKey(Schema.String) })
export type Progress = typeof Progress.Type

/** A new purchase, or a correction of the newest one. The command waits until the node has stored it. */
const PurchaseLine = Schema.Union([
  Schema.Struct({ id, buy: Schema.String, cost: Wei }),
  Schema.Struct({ id, bought: Schema.String, cost: Wei })
])
export type PurchaseLine = typeof PurchaseLine.Type

const mebibytes = Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)))

const Ready = Schema.Struct({
  ready: yes,
  workers: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_024 }))),
  memory: Schema.optionalKey(
    Schema.Struct({ resident: mebibytes, prove: mebibytes, merge: mebibytes, encode: mebibytes })
  )
})
export type Ready = typeof Ready.Type

/** A line of the command's standard output. */
export const CommandLine = Schema.fromJsonString(Schema.Union([Answer, Progress, PurchaseLine, Ready]))
