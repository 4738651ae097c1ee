/**
 * Shows a running devnet as a view in a terminal, where a visitor's keys act on it.
 */
import { Clock, Context, Effect, Schedule, type Scope, SubscriptionRef, Terminal } from "effect"
import logUpdate from "log-update"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { RunningDevnet } from "../Devnet.ts"
import { type DevnetConfig, lowTip } from "../DevnetConfig.ts"
import { hostName } from "../Hosts.ts"
import { DevnetLedger } from "../ledger/DevnetLedger.ts"
import { settlerHost } from "./Cluster.ts"
import { renderFrame, type Told } from "./LiveView.ts"
import { readKeys } from "./Keys.ts"
import { type Show, warnOfFailure } from "./Show.ts"

/**
 * On the devnet's clock, a turn would end before a visitor has started its holder, and no redundant proof would be
 * ready in time. At anvil's tip, none would pay for its gas either. Only the first prover bids less, because all
 * provers share one machine.
 */
export const forVisitor = (config: DevnetConfig): DevnetConfig => ({
  ...config,
  parameters: new ProtocolParameters({ ...config.parameters, turnLength: 60, leaveDelay: 60, redundancyWindow: 60 }),
  operators: config.operators.map((policy, index) => index === 0 ? { ...policy, highestTip: lowTip } : policy)
})

/** The sentences that a terminal may still show. */
const storyLength = 100

/** Keeps a sentence for the live view, which draws the routine ones in its tree. */
export const addToStory = (story: Array<Told>, told: Told): void => {
  if (told.weight !== "routine") story.push(told)
  story.splice(0, story.length - storyLength)
}

/** Redraws the terminal four times a second, and returns when the visitor quits. */
export const showLive = Effect.fnUntraced(function*(
  devnet: RunningDevnet,
  { hear, picture }: Show,
  story: ReadonlyArray<Told>,
  hasKeys: boolean
): Effect.fn.Return<void, never, Terminal.Terminal | Scope.Scope> {
  const terminal = yield* Terminal.Terminal
  const { config: { blocksPerUpdate, mockProofTime, parameters }, merges, pages } = devnet
  const since = yield* Clock.currentTimeMillis
  const constant = {
    blocksPerUpdate,
    hasKeys,
    hasMockProofs: mockProofTime !== undefined,
    merges,
    pages,
    parameters,
    since,
    story
  }

  const draw = Effect.gen(function*() {
    const size = { columns: (yield* terminal.columns) || 80, rows: (yield* terminal.rows) || 24 }
    logUpdate(
      renderFrame(yield* SubscriptionRef.get(picture), { ...constant, ...size, now: yield* Clock.currentTimeMillis })
    )
  })
  const press = Effect.fnUntraced(function*(key: string) {
    if (key === "t") yield* hear({ _tag: "Sent", transfer: yield* Context.get(devnet.rollup, DevnetLedger).sendSample })
    const { operators } = yield* SubscriptionRef.get(picture)
    const cluster = operators[0]?.cluster
    if (cluster !== undefined) {
      const { hosts } = devnet.operators[0]!
      if (key === "k") yield* hosts.find((_, host) => hostName(host) === settlerHost(cluster))?.stop ?? Effect.void
      if (key === "b") yield* Effect.forEach(hosts, ({ start }) => start)
    }
    const index = Number(key) - 1
    const isStopped = operators[index]?.isStopped
    for (const host of devnet.operators[index]?.hosts ?? []) yield* isStopped ? host.start : host.stop
  })

  yield* Effect.addFinalizer(() => Effect.sync(() => logUpdate.done()))
  yield* Effect.forkScoped(Effect.repeat(draw, Schedule.spaced("250 millis")))
  if (hasKeys && (yield* readKeys((key) => warnOfFailure(press(key)))) === "quit") return
  return yield* Effect.never
}, Effect.scoped)
