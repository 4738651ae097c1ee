/**
 * Limits for one connection: the length of a message, and the number of concurrent calls.
 */
import { Array as Arr, Effect, Exit, Schema } from "effect"
import { RpcMessage, RpcSerialization } from "effect/rpc"
import { Socket } from "effect/socket"

/** The longest message, in bytes. The longest ones are witnesses of full blocks, and lists of proofs. */
export const maxMessage = 16 * 1024 * 1024

/** The maximum number of concurrent calls with a deadline on a client's connection. */
export const maxCalls = 64

/** The maximum number of concurrent calls without a deadline, such as those that wait for a proof. */
export const maxWaits = 1_024

/**
 * The maximum number of concurrent calls and streams that a server runs for a connection. lignum's clients stay far
 * below it, even with calls that they gave up and that have not ended yet.
 */
const maxServed = 4 * (maxCalls + maxWaits)

const newline = 10

const inMiB = (bytes: number) => `${(bytes / 1024 / 1024).toFixed(1)} MiB`

/** The other end sent something that no lignum process sends. The connection is closed. */
class LimitExceeded extends Error {}

/**
 * Splits the data of a socket into whole lines, and closes the socket as soon as a line exceeds the longest message. So
 * at most one such line is in memory, and no data is scanned twice.
 *
 * @param from the sender's name for the log
 */
export const limitMessages = (socket: Socket.Socket, from: string): Socket.Socket =>
  Socket.make({
    writer: socket.writer,
    reader: Effect.map(socket.reader, (reader) => {
      let begun: Array<Uint8Array> = []
      let length = 0
      const tooLong = Effect.andThen(
        Effect.logWarning(`${from} sent a message of more than ${inMiB(maxMessage)}; closing its connection`),
        Effect.fail(
          new Socket.SocketError({
            reason: new Socket.SocketReadError({ cause: new LimitExceeded("the message is too long") })
          })
        )
      )
      const pull: typeof reader.pull = Effect.flatMap(reader.pull, (frames) => {
        const whole: Array<Uint8Array> = []
        for (const frame of frames) {
          const bytes = typeof frame === "string" ? Buffer.from(frame) : frame
          const end = bytes.lastIndexOf(newline) + 1
          if (length + (end === 0 ? bytes.length : bytes.indexOf(newline)) > maxMessage) return tooLong
          if (end > 0) {
            whole.push(Buffer.concat([...begun, bytes.subarray(0, end)]))
            begun = []
            length = 0
          }
          begun.push(bytes.subarray(end))
          length += bytes.length - end
        }
        return Arr.isArrayNonEmpty(whole) ? Effect.succeed(whole) : pull
      })
      return { ...reader, pull }
    })
  })

const encodeDefect = Schema.encodeSync(Schema.toCodecJson(Schema.Exit(Schema.Never, Schema.Never, Schema.Defect())))

type Message = RpcMessage.FromClientEncoded | RpcMessage.FromServerEncoded

/**
 * Serialises messages as one line of JSON each. A message that is too long fails only its own call. A client with too
 * many concurrent calls is disconnected.
 *
 * @param log logs such a disconnection
 */
export const limitedJson = (log: (text: string) => void, most = { message: maxMessage, served: maxServed }) =>
  RpcSerialization.RpcSerialization.of({
    ...RpcSerialization.ndjson,
    makeUnsafe: () => {
      // `limitMessages` has already checked the length.
      const parser = RpcSerialization.makeNdjson({ maxBufferSize: "unbounded" }).makeUnsafe()
      const served = new Set<string | number | symbol>()
      return {
        decode: (data) => {
          const messages = parser.decode(data) as ReadonlyArray<Message>
          for (const message of messages) {
            // A request that expects no answer never appears to end. lignum's clients send none.
            if (message._tag === "Request")
              served.add(message.isNotification === true || message.discard === true ? Symbol() : message.id)
          }
          if (served.size > most.served) {
            log(`a client has more than ${most.served} concurrent calls; closing its connection`)
            // The protocol closes the connection only for this error.
            throw new RpcSerialization.MaxBufferSizeExceeded({ maxBufferSize: most.served })
          }
          return messages
        },
        encode: (unknown) => {
          const message = unknown as Message
          if (message._tag === "Exit") served.delete(message.requestId)
          const text = parser.encode(message)
          if (text === undefined || text.length <= most.message) return text
          const error = new LimitExceeded(
            `a message of ${inMiB(text.length)} exceeds the limit of ${inMiB(most.message)}`
          )
          if (message._tag !== "Exit" && message._tag !== "Chunk") throw error
          return parser.encode({ _tag: "Exit", requestId: message.requestId, exit: encodeDefect(Exit.die(error)) })
        }
      }
    }
  })
