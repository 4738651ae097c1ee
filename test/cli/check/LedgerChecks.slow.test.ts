/** Servers with one planted fault each, and what `lignum check ledger` says about them. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema, Stream } from "effect"
import { HttpClient, HttpServerResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { readFileSync } from "node:fs"
import { runChecks, type Result } from "../../../src/cli/check/Findings.ts"
import { ledgerChecks, ledgerRules } from "../../../src/cli/check/LedgerChecks.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { CertifiedCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { ValidatorSet, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { DevnetLedger } from "../../../src/devnet/ledger/DevnetLedger.ts"
import { devnetGenesis } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { devnetValidatorSet } from "../../../src/devnet/ledger/Validators.ts"
import type { Certification } from "../../../src/rollup/sequencer/Certification.ts"
import { config, domain, produce, rebuildTo, registered, withLedger } from "../../devnet/ledger/devnet.ts"
import { inMemory } from "../../devnet/ledger/inMemory.ts"

type Answer = HttpServerResponse.HttpServerResponse
type Plant = (path: string, answer: Answer) => Answer

/**
 * Checks the ledger in the context, whose server has a planted fault. `meanwhile` happens after the check has read the
 * blocks.
 */
const check = Effect.fnUntraced(
  function*<E, R>(deployed: Certification, meanwhile: Effect.Effect<unknown, E, R>, plant?: Plant) {
    const { client } = yield* inMemory(plant)
    const checks = yield* Effect.provideService(
      ledgerChecks("http://ledger.example/", { blocks: 6, deployed }),
      HttpClient.HttpClient,
      client
    )
    const disturbed = checks.map((each) => {
      return each.subject === "the blocks"
        ? { ...each, look: Effect.ensuring(each.look, Effect.orDie(meanwhile)) }
        : each
    })
    const checking = yield* Effect.forkChild(runChecks(disturbed), { startImmediately: true })
    while (checking.pollUnsafe() === undefined) yield* TestClock.adjust("1 second")
    return yield* Fiber.join(checking)
  },
  Effect.scoped
)

/** Replaces all blocks after block 3. */
const rebuild = rebuildTo(3, 1)

const deployed = {
  genesis: devnetGenesis(config).block.header,
  validators: devnetValidatorSet(config, domain.epoch),
  domain
}

const checkDevnet = (
  plant?: Plant,
  meanwhile: Effect.Effect<unknown, unknown, DevnetLedger | LedgerSource> = Effect.void
) => withLedger(Effect.andThen(produce(7), check(deployed, meanwhile, plant)), registered)

const missing = (results: ReadonlyArray<Result>) =>
  results.filter(({ result }) => result === "missing").map(({ reason, rule }) => ({ reason, rule }))

/** Changes the JSON of an answer, or of each line. Lines that become undefined are left out. */
const edited = (edit: (json: any) => unknown) => (answer: Answer): Answer => {
  const { body } = answer
  if (body._tag === "Uint8Array")
    return HttpServerResponse.jsonUnsafe(edit(JSON.parse(Buffer.from(body.body).toString())), { status: answer.status })
  assert(body._tag === "Stream")
  const lines = body.stream.pipe(
    Stream.decodeText,
    Stream.splitLines,
    Stream.map((line) => line === "" ? "" : JSON.stringify(edit(JSON.parse(line)))),
    Stream.filter((line) => line !== undefined),
    Stream.map((line) => `${line}\n`),
    Stream.encodeText
  )
  return HttpServerResponse.stream(lines, { status: answer.status })
}

const at = (path: string, change: (answer: Answer) => Answer): Plant => (asked, answer) =>
  asked === path ? change(answer) : answer

const otherHash = `0x${"07".repeat(32)}`

