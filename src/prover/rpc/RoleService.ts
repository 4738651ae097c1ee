/**
 * Turns an RPC group into a role's service type, its server and its client. The local layer is the role itself.
 *
 * A call ends in one of three ways:
 * - It is answered.
 * - Its caller is interrupted, which also stops the work.
 * - It is lost, because the server stopped or the deadline passed. Then the client logs it and retries.
 *
 * So every method of a role must be idempotent, and no error type contains a passed deadline. A caller that will not
 * wait for ever must use `Effect.timeout` (ND-1, ND-3).
 */
import { Cause, type Context, Duration, Effect, Layer, Schema, type Scope, Semaphore, Stream } from "effect"
import { type Headers } from "effect/http"
import { type Rpc, RpcClient, RpcClientError, type RpcGroup, type RpcSchema, RpcServer } from "effect/rpc"
import { deadlineOf, headersFor, stopAtDeadline } from "./Deadline.ts"
import { maxCalls, maxWaits } from "./MessageLimits.ts"
import { type ServiceName, RoleTransport } from "./RoleTransport.ts"
import { retry, type RetryOptions, retryStream } from "../../platform/telemetry/Retry.ts"
import { oneLine } from "../../platform/errors/Failure.ts"

/** The service that an RPC group describes. It has one method per RPC, which returns a stream if the RPC does. */
export type RoleShape<Group> = {
  readonly [R in RpcGroup.Rpcs<Group> as R["_tag"]]: (
    payload: Rpc.Payload<R>
  ) => Rpc.SuccessSchema<R> extends RpcSchema.Stream<infer A, infer _E> ? Stream.Stream<A["Type"], Rpc.ErrorExit<R>>
    : Effect.Effect<Rpc.Success<R>, Rpc.Error<R>>
}

type Method = (
  payload: unknown,
  options?: { readonly headers: Headers.Input }
) => Effect.Effect<unknown, unknown> | Stream.Stream<unknown, unknown>

/** The methods as the server runs them. Each stops at its deadline. */
export const handlersOf = <Rpcs extends Rpc.Any, Self>(
  group: RpcGroup.RpcGroup<Rpcs>,
  tag: Context.Key<Self, RoleShape<RpcGroup.RpcGroup<Rpcs>>>
) =>
  group.toLayer(Effect.map(tag, (service) => {
    const handlers: Record<
      string,
      (payload: unknown, call: { readonly headers: Headers.Headers }) => ReturnType<Method>
    > = {}
    for (const [name, rpc] of group.requests) {
      const method = (service as Record<string, Method>)[name]!
      handlers[name] = (payload, { headers }) => {
        const result = method(payload)
        return Effect.isEffect(result) ? stopAtDeadline(result, rpc, headers) : result
      }
    }
    return handlers as never
  }))

/**
 * Serves a role on the transport until the scope closes.
 *
 * @param tag the service, already built by the role's own layer
 */
export const serveRole = <Rpcs extends Rpc.Any, Self>(
  role: ServiceName,
  group: RpcGroup.RpcGroup<Rpcs>,
  tag: Context.Key<Self, RoleShape<RpcGroup.RpcGroup<Rpcs>>>
): Layer.Layer<never, never, Self | RoleTransport> => {
  const handlers = handlersOf(group, tag)
  const protocol = Layer.effect(
    RpcServer.Protocol,
    Effect.flatMap(RoleTransport, (transport) => transport.serve(role))
  )
  return RpcServer.layer(group, { disableFatalDefects: true }).pipe(
    Layer.provide([handlers, protocol])
  ) as Layer.Layer<never, never, Self | RoleTransport>
}

/** The server stopped during a stream. Start a new one. */
class ServiceLost extends Schema.TaggedError<ServiceLost>()("ServiceLost", { reason: Schema.String }) {
  override get message() {
    return this.reason
  }
}

/**
 * The options for retrying a call whose server was lost. A role that keeps failing has an alarm of its own, which comes
 * first.
 */
const reconnect = (service: ServiceName): RetryOptions<unknown> => ({
  what: `reach the ${service}`,
  pause: { first: "20 millis", longest: "2 seconds" },
  while: (error) => error instanceof ServiceLost,
  reportAfter: "5 minutes"
})

/**
 * Whether a call has failed because its server is gone. A killed server breaks the connection, and one that stops
 * cleanly interrupts its calls first. If the caller itself had been interrupted, this code would not run.
 */
