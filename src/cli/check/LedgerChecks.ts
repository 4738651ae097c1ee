/**
 * Checks a ledger's HTTP server for its implementer, in the order of `docs/rollup/ledger.md`. Most requests go through
 * the client that nodes use, so responses are validated as nodes validate them.
 */
import { ByteSize, Duration, Effect, Fiber, Option, Result, Schema, type Scope, Stream, SubscriptionRef } from "effect"
import { type HttpClient, HttpIncomingMessage } from "effect/http"
import { BlockNumber } from "../../domain/Amount.ts"
import { hashingChange, type Header } from "../../domain/Block.ts"
import {
  addBlocks,
  type CertifiedCheckpoint,
  genesisCheckpoint,
  nextCheckpoint,
  noTotals
} from "../../domain/Checkpoint.ts"
import type { BlockHash } from "../../domain/Hash.ts"
import { verifyCertificate } from "../../domain/QuorumCertificate.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import type { Certification } from "../../rollup/sequencer/Certification.ts"
import { faultOfFile } from "./WitnessFileCheck.ts"
import { type Check, Finding, Unchecked } from "./Findings.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

/** The sentences of `docs/rollup/ledger.md` that a server can break. */
export const ledgerRules = {
  genesis:
    "`GET /genesis` answers with the header of the first block, whose parent hash, prover gas and prover fees are 0.",
  blocks:
    "`GET /blocks?from=N` sends the header of each block from number N on, and goes on with each new block without an end.",
  order: "The numbers rise one by one, and each header has the hash of the header before it as its `parentHash`.",
  hashing: "Every header has the same `hashing` as the first block.",
  lines: "A stream sends a line at least every ten seconds, and an empty line if there is nothing else to send.",
  replaced:
    "When the rollup replaces blocks, each open stream goes back to the first new header, and goes on from there.",
  witness: "`GET /witness?block=N` answers with the witness of block N, for each block after the first one.",
  sameHeader:
    "The witness has the same `header` as the stream of blocks, and the header of the block before it as `parent`.",
  file: "`GET /witness-file?block=N` answers with exactly the bytes that the witness of block N names.",
  error: "An error has the status 400, 404 or 503, and the body `{\"reason\": \"…\"}`.",
  checkpoints:
    "`GET /checkpoints?after=N` sends the certified checkpoints of all blocks after number N, and goes on with each new one without an end.",
  checkpointBlock: "A checkpoint has the number, the hash and the state root of a block of the ledger.",
  totals: "`totalProverFees` and `totalProverGas` are the sums over all blocks up to this one.",
  checkpointParent:
    "The `parent` of a checkpoint is the id of the checkpoint before it, and that of the first one is the id of the genesis checkpoint.",
  certificate: "More than two thirds of the validators must sign each checkpoint."
} as const

type Rule = keyof typeof ledgerRules

/** Builds a `Finding` that quotes the ledger rule that the problem breaks. */
const finding = (rule: Rule, problem: string) => new Finding({ problem, advice: { rule: ledgerRules[rule] } })

/** Converts an error of the nodes' ledger client to a finding. */
const refused = (rule: Rule) => ({ reason }: { readonly reason: string }) => finding(rule, reason)

export interface LedgerCheckOptions {
  /** Number of blocks to check, from the first one after genesis on. */
  readonly blocks: number
  /** The deployment that the ledger should belong to. Without it, certificates are not checked. */
  readonly deployed?: Certification | undefined
}

/** Timeout for blocks and checkpoints that do not exist yet. */
const newBlockTimeout = Duration.seconds(30)

/** Timeout for a stream's next line: ten seconds, and one for the network. */
const lineTimeout = Duration.seconds(11)

/** The retry policy for witnesses. A ledger that replaces blocks may have no witness until the new blocks are made. */
const whileReplaced = { what: "read a witness", pause: "1 second", times: 10 } as const

/** An offset, in blocks, that is beyond the head of any ledger. */
const farAhead = 1_000_000_000

