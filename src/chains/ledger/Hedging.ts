/**
 * Asks several servers the same question, so that none of them can delay the answer for long.
 */
import { Duration, Effect, Latch } from "effect"

/** The time after which the next server is asked as well, or an effect that ends when a server is late. */
export type Patience<Server> = Duration.Duration | ((server: Server) => Effect.Effect<void>)

/** The pause before a server that has failed is asked again. It doubles each time. */
const firstRepeatMillis = 500

/**
 * Asks one server after the other, until the question succeeds. Fails with the first error of each server, once all
 * have failed.
 *
 * A fixed patience shrinks with each late server, because one operator may list many addresses. Once all servers have
 * been asked, those that have failed are asked again while any other is silent: they may have been just a moment
 * behind. With a patience of its own, as for a download, that begins only when the last server is late.
 *
 * @param onPassed gets each server that has failed before the one that has answered, or was late
 */
export const askHedged = <Server, A, E, R>(
  order: ReadonlyArray<Server>,
  ask: (server: Server) => Effect.Effect<A, E, R>,
  patience: Patience<Server>,
  onPassed: (server: Server) => void = () => {}
): Effect.Effect<A, ReadonlyArray<E>, R> =>
  Effect.suspend(() => {
    const turns = Array.from({ length: order.length + 1 }, (_, place) => Latch.makeUnsafe(place === 0))
    const mayRepeat = turns.at(Duration.isDuration(patience) ? -2 : -1)!
    const allHaveFailed = Latch.makeUnsafe()
    const failures: Array<E> = []
    const open = new Set<Server>()
    let failed = 0

    const repeat = (server: Server, pause: number): Effect.Effect<A, never, R> =>
      Effect.catch(Effect.andThen(Effect.sleep(pause), () => ask(server)), () => repeat(server, 2 * pause))

    const attempt = Effect.fnUntraced(function*(server: Server, place: number): Effect.fn.Return<A, E, R> {
      const passOn = turns[place + 1]!.open
      yield* turns[place]!.await
      open.add(server)
      const untilLate = Duration.isDuration(patience)
        ? Effect.sleep(Duration.divideUnsafe(patience, open.size))
        : patience(server)
      yield* Effect.forkChild(Effect.andThen(untilLate, passOn))
      const onFailed = Effect.suspend(() => {
        open.delete(server)
        return ++failed === order.length ? allHaveFailed.open : passOn
      })
      let isRepeated = false
      const answer = yield* ask(server).pipe(
        Effect.tapCause(() => onFailed),
        Effect.catch((failure) => {
          failures.push(failure)
          isRepeated = true
          return Effect.raceFirst(
            Effect.andThen(allHaveFailed.await, Effect.fail(failure)),
            Effect.andThen(mayRepeat.await, repeat(server, firstRepeatMillis))
          )
        })
      )
      for (const passed of new Set([...order.slice(0, place), ...isRepeated ? open : []])) onPassed(passed)
      return answer
    })
    return Effect.mapError(Effect.raceAll(order.map(attempt)), () => failures)
  })
