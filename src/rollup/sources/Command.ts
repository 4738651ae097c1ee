/**
 * Any other chain as the source, behind a program in any language. The program stays running, and
 * answers each line of JSON with one line (`docs/rollup/sources.md`).
 */
import {
  Duration,
  Effect,
  FileSystem,
  Option,
  Queue,
  RcRef,
  Schema,
  type Scope,
  Semaphore,
  Stream,
  Struct
} from "effect"
import { join } from "node:path"
import { keccak256 } from "viem/utils"
import { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { Height, SourceBlock, type SourceRules } from "../../domain/source/SourceChain.ts"
import { Usage } from "../../domain/source/Surcharge.ts"
import { decodeDocument, documentOf } from "../../platform/config/ConfigurationFile.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { removeAbandoned, scratchFolder, temporaryDisk } from "../../platform/files/ScratchFolder.ts"
import { startProgram } from "../../platform/process/ResidentProgram.ts"
import { Repeats } from "./Repeats.ts"
import { down, pruned, type Source, SourceFault, TracerReport } from "./Source.ts"
import { TimeLimits } from "./TimeLimits.ts"

type Request = { readonly request: string } & Schema.JsonObject
type Ask = <A, I>(answer: Schema.Codec<A, I>, request: Request) => Effect.Effect<A, SourceFault>

const requestTimeout = Duration.seconds(30)

const isRefusal = Schema.is(Schema.Struct({ error: Schema.String, pruned: Schema.optionalKey(Schema.Boolean) }))
const parseLine = Schema.decodeEffect(Schema.fromJsonString(Schema.Unknown))

/** Starts the command in a shell, logs its standard error, and returns it with a reader of its next output line. */
const start = Effect.fnUntraced(function*(command: string) {
  const lines = yield* Queue.dropping<string>(1)
  const program = yield* startProgram(["sh", "-c", command], {
    onOutput: (line) => void Queue.offerUnsafe(lines, line),
    onLine: (line) => Effect.logInfo(`the source's command says: ${excerpt(line)}`)
  })
  return { ...program, nextLine: Effect.raceFirst(Queue.take(lines), program.failure) }
})

/**
 * Returns a function that sends one request at a time to the command. The program starts with the first request, and
 * restarts after a failure, because a late answer would be read as the next one.
 */
const converse = Effect.fnUntraced(function*(
  command: string,
  limits: TimeLimits,
  within: Duration.Duration
): Effect.fn.Return<Ask, never, Scope.Scope> {
  const running = yield* RcRef.make({ acquire: start(command), idleTimeToLive: Duration.infinity })
  const oneAtATime = yield* Semaphore.make(1)
  return (answer, request) =>
    Effect.gen(function*() {
      const { nextLine, send } = yield* RcRef.get(running)
      send(JSON.stringify(request))
      // Each attempt at a witness has another file.
      const line = yield* limits.within(JSON.stringify({ ...request, output: null }), within, () => nextLine)
      const json = yield* Effect.mapError(parseLine(line), () => ({
        reason: `logs belong on standard error, and this answer is no JSON: ${line}`
      }))
      if (isRefusal(json)) return (json.pruned ? pruned : down)(`the command says: ${excerpt(json.error)}`)
      return yield* decodeDocument(answer, documentOf("its answer", json), "ignore")
    }).pipe(
      Effect.scoped,
      Effect.onError(() => RcRef.invalidate(running)),
      Effect.mapError(({ reason }) => down(`the command failed at "${request.request}": ${excerpt(reason)}`)),
      Effect.flatMap((decoded) => decoded instanceof SourceFault ? Effect.fail(decoded) : Effect.succeed(decoded)),
      oneAtATime.withPermit
    )
})

/** Wraps a request function so that it retries after transient errors. */
const repeating = (ask: Ask): Ask => {
  const repeats = new Repeats()
  return (answer, request) => repeats.of(ask(answer, request), requestTimeout)
}

const Final = Schema.Struct({
  height: Height,
  hash: Schema.optionalKey(Bytes32),
  parts: Schema.optionalKey(Schema.Boolean),
  usage: Schema.optionalKey(Schema.Boolean),
  tracers: Schema.optionalKey(Schema.Boolean),
  head: Schema.optionalKey(Height),
  gasLimit: Schema.optionalKey(Height)
})
const Found = Schema.Struct({ part: Schema.NullOr(HexBytes) })
const Counted = Schema.Struct({ usage: Usage })
const Written = Schema.Struct({ file: Schema.Boolean })

/**
 * Returns the schema of the block at a height. It ignores an `inbox` that the rollup has not asked for, which would
 * change hashes.
 */
const blockAt = (height: number, hasInbox: boolean): Schema.Codec<SourceBlock, unknown> => {
  const fields = { ...Struct.omit(SourceBlock.fields, ["inbox"]), height: Schema.Literal(height) }
  return hasInbox ? Schema.Struct({ ...fields, inbox: Bytes32 }) : Schema.Struct(fields)
}

/**
 * Makes a source that asks a program.
 *
 * @param command a line for the shell
 */
export const commandSource = Effect.fnUntraced(function*(
  command: string,
  { inbox = false }: Pick<SourceRules, "inbox"> = {}
): Effect.fn.Return<Source, never, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  const limits = new TimeLimits()
  const ask = repeating(yield* converse(command, limits, requestTimeout))
  // A second process, so that a slow witness holds up no checkpoint.
  const askForWitness = yield* converse(command, limits, Duration.hours(1))
  // A third, because anyone may ask for parts.
  const askForPart = yield* converse(command, limits, requestTimeout)
  let stated: typeof Final.Type | undefined
  const askFinal = Effect.map(ask(Final, { request: "final" }), (final) => stated = final)
  const finalHeight = Effect.map(askFinal, ({ height }) => height)
  const offers = Effect.map(Effect.suspend(() => stated === undefined ? finalHeight : Effect.void), () => stated!)
  /**
   * Fails unless the program has announced this kind of request. A program may misread an unknown request, or end on
   * it.
   */
  const expectOffer = (name: "parts" | "usage"): Effect.Effect<void, SourceFault> =>
    Effect.flatMap(offers, (final) => {
      return final[name] === true
        ? Effect.void
        : down(`the command serves no ${name}: its answer to "final" lacks "${name}": true`)
    })
  // A process that was killed may have left gigabytes behind.
  const removeLeftovers = yield* Effect.cached(Effect.uninterruptible(removeAbandoned(temporaryDisk())))
  const unreadable = ({ message }: Error): SourceFault => down(`the command's witness cannot be read: ${message}`)
  return {
    finalHeight,
    final: Effect.map(askFinal, ({ hash, height }) => hash && { height, anchor: { hash, height } }),
    // Each caller has just asked for the final height, and one answer states both.
    head: Effect.map(offers, ({ head = 0, height }) => ({ height: Math.max(head, height) })),
    gasLimit: Effect.map(offers, ({ gasLimit }) => gasLimit),
    usage: Effect.fnUntraced(function*({ hash, height }, counters) {
      yield* expectOffer("usage")
      return (yield* ask(Counted, { request: "usage", height, hash, counters })).usage
    }),
    tracers: Effect.fnUntraced(function*(counters) {
      return (yield* offers).tracers === true ? yield* ask(TracerReport, { request: "tracers", counters }) : undefined
    }),
    part: Effect.fnUntraced(function*(hash) {
      yield* expectOffer("parts")
      const { part } = yield* askForPart(Found, { request: "part", hash })
      // Anyone can choose the key, so this check also keeps the other entries of the node's database private.
      return Option.filter(Option.fromNullOr(part), (found) => keccak256(found) === hash)
    }),
    block: (height) => ask(blockAt(height, inbox), { request: "block", height }),
    witness: (blocks) =>
      Stream.unwrap(Effect.gen(function*() {
        yield* removeLeftovers
        const output = join(yield* Effect.mapError(scratchFolder(temporaryDisk()), unreadable), "witness")
        const range = { from: blocks[0]!.height, to: blocks.at(-1)!.height, hash: blocks.at(-1)!.hash }
        const { file } = yield* askForWitness(Written, { request: "witness", ...range, output })
        return file ? Stream.mapError(fs.stream(output), unreadable) : Stream.empty
      }))
  }
})