const faults: ReadonlyArray<readonly [what: string, plant: Plant, reason: RegExp, rule: keyof typeof ledgerRules]> = [
  [
    "a first block with prover fees",
    at("/genesis", edited((header) => ({ ...header, proverFees: "1" }))),
    /its proverFees is 1/,
    "genesis"
  ],
  [
    "a header with another hashing",
    at("/blocks", edited((header) => header.number === 2 ? { ...header, hashing: "keccak256" } : header)),
    /block 2 is hashed with keccak256 and block 0 with poseidon2/,
    "hashing"
  ],
  [
    "a root of 256 bits in a Poseidon2 header",
    at("/blocks", edited((header) => ({ ...header, stateRoot: `0x${"f".repeat(64)}` }))),
    /the stateRoot of block 0 is too large for a Poseidon2 header: .* need "hashing": "keccak256"/,
    "blocks"
  ],
  [
    "malformed JSON",
    at("/genesis", () => HttpServerResponse.text("{\"number\": 0")),
    /does not follow the protocol/,
    "genesis"
  ],
  [
    "a malformed line",
    at("/blocks", edited((header) => ({ ...header, timestamp: undefined }))),
    /does not follow the protocol.*timestamp/,
    "blocks"
  ],
  [
    "a list instead of a stream",
    at("/blocks", (answer) => {
      assert(answer.body._tag === "Stream")
      return HttpServerResponse.stream(Stream.take(answer.body.stream, 1))
    }),
    /closed the connection/,
    "blocks"
  ],
  [
    "a wrong parent hash",
    at("/blocks", edited((header) => header.number === 3 ? { ...header, parentHash: otherHash } : header)),
    /the parentHash of block 3 is 0x0707/,
    "order"
  ],
  [
    "a gap",
    at("/blocks", edited((header) => header.number === 4 ? undefined : header)),
    /block 5 follows block 3/,
    "order"
  ],
  [
    "no empty lines",
    at("/blocks", (answer) => {
      assert(answer.body._tag === "Stream")
      return HttpServerResponse.stream(Stream.filter(answer.body.stream, (bytes) => bytes.length > 1))
    }),
    /sent nothing for 11s/,
    "lines"
  ],
  [
    "no witnesses",
    at("/witness", () => HttpServerResponse.jsonUnsafe({ reason: "not built yet" }, { status: 404 })),
    /not built yet/,
    "witness"
  ],
  [
    "a witness of another header",
    at(
      "/witness",
      edited((witness) =>
        witness.header === undefined ? witness : { ...witness, header: { ...witness.header, timestamp: "7" } }
      )
    ),
    /the header in the witness of block 1 is/,
    "sameHeader"
  ],
  [
    "a witness of another parent",
    at(
      "/witness",
      edited((witness) =>
        witness.parent === undefined ? witness : { ...witness, parent: { ...witness.parent, timestamp: "7" } }
      )
    ),
    /the parent in the witness of block 1 is/,
    "sameHeader"
  ],
  [
    "errors without a reason",
    at("/witness", (answer) => answer.status === 200 ? answer : HttpServerResponse.text("not found", { status: 404 })),
    /has no reason/,
    "error"
  ],
  [
    "errors with the status of success",
    at(
      "/witness",
      (answer) => answer.status === 200 ? answer : HttpServerResponse.jsonUnsafe({ reason: "no such block" })
    ),
    /the status .* is 200/,
    "error"
  ],
  ["no checkpoints", at("/checkpoints", edited(() => undefined)), /no checkpoint within 30s/, "checkpoints"],
  [
    "a checkpoint of an unknown block",
    at(
      "/checkpoints",
      edited(({ certificate, checkpoint }) => ({ certificate, checkpoint: { ...checkpoint, number: 900 } }))
    ),
    /there is no such block/,
    "checkpointBlock"
  ],
  [
    "a checkpoint with another hash",
    at(
      "/checkpoints",
      edited(({ certificate, checkpoint }) => ({ certificate, checkpoint: { ...checkpoint, blockHash: otherHash } }))
    ),
    /the blockHash in the checkpoint of block 2 is 0x0707/,
    "checkpointBlock"
  ],
  [
    "a checkpoint with wrong sums",
    at(
      "/checkpoints",
      edited(({ certificate, checkpoint }) => ({ certificate, checkpoint: { ...checkpoint, totalProverGas: "1" } }))
    ),
    /totalProverGas .* is 1 instead of/,
    "totals"
  ],
  [
    "a checkpoint with another parent",
    at(
      "/checkpoints",
      edited(({ certificate, checkpoint }) => ({ certificate, checkpoint: { ...checkpoint, parent: otherHash } }))
    ),
    /the parent .* is 0x0707/,
    "checkpointParent"
  ],
  [
    "a checkpoint without enough signatures",
    at(
      "/checkpoints",
      edited(({ certificate, checkpoint }) => ({ checkpoint, certificate: { ...certificate, signers: "3" } }))
    ),
    /2 validators signed, 3 are needed/,
    "certificate"
  ]
]