export const isLost = (cause: Cause.Cause<unknown>): boolean =>
  Cause.hasInterruptsOnly(cause) || Cause.squash(cause) instanceof RpcClientError.RpcClientError

/** Turns the cause of a lost connection or a stopped server into `ServiceLost`. Returns other causes unchanged. */
const lostOr = (cause: Cause.Cause<unknown>) =>
  isLost(cause)
    ? Cause.fail(new ServiceLost({ reason: Cause.hasInterruptsOnly(cause) ? "it has stopped" : oneLine(cause) }))
    : cause

/** Treats a call as lost when its deadline has passed. */
const inTime = (call: Effect.Effect<unknown, unknown>, name: string, deadline: Duration.Duration) =>
  Duration.isFinite(deadline)
    ? Effect.timeoutOrElse(call, {
      duration: deadline,
      orElse: () => {
        const reason = `${name} was not answered within ${Duration.format(deadline)}`
        return Effect.andThen(Effect.logWarning(`${reason}; retrying`), Effect.fail(new ServiceLost({ reason })))
      }
    })
    : call

/** Retries a call with backoff for as long as it is lost. Other failures are passed on. */
const untilAnswered = (service: ServiceName, call: Effect.Effect<unknown, unknown>) =>
  retry(Effect.catchCause(call, (cause) => Effect.failCause(lostOr(cause))), reconnect(service))

/** Makes a stream fail with `ServiceLost` when its server stops or the connection breaks. */
const untilLost = (stream: Stream.Stream<unknown, unknown>) =>
  stream.pipe(Stream.catchCause((cause) => Stream.failCause(lostOr(cause))))

/** The client's view of a service while one server lives. Streams also end when the server stops. */
type ClientShape<Group> = {
  readonly [R in RpcGroup.Rpcs<Group> as R["_tag"]]: (
    payload: Rpc.Payload<R>
  ) => Rpc.SuccessSchema<R> extends RpcSchema.Stream<infer A, infer _E> ?
    Stream.Stream<A["Type"], Rpc.ErrorExit<R> | ServiceLost>
    : Effect.Effect<Rpc.Success<R>, Rpc.Error<R>>
}

/**
 * Makes a client that retries lost calls. Its streams fail when the server is lost. The number of concurrent calls is
 * limited, and further calls wait.
 */
const connectService = <Rpcs extends Rpc.Any>(
  service: ServiceName,
  group: RpcGroup.RpcGroup<Rpcs>
): Effect.Effect<ClientShape<RpcGroup.RpcGroup<Rpcs>>, never, RoleTransport | Scope.Scope> =>
  Effect.gen(function*() {
    const transport = yield* RoleTransport
    const protocol = yield* transport.connect(service)
    const client =
      yield* (RpcClient.make(group) as Effect.Effect<Record<string, Method>, never, RpcClient.Protocol | Scope.Scope>)
        .pipe(Effect.provideService(RpcClient.Protocol, protocol))
    // Calls that wait for an event have a separate limit, so that they do not block the others.
    const calls = yield* Semaphore.make(maxCalls)
    const waits = yield* Semaphore.make(maxWaits)
    const methods: Record<string, Method> = {}
    for (const [name, rpc] of group.requests) {
      const deadline = deadlineOf(rpc)
      const options = { headers: headersFor(deadline) }
      const places = Duration.isFinite(deadline) ? calls : waits
      methods[name] = (payload) => {
        const result = client[name]!(payload, options)
        return Effect.isEffect(result)
          ? untilAnswered(service, places.withPermit(inTime(result, `${name} of the ${service}`, deadline)))
          : untilLost(result)
      }
    }
    return methods as never
  })

/** Connects to a role. A stream that loses its server starts again, beginning with the current state. */
export const connectRole = <Rpcs extends Rpc.Any, Self>(
  role: ServiceName,
  group: RpcGroup.RpcGroup<Rpcs>,
  tag: Context.Key<Self, RoleShape<RpcGroup.RpcGroup<Rpcs>>>
): Layer.Layer<Self, never, RoleTransport> =>
  Layer.effect(
    tag,
    Effect.map(connectService(role, group), (client) => {
      const methods: Record<string, Method> = {}
      for (const [name, method] of Object.entries(client as Record<string, Method>)) {
        methods[name] = (payload) => {
          const result = method(payload)
          return Effect.isEffect(result) ? result : retryStream(result, reconnect(role))
        }
      }
      return methods as never
    })
  )
