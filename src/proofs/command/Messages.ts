/**
 * The lines of command protocol 2 (`docs/rollup/prover-protocol.md`).
 */
import { Schema } from "effect"
import { Header } from "../../domain/Block.ts"
import { Address, Bytes32 } from "../../domain/Hash.ts"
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

export const startLine = (role: Role, workers: number): string => JSON.stringify({ request: "start", protocol: 2, role, workers })

export const requestLine = (id: number, request: Request): string => JSON.stringify({ id, ...encodeRequest(request) as object })

export const cancelLine = (id: number): string => JSON.stringify({ id, request: "cancel" })

const [id, yes] = [Schema.Int, Schema.Literal(true)]

/** The last word on a request. Refusals come first, so that they win in a line that says both. */
const Answer = Schema.Union([
  Schema.Struct({ id, invalid: Schema.String }),
  Schema.Struct({ id, failed: Schema.String }),
  Schema.Struct({ id, cancelled: yes }),
  Schema.Struct({ id, done: yes }),
  Schema.Struct({ id, valid: yes }),
  Schema.Struct({ id, missing: Schema.Array(Bytes32) })
])
export type Answer = typeof Answer.Type

const Progress = Schema.Struct({ id, progress: Schema.Finite, stage: Schema.optionalKey(Schema.String) })
export type Progress = typeof Progress.Type

/** A line of the command's standard output. */
export const CommandLine = Schema.fromJsonString(Schema.Union([Answer, Progress, Schema.Struct({ ready: yes })]))