describe("lignum check ledger", () => {
  it.effect("finds nothing missing in the devnet's ledger, also while it replaces blocks", () =>
    Effect.gen(function*() {
      const results = yield* checkDevnet(undefined, rebuild)
      assert.deepStrictEqual(results.filter(({ result }) => result !== "ok").map(({ reason }) => reason), [
        "no witness names a file"
      ])
    }))

  for (const [what, plant, reason, rule] of faults) {
    it.effect(`finds ${what}`, () =>
      Effect.gen(function*() {
        const [first] = missing(yield* checkDevnet(plant))
        assert.match(first?.reason ?? "nothing", reason)
        assert.strictEqual(first?.rule, ledgerRules[rule])
      }))
  }

  it.effect("says only once that the server does not work", () =>
    Effect.gen(function*() {
      const results = yield* checkDevnet(() => HttpServerResponse.text("bad gateway", { status: 502 }))
      assert.deepStrictEqual(missing(results), [{
        reason: "ledger.example: it answered with status 502: bad gateway",
        rule: ledgerRules.genesis
      }])
    }))

  it.effect("finds a replaced block that an open stream does not announce", () =>
    Effect.gen(function*() {
      let streams = 0
      const found = missing(
        yield* checkDevnet(
          at("/blocks", (answer) => {
            let newest = -1
            return streams++ > 0
              ? answer
              : edited((header) => header.number > newest ? (newest = header.number, header) : undefined)(answer)
          }),
          rebuild
        )
      )
      assert.match(found[0]?.reason ?? "nothing", /block \d was replaced by/)
      assert.strictEqual(found[0]?.rule, ledgerRules.replaced)
    }))
})

describe("docs/rollup/ledger.md", () => {
  const text = readFileSync(new URL("../../../docs/rollup/ledger.md", import.meta.url), "utf8")

  it("has each sentence that the check quotes", () => {
    const flat = text.replaceAll("**", "").replace(/\s+/g, " ")
    for (const rule of Object.values(ledgerRules)) assert.include(flat, rule)
  })

  it.effect("has examples that pass the check", () =>
    Effect.gen(function*() {
      const decode = <A, I>(schema: Schema.Codec<A, I>, json: string | undefined) =>
        Effect.orDie(Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.toCodecJson(schema)))(json))
      const [first, second, third] = Array.from(text.matchAll(/```json\n([^]*?)```/g), ([, json]) => json)
      const genesis = yield* decode(Header, first)
      const lines = yield* Effect.forEach(
        text.split("\n").filter((line) => line.startsWith("{\"parentHash\"")),
        (line) => decode(Header, line)
      )
      const witness = yield* decode(BlockWitness, second)
      const checkpoint = yield* decode(CertifiedCheckpoint, third)
      const ledger = Layer.succeed(LedgerSource, {
        genesis: Effect.succeed(genesis),
        blocks: (from) => Stream.concat(Stream.fromIterable(lines.slice(from)), Stream.never),
        witness: (number) =>
          number === 1
            ? Effect.succeed(witness)
            : Effect.fail(new LedgerUnavailable({ number, reason: "the newest block is 1" })),
        checkpoints: () => Stream.concat(Stream.succeed(checkpoint), Stream.never)
      })
      const [key, ...keys] = ["0", "1", "2", "3"].map((name) => validatorKeyPairFrom(name).publicKey)
      const results = yield* Effect.provide(
        check(
          { genesis, validators: new ValidatorSet({ epoch: 0n, publicKeys: [key!, ...keys] }), domain },
          Effect.void
        ),
        ledger
      )
      assert.deepStrictEqual(missing(results).map(({ reason }) => reason), [])
      assert.include(text, `has the hash \`${genesis.hash}\``)
    }))
})
