/**
 * What goes between the ledger and provers. Consensus is another party's, and may be wrong about anything.
 */
import { Context, Effect, Layer, Option, PubSub, Schema, Stream } from "effect"
import { HttpClient, HttpServerResponse } from "effect/http"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { Header } from "../../../../src/domain/Block.ts"
import { BlockWitness } from "../../../../src/domain/BlockWitness.ts"
import { blockJob, perform } from "../../../../src/prover/jobs/ProofJobs.ts"
import { DevnetLedger } from "../../../../src/devnet/ledger/DevnetLedger.ts"
import { DevnetLedgerConfig } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { LedgerSource, type LedgerUnavailable } from "../../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../../src/chains/ledger/RemoteLedger.ts"
import { sampleBlocks } from "../../../../src/devnet/ledger/SampleBlocks.ts"
import { blockInput } from "../../../../src/proofs/circom/CircuitInputs.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import * as ModelProofs from "../../../../src/laboratory/ModelProofs.ts"
import { prover } from "../../../domain/builders.ts"
import type { Decoder } from "../Decoder.ts"
import { type Json, print } from "../Json.ts"
import { inMemory } from "../../../devnet/ledger/inMemory.ts"
import { blocks, startNode } from "./node.ts"

const config = new DevnetLedgerConfig({ accounts: 6, depth: 3 })
const encodeHeader = Schema.encodeSync(Schema.toCodecJson(Header))

const remoteOver = (client: HttpClient.HttpClient) =>
  Effect.provideService(RemoteLedger.make("http://ledger.example"), HttpClient.HttpClient, client)

const linesOf = (message: Json): Uint8Array =>
  Buffer.from(
    message.kind === "array" ? message.items.map((line) => `${print(line)}\n`).join("") : `${print(message)}\n`
  )

export const ledgerAnswer: Decoder = {
  name: "ledger-answer",
  source: "the ledger: lines with new blocks, up to what planner and fee controller make of them",
  open: Effect.gen(function*() {
    /** Lines that the ledger did not write, on each of its streams of blocks. */
    const strange = yield* PubSub.unbounded<Uint8Array>()
    const { check, operator } = yield* startNode({
      ports: Effect.fnUntraced(function*(ports) {
        const { client } = yield* Effect.provideContext(
          inMemory((path, answer) =>
            path === "/blocks" && answer.body._tag === "Stream"
              ? HttpServerResponse.stream(Stream.merge(answer.body.stream, Stream.fromPubSub(strange)))
              : answer
          ),
          ports
        )
        return Context.add(ports, LedgerSource, yield* remoteOver(client))
      })
    })
    const ledger = Context.get(operator.ports, LedgerSource)
    const newest = yield* Effect.orDie(ledger.witness(BlockNumber.make(blocks)))
    const head = newest.header
    const next = (changes: object) =>
      encodeHeader(Object.assign(Object.create(Object.getPrototypeOf(head)), { ...head, ...changes }))
    return {
      samples: [
        [next({ number: blocks + 1, parentHash: head.hash })],
        [encodeHeader(head)],
        [next({ number: blocks + 1, parentHash: head.hash }), { reason: "its disk is full" }]
      ],
      write: linesOf,
      use: Effect.fnUntraced(function*(bytes) {
        yield* PubSub.publish(strange, bytes)
        yield* Effect.sleep("3 seconds")
        yield* check
      })
    }
  })
}

