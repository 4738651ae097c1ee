/**
 * Shows a running devnet: as lines in a log, or as a view in a terminal, where a visitor's keys act on it.
 */
import { Clock, Context, Effect, Schedule, type Scope, Stream, Terminal } from "effect"
import logUpdate from "log-update"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { RunningDevnet } from "../Devnet.ts"
import type { DevnetConfig } from "../DevnetConfig.ts"
import { DevnetLedger } from "../ledger/DevnetLedger.ts"
import { openFeed } from "./Feed.ts"
import { renderFrame, type Told } from "./LiveView.ts"
import { narrate } from "./Narration.ts"
import { type News, paint } from "./Picture.ts"
import { readKeys } from "./Keys.ts"

/**
 * On the devnet's clock, a turn would end before a visitor has started its holder, and no redundant proof would be
 * ready in time. At anvil's tip, none would pay for its gas either. Only the first prover bids less, because all
 * provers share one machine.
 */
export const forVisitor = (config: DevnetConfig): DevnetConfig => ({
  ...config,
  parameters: new ProtocolParameters({ ...config.parameters, turnLength: 60, leaveDelay: 60, redundancyWindow: 60 }),
  operators: config.operators.map((policy, index) => index === 0 ? { ...policy, highestTip: 1_000_000n } : policy)
})

const warnOfFailure = Effect.catch(({ message }: { readonly message: string }) => Effect.logWarning(message))

export const showLines = (devnet: RunningDevnet): Effect.Effect<void> =>
  warnOfFailure(Effect.flatMap(openFeed(devnet), ({ news, past }) =>
    news.pipe(
      Stream.mapAccum(() => past, (before, item) => {
        const after = paint(before, item)
        return [after, narrate(before, item, after)]
      }),
      Stream.runForEach(({ text }) => Effect.logInfo(text))
    )))

/** The sentences that a terminal may still show. */
const storyLength = 100

/**
 * Redraws the terminal four times a second, and returns when the visitor quits.
 *
 * @param story the caller may add sentences of its own
 */
export const showLive = Effect.fnUntraced(function*(
  devnet: RunningDevnet,
  story: Array<Told>,
  hasKeys: boolean
): Effect.fn.Return<void, Error, Terminal.Terminal | Scope.Scope> {
  const terminal = yield* Terminal.Terminal
  const since = yield* Clock.currentTimeMillis
  const { news, past } = yield* openFeed(devnet)
  let picture = past

  const hear = Effect.fnUntraced(function*(item: News) {
    const at = yield* Clock.currentTimeMillis
    const before = picture
    picture = paint(before, item)
    for (const told of narrate(before, item, picture)) if (told.weight !== "routine") story.push({ ...told, at })
    story.splice(0, story.length - storyLength)
  })
  const draw = Effect.gen(function*() {
    const size = { columns: (yield* terminal.columns) || 80, rows: (yield* terminal.rows) || 24 }
    const { config: { parameters }, pages } = devnet
    logUpdate(renderFrame(picture, { ...size, hasKeys, now: yield* Clock.currentTimeMillis, pages, parameters, since, story }))
  })
  const press = Effect.fnUntraced(function*(key: string) {
    if (key === "t") yield* hear({ _tag: "Sent", transfer: yield* Context.get(devnet.rollup, DevnetLedger).sendSample })
    const index = Number(key) - 1
    const isStopped = picture.operators[index]?.isStopped
    for (const host of devnet.operators[index]?.hosts ?? []) yield* isStopped ? host.start : host.stop
  })

  yield* Effect.addFinalizer(() => Effect.sync(() => logUpdate.done()))
  yield* Effect.forkScoped(warnOfFailure(Stream.runForEach(news, hear)))
  yield* Effect.forkScoped(Effect.repeat(draw, Schedule.spaced("250 millis")))
  if (hasKeys && (yield* readKeys((key) => warnOfFailure(press(key)))) === "quit") return
  return yield* Effect.never
}, Effect.scoped)