const decodeRefusal = Schema.decodeUnknownEffect(Schema.Struct({ reason: Schema.NonEmptyString }))

/**
 * Returns the checks of the ledger behind a URL. They share a stream of its blocks, which is open until the scope
 * closes.
 */
export const ledgerChecks = Effect.fnUntraced(function*(
  url: string,
  { blocks, deployed }: LedgerCheckOptions
): Effect.fn.Return<ReadonlyArray<Check>, never, HttpClient.HttpClient | Scope.Scope> {
  const client = yield* RemoteLedger.clientOf(url)
  const ledger = yield* RemoteLedger.make(url)

  const answered = yield* Effect.result(Effect.mapError(ledger.genesis, refused("genesis")))
  const firstBlock = Effect.fromResult(answered)
  const start = Result.isSuccess(answered) ? answered.success.number : BlockNumber.make(0)
  const farAway = start + farAhead

  /** The headers received from the shared stream, from the first block on. */
  const chain: Array<Header> = []
  const at = (number: number): Header | undefined => chain[number - start]
  let hasReplaced = false
  const changes = yield* SubscriptionRef.make(0)

  /** Waits until a condition on `chain` holds. Returns false on timeout. */
  const waitUntil = (condition: () => boolean, within: Duration.Duration) =>
    SubscriptionRef.changes(changes).pipe(
      Stream.filter(condition),
      Stream.runHead,
      Effect.timeoutOption(within),
      Effect.map(Option.isSome)
    )

  /** Whether a new stream has a block. */
  const isInNewStream = (number: number, hash: BlockHash) =>
    ledger.blocks(BlockNumber.make(number)).pipe(
      Stream.timeout(lineTimeout),
      Stream.runHead,
      Effect.map(Option.exists((header) => header.hash === hash)),
      Effect.orElseSucceed(() => false)
    )

  const replacementNotSent = (number: number, hash: BlockHash) =>
    finding(
      "replaced",
      `block ${number} was replaced by the block ${hash}, but a stream that was open did not send the new header`
    )

  /** Fails unless the shared stream delivers a block within the timeout. */
  const expectInStream = Effect.fnUntraced(function*(number: number, hash: BlockHash, otherwise: () => Finding) {
    if (yield* waitUntil(() => at(number)?.hash === hash, lineTimeout)) return
    return yield* (yield* isInNewStream(number, hash)) ? replacementNotSent(number, hash) : otherwise()
  })

  /** Validates a header of the shared stream, and adds it to `chain`. */
  const onHeader = Effect.fnUntraced(function*(header: Header) {
    const { hash, number, parentHash } = header
    const next = start + chain.length
    if (number > next || number < start) {
      return yield* finding(
        "order",
        next === start
          ? `the stream from block ${start} begins with block ${number}`
          : `block ${number} follows block ${next - 1}`
      )
    }
    const change = hashingChange(yield* firstBlock, header)
    if (change !== undefined) return yield* finding("hashing", change)
    if (at(number)?.hash === hash) return yield* finding("order", `block ${number} was sent twice`)
    const parent = at(number - 1)
    if (parent !== undefined && parent.hash !== parentHash) {
      return yield* (yield* isInNewStream(number - 1, parentHash))
        ? replacementNotSent(number - 1, parentHash)
        : finding(
          "order",
          `the parentHash of block ${number} is ${parentHash}, but the hash of block ${number - 1} is ${parent.hash}`
        )
    }
    hasReplaced ||= number < next
    chain.splice(number - start, Infinity, header)
    yield* SubscriptionRef.update(changes, (count) => count + 1)
  })

  const following = yield* ledger.blocks(start).pipe(
    Stream.mapError(refused("blocks")),
    Stream.runForEach(onHeader),
    Effect.andThen(Effect.never),
    Effect.forkScoped
  )

  /** Fails as soon as the shared stream has a fault. */
  const whileFollowing = Effect.raceFirst(Fiber.join(following))

  const genesis = Effect.gen(function*() {
    const header = yield* firstBlock
    for (const field of ["parentHash", "proverGasUsed", "proverFees"] as const) {
      if (BigInt(header[field]) !== 0n) return yield* finding("genesis", `its ${field} is ${header[field]}`)
    }
    if (deployed !== undefined && header.hash !== deployed.genesis.hash) {
      return yield* finding(
        "genesis",
        `its hash is ${header.hash}, but the hash of the first block in the configuration is ${deployed.genesis.hash}`
      )
    }
  })

  const stream = Effect.gen(function*() {
    yield* waitUntil(() => chain.length > blocks, newBlockTimeout)
    if (chain.length < 2)
      return yield* finding(
        "blocks",
        `it sent ${chain.length === 0 ? "no block" : "only the first block"} within ${Duration.format(newBlockTimeout)}`
      )
    const first = yield* firstBlock
    if (chain[0]!.hash !== first.hash)
      return yield* finding(
        "blocks",
        `the hash of block ${start} is ${chain[0]!.hash}, but in the answer to /genesis it is ${first.hash}`
      )
  }).pipe(whileFollowing)

  /** Forks a check that an idle stream sends keep-alive lines, and returns an effect that awaits its result. */
  const forkKeepAliveCheck = (stream: "blocks" | "checkpoints", question: string) =>
    RemoteLedger.request(client, `${stream}?${question}=${farAway}`).pipe(
      Stream.filter((bytes) => bytes.includes(10)),
      RemoteLedger.notSilent(lineTimeout),
      // The first line may be one that the server sends only at the start.
      Stream.take(2),
      Stream.runCount,
      Effect.mapError(refused("lines")),
      Effect.flatMap((lines) => lines === 2 ? Effect.void : finding(stream, "it closed the connection")),
      Effect.forkScoped,
      Effect.map(Fiber.join)
    )

  const witnesses = Effect.gen(function*() {
    for (const { hash, number, parentHash } of chain.slice(1, blocks + 1)) {
      const { header, parent } = yield* Effect.mapError(
        retry(ledger.witness(number), whileReplaced),
        refused("witness")
      )
      yield* expectInStream(
        number,
        header.hash,
        () =>
          finding(
            "sameHeader",
            `the hash of the header in the witness of block ${number} is ${header.hash}, but the block's hash is ${hash}`
          )
      )
      if (parent.hash !== header.parentHash) {
        return yield* finding(
          "sameHeader",
          `the hash of the parent in the witness of block ${number} is ${parent.hash}, but the block's parentHash is ${parentHash}`
        )
      }
    }
  })

  const witnessFiles = Effect.gen(function*() {
    for (const { number } of chain.slice(1, blocks + 1)) {
      yield* Effect.mapError(retry(faultOfFile(ledger, number), whileReplaced), refused("file")).pipe(
        Effect.flatMap((fault) => fault === undefined ? Effect.void : finding("file", fault))
      )
    }
    const asked = yield* Effect.forEach(
      chain.slice(1, blocks + 1),
      ({ number }) => Effect.option(ledger.witness(number))
    )
    if (!asked.some(Option.exists(({ file }) => file !== undefined)))
      return yield* new Unchecked({ reason: "no witness names a file" })
  })

  const errors = Effect.gen(function*() {
    const response = yield* client.get(`witness?block=${farAway}`)
    if (![400, 404, 503].includes(response.status))
      return yield* finding("error", `the status for the witness of a block that does not exist is ${response.status}`)
    yield* Effect.flatMap(
      Effect.provideService(response.json, HttpIncomingMessage.MaxBodySize, ByteSize.mebibytes(1)),
      decodeRefusal
    )
  }).pipe(
    Effect.timeout(lineTimeout),
    Effect.catchTag(
      ["HttpClientError", "SchemaError", "TimeoutError"],
      ({ message }) =>
        finding("error", `the answer for the witness of a block that does not exist has no reason: ${message}`)
    )
  )

  const certified: Array<CertifiedCheckpoint> = []

  const onCheckpoint = Effect.fnUntraced(function*(given: CertifiedCheckpoint) {
    const { checkpoint } = given
    const { blockHash, number } = checkpoint
    yield* expectInStream(
      number,
      blockHash,
      () =>
        finding(
          "checkpointBlock",
          `the blockHash in the checkpoint of block ${number} is ${blockHash}, but ${
            at(number) === undefined ? "there is no such block" : `the block's hash is ${at(number)?.hash}`
          }`
        )
    )
    const [first, ...others] = chain.slice(0, number - start + 1)
    const before = certified.at(-1)?.checkpoint ?? genesisCheckpoint(first!.ref, first!.stateRoot)
    const expected = nextCheckpoint(before.id, at(number)!, addBlocks(noTotals, others))
    for (
      const [field, rule] of [
        ["stateRoot", "checkpointBlock"],
        ["totalProverFees", "totals"],
        ["totalProverGas", "totals"],
        ["parent", "checkpointParent"]
      ] as const
    ) {
      if (checkpoint[field] !== expected[field]) {
        return yield* finding(
          rule,
          `the ${field} in the checkpoint of block ${number} is ${checkpoint[field]} instead of ${expected[field]}`
        )
      }
    }
    certified.push(given)
  })

  const checkpoints = ledger.checkpoints(start).pipe(
    Stream.mapError(refused("checkpoints")),
    Stream.timeout(newBlockTimeout),
    Stream.takeUntil(({ checkpoint }) => checkpoint.number >= start + blocks),
    Stream.runForEach(onCheckpoint),
    Effect.flatMap(() =>
      certified.length > 0
        ? Effect.void
        : finding("checkpoints", `it sent no checkpoint within ${Duration.format(newBlockTimeout)}`)
    )
  )

  const certificates = deployed === undefined
    ? new Unchecked({ reason: "the validators are not known without --config" })
    : deployed.domain.epoch > 0n
    ? new Unchecked({ reason: "the first validators were replaced, and older checkpoints may keep their certificates" })
    : Effect.suspend(() =>
      Effect.forEach(
        certified,
        ({ certificate, checkpoint }) =>
          Effect.mapError(
            Effect.fromResult(verifyCertificate(deployed.validators, deployed.domain, checkpoint, certificate)),
            ({ message }) =>
              finding("certificate", `the certificate of the checkpoint of block ${checkpoint.number}: ${message}`)
          ),
        { discard: true }
      )
    )

  const replacements = Effect.suspend(() =>
    ledger.blocks(BlockNumber.make(start + 1)).pipe(
      Stream.mapError(refused("blocks")),
      Stream.timeout(lineTimeout),
      Stream.take(Math.min(blocks, chain.length - 1)),
      Stream.runForEach(({ hash, number }) => expectInStream(number, hash, () => replacementNotSent(number, hash)))
    )
  ).pipe(
    whileFollowing,
    Effect.flatMap(() =>
      hasReplaced ? Effect.void : new Unchecked({ reason: "the ledger has replaced none meanwhile" })
    )
  )

  return [
    { subject: "the first block", look: genesis },
    { subject: "the blocks", needs: "the first block", look: stream },
    { subject: "empty lines between blocks", needs: "the blocks", look: yield* forkKeepAliveCheck("blocks", "from") },
    { subject: "the witnesses", needs: "the blocks", look: witnesses },
    { subject: "the witness files", needs: "the witnesses", look: witnessFiles },
    { subject: "errors", needs: "the first block", look: errors },
    { subject: "the checkpoints", needs: "the blocks", look: checkpoints },
    {
      subject: "empty lines between checkpoints",
      needs: "the checkpoints",
      look: yield* forkKeepAliveCheck("checkpoints", "after")
    },
    { subject: "the certificates", needs: "the checkpoints", look: certificates },
    { subject: "replaced blocks", needs: "the blocks", look: replacements }
  ]
})