export const ledgerResponse: Decoder = {
  name: "ledger-response",
  source:
    "a ledger in any language, or something else behind its URL: the status and body of an answer to every question",
  open: Effect.gen(function*() {
    const { blocks: made, genesis } = sampleBlocks(config, [2, 1])
    const witness = Schema.encodeSync(Schema.toCodecJson(BlockWitness))(made[0]!.witness.sealed)
    let answer: { readonly status: number; readonly body: Uint8Array }
    const ledger = yield* remoteOver(
      HttpClient.make((request) =>
        Effect.sync(() =>
          HttpServerResponse.toClientResponse(
            HttpServerResponse.stream(Stream.succeed(answer.body), { status: answer.status }),
            { request }
          )
        )
      )
    )
    return {
      samples: [
        [200, encodeHeader(genesis)],
        [200, witness],
        [200, encodeHeader(genesis), ...made.map(({ block }) => encodeHeader(block.header))],
        [200, encodeHeader(genesis), { reason: "its disk is full" }]
      ],
      write: linesOf,
      use: Effect.fnUntraced(function*(bytes) {
        const end = bytes.indexOf(10) + 1
        answer = { status: Number(Buffer.from(bytes.subarray(0, end)).toString()) || 200, body: bytes.subarray(end) }
        const questions: ReadonlyArray<Effect.Effect<unknown, LedgerUnavailable>> = [
          ledger.genesis,
          ledger.witness(BlockNumber.make(1)),
          Stream.runHead(ledger.blocks(BlockNumber.make(0))),
          Stream.runHead(ledger.checkpoints(BlockNumber.make(0)))
        ]
        const refusals = yield* Effect.forEach(questions, (question) => Effect.option(Effect.flip(question)))
        if (refusals.every(Option.isSome)) return yield* Effect.fail(refusals[0]!.value)
      })
    }
  })
}

export const ledgerWitness: Decoder = {
  name: "ledger-witness",
  source: "the ledger: what proving a block takes, up to the inputs of the circuit",
  open: Effect.gen(function*() {
    const system = Context.get(yield* Layer.build(ModelProofs.layer()), ProofSystem)
    const { blocks: made } = sampleBlocks(config, [2, 1, 0])
    const codec = Schema.toCodecJson(BlockWitness)
    const decode = Schema.decodeUnknownEffect(codec)
    const samples = made.map(({ witness }) => Schema.encodeSync(codec)(witness.sealed)) as ReadonlyArray<
      unknown
    > as ReadonlyArray<typeof BlockWitness.Encoded>
    const { header, parent, ...rest } = samples[2]!
    return {
      samples,
      mended: [
        { ...rest, header, parent: { ...parent, number: Number.MAX_SAFE_INTEGER } },
        { ...rest, parent, header: { ...header, proverGasUsed: String(2n ** 63n) } }
      ],
      use: Effect.fnUntraced(function*(bytes) {
        const witness = yield* decode(yield* Effect.try(() => JSON.parse(Buffer.from(bytes).toString()) as unknown))
        const job = yield* blockJob(system, witness, prover(1))
        yield* Effect.fromResult(blockInput(witness, prover(1)))
        yield* perform([system], job, () => Effect.void)
      })
    }
  })
}

export const ledgerRequest: Decoder = {
  name: "ledger-request",
  source: "a client of the ledger: requests, up to the database that answers them",
  open: Effect.gen(function*() {
    const ledger = yield* Layer.build(DevnetLedger.layer(config, { filename: ":memory:", domain: Effect.never })).pipe(
      Effect.orDie
    )
    yield* Effect.sleep("1 minute")
    const { answer } = yield* Effect.provideContext(inMemory(), ledger)
    return {
      mended: [`/checkpoints?after=${Number.MAX_SAFE_INTEGER}`],
      samples: ["/genesis", "/blocks?from=2", "/witness?block=3", "/checkpoints?after=0"],
      write: (message) => Buffer.from(message.kind === "string" ? message.value : print(message)),
      longest: 32 * 1_024,
      use: Effect.fnUntraced(function*(bytes) {
        const { body, status } = yield* answer(Buffer.from(bytes).toString("latin1"))
        if (body._tag === "Stream") yield* Effect.timeoutOption(Stream.runDrain(body.stream), "100 millis")
        if (status !== 200) return yield* Effect.fail("refused")
      })
    }
  })
}

export const ledgerDecoders = [ledgerAnswer, ledgerResponse, ledgerWitness, ledgerRequest]
