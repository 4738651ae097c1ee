/**
 * The connection to a node behind a transport. It outlasts a restart or a failover, but does not wait for ever.
 *
 * A call may rightly take long, so no call has a time limit. Instead, each attempt begins with `hello`, which a running
 * node answers at once. The node is lost if that is not answered within the caller's `patience`.
 */
import { Cause, Duration, Effect, Schema, type Scope, Stream } from "effect"
import { RpcClient, RpcClientError } from "effect/rpc"
import { Socket } from "effect/socket"
import { NotConnected } from "../../platform/net/SecureSocket.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { retry, type RetryOptions, retryStream } from "../../platform/telemetry/Retry.ts"
import { isLost } from "../rpc/RoleService.ts"
import { RoleTransport } from "../rpc/RoleTransport.ts"
import { type NodeConnection, NodeLost } from "./PublicRoles.ts"
import { HistoryRpcs, type PublicCalls, PublicRpcs } from "./PublicRpcs.ts"

/** How long a tool waits for its node by default. A cluster needs less to replace a host, also a frozen one. */
export const defaultNodeTimeout: Duration.Duration = Duration.minutes(1)

/** The process at the node's address does not know the secret. No call was sent to it. */
export class SecretRefused extends Schema.TaggedError<SecretRefused>()("SecretRefused", { address: Schema.String }) {
  override get message(): string {
    return `cannot connect to ${this.address}, because it has another secret: ` +
      "check the address, and name a copy of the node's `rpc.secretFile` as `secretFile`"
  }
}

/** An attempt has not reached the node, and a later one may. */
export class NotAnswered extends Schema.TaggedError<NotAnswered>()("NotAnswered", { message: Schema.String }) {}

const again: RetryOptions<unknown> = {
  what: "reach the node",
  pause: { first: "20 millis", longest: "1 second" },
  while: (error) => error instanceof NotAnswered
}

/**
 * Repeats a request while it fails with `NotAnswered`. After `patience`, it fails with `NodeLost` and the last reason.
 */
export const retryUntilTimeout = <A, E>(
  question: Effect.Effect<A, E>,
  patience: Duration.Duration
): Effect.Effect<A, Exclude<E, NotAnswered> | NodeLost> =>
  Effect.suspend(() => {
    let reason = `it was silent for ${Duration.format(patience)}`
    const note = (error: unknown): Effect.Effect<void> =>
      Effect.sync(() => {
        if (error instanceof NotAnswered) reason = error.message
      })
    const answer = retry(Effect.tapError(question, note), again) as Effect.Effect<A, Exclude<E, NotAnswered>>
    return Effect.timeoutOrElse(answer, { duration: patience, orElse: () => Effect.fail(new NodeLost({ reason })) })
  })

/** Whether a cause is a lost connection. A write to one that has just closed is a defect to the RPC client. */
const isBroken = (cause: Cause.Cause<unknown>): boolean =>
  isLost(cause) || Cause.squash(cause) instanceof Socket.SocketError

const notAnswered = (cause: Cause.Cause<unknown>): NotAnswered => {
  return new NotAnswered({
    message: Cause.hasInterruptsOnly(cause) ? "it has stopped" : innermostReason(Cause.squash(cause))
  })
}

/** Returns `SecretRefused` if the connection failed because the node has another secret, and otherwise undefined. */
const refusalIn = (cause: Cause.Cause<unknown>): SecretRefused | undefined => {
  const error = Cause.squash(cause)
  const why = error instanceof RpcClientError.RpcClientError ? error.reason.cause : undefined
  if (!(why instanceof NotConnected && why.hasOtherSecret)) return undefined
  return new SecretRefused({ address: `${why.address.host}:${why.address.port}` })
}

/** Makes a call once. `errorOf` explains a broken connection. */
const attempt = <A, E, Broken>(
  call: Effect.Effect<A, E>,
  errorOf: (cause: Cause.Cause<unknown>) => Broken
): Effect.Effect<A, E | Broken> => {
  return Effect.catchCause(
    call,
    (cause) => Effect.failCause<E | Broken>(isBroken(cause) ? Cause.fail(errorOf(cause)) : cause)
  )
}

/** Connects to a node until the scope closes, and waits until it answers. */
export const openNodeConnection = Effect.fnUntraced(function*(
  patience: Duration.Duration
): Effect.fn.Return<NodeConnection, SecretRefused | NodeLost, RoleTransport | Scope.Scope> {
  const { connect } = yield* RoleTransport
  const protocol = yield* connect("public-v1")
  const client = yield* Effect.provideService(RpcClient.make(PublicRpcs), RpcClient.Protocol, protocol)
  // `call` and `follow` handle the client's own errors.
  const calls = client as unknown as PublicCalls
  yield* retryUntilTimeout(attempt(calls.hello(), (cause) => refusalIn(cause) ?? notAnswered(cause)), patience)

  // Later, another secret may mean that another process has the address of a host that is gone.
  const reach = retryUntilTimeout(attempt(calls.hello(), notAnswered), patience)
  // Only a tool that reads history opens the second connection.
  const history = Effect.fnUntraced(function*(question: Parameters<PublicCalls["history"]>[0]) {
    const line = yield* connect("public-v2")
    const second = yield* Effect.provideService(RpcClient.make(HistoryRpcs), RpcClient.Protocol, line)
    yield* retryUntilTimeout(attempt(second.hello(), notAnswered), patience)
    return yield* second.history(question)
  }, Effect.scoped)
  return {
    calls: { ...calls, history: history as PublicCalls["history"] },
    call: <A, E>(call: Effect.Effect<A, E>) => {
      return retry(Effect.andThen(reach, attempt(call, notAnswered)), again) as Effect.Effect<A, E | NodeLost>
    },
    follow: <A>(changes: Stream.Stream<A>) => {
      const untilBroken = Stream.catchCauseIf(changes, isBroken, (cause) => Stream.fail(notAnswered(cause)))
      const lasting = retryStream(Stream.unwrap(Effect.as(reach, untilBroken)), again) as Stream.Stream<A, NodeLost>
      // All calls share one connection, which the RPC client stops reading while a stream's reader is behind.
      return Stream.buffer(lasting, { capacity: 1, strategy: "sliding" })
    }
  }
})
