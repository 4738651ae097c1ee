/**
 * Follows a running devnet: keeps its picture up to date, and tells its news.
 */
import { Effect, type Scope, Semaphore, Stream, SubscriptionRef } from "effect"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { RunningDevnet } from "../Devnet.ts"
import { openFeed } from "./Feed.ts"
import { narrate, type Sentence } from "./Narration.ts"
import { type News, paint, type Picture } from "./Picture.ts"

export interface Show {
  readonly picture: SubscriptionRef.SubscriptionRef<Picture>
  /** Adds news that the feed cannot know. When it returns, the news is told. */
  readonly hear: (news: News) => Effect.Effect<void>
  /** Tells a sentence at once. */
  readonly tell: (sentence: Sentence) => Effect.Effect<void>
}

export const warnOfFailure = Effect.catch(({ message }: { readonly message: string }) => Effect.logWarning(message))

export const openShow = Effect.fnUntraced(function*(
  devnet: RunningDevnet,
  tell: Show["tell"]
): Effect.fn.Return<Show, L1Unavailable, Scope.Scope> {
  const { news, past } = yield* openFeed(devnet)
  const picture = yield* SubscriptionRef.make(past)
  const oneAtATime = yield* Semaphore.make(1)
  const hear = Effect.fnUntraced(function*(item: News) {
    const before = yield* SubscriptionRef.get(picture)
    const after = paint(before, item)
    yield* SubscriptionRef.set(picture, after)
    yield* Effect.forEach(narrate(before, item, after), tell, { discard: true })
  }, (hearing) => oneAtATime.withPermit(hearing))
  yield* Effect.forkScoped(warnOfFailure(Stream.runForEach(news, hear)))
  return { picture, hear, tell }
})
