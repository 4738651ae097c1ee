/**
 * What the tour does to its devnet: it lets blocks and checkpoints pass, stops and starts provers, and moves L1's
 * clock. Each action returns when its effect can be seen.
 */
import { Context, type Duration, Effect, Latch, SubscriptionRef } from "effect"
import type { L1Event, StateUpdated } from "../../chains/l1/logs/Events.ts"
import type { Address } from "../../domain/Hash.ts"
import { moveClock } from "../Chain.ts"
import { liveState, type OperatorPicture, type Picture } from "../demo/Picture.ts"
import { heaviestIn, type Range } from "../demo/Proofs.ts"
import type { Show } from "../demo/Show.ts"
import type { LedgerGates, OperatorPolicy } from "../DevnetConfig.ts"
import { DevnetLedger } from "../ledger/DevnetLedger.ts"
import { eventually, isA, type ScenarioError, type Stage } from "../scenarios/Scenario.ts"
import { tourPolicy, treeBlocks } from "./TourConfig.ts"

/** Consensus makes a block or signs a checkpoint only when the tour lets it. */
export class Gates implements LedgerGates {
  lastBlock = 0
  readonly signing = Latch.makeUnsafe(false)
  readonly skipsSlot = (newest: number): Effect.Effect<boolean> => Effect.sync(() => newest >= this.lastBlock)
  readonly beforeSigning: Effect.Effect<void> = this.signing.await
}

/** The update that settled a tree's first block, and all events up to the one that settled its last. */
export interface Settled {
  readonly update: StateUpdated
  readonly events: ReadonlyArray<L1Event>
}

export interface Conductor extends Stage {
  readonly provers: ReadonlyArray<Address>
  readonly say: (text: string) => Effect.Effect<void>
  /** Makes the blocks of one update. Returns when every running prover has one proof of them all. */
  readonly growTree: Effect.Effect<Range, ScenarioError>
  /** Lets the validators sign the newest tree's blocks. From then on, a prover can settle them. */
  readonly sign: (tree: Range) => Effect.Effect<void>
  readonly settled: (tree: Range) => Effect.Effect<Settled>
  readonly stop: (prover: Address) => Effect.Effect<void>
  /** Returns when the prover is connected to all others that run. */
  readonly start: (prover: Address, changes?: Partial<OperatorPolicy>) => Effect.Effect<void, ScenarioError>
  readonly skip: (time: Duration.Duration) => Effect.Effect<void, ScenarioError>
}

const running = ({ operators }: Picture): ReadonlyArray<OperatorPicture> =>
  operators.filter(({ isStopped }) => !isStopped)

const areConnected = (picture: Picture): boolean =>
  running(picture).map(liveState).every((state) => {
    return state?.work && state.price && (state.peers?.connected.length ?? -1) >= running(picture).length - 1
  })

const haveTree = ({ to }: Range) => (picture: Picture): boolean =>
  running(picture).map(liveState).every((state) => state !== undefined && heaviestIn(state.forest)[0]?.to === to)

export const makeConductor = (stage: Stage, show: Show, gates: Gates): Conductor => {
  const { block, devnet, onL1 } = stage
  const ledger = Context.get(devnet.rollup, DevnetLedger)
  const provers = devnet.operators.map(({ account }) => account)
  const until = (holds: (picture: Picture) => boolean): Effect.Effect<void> =>
    Effect.asVoid(eventually(SubscriptionRef.changes(show.picture), (picture) => holds(picture) || undefined))
  const turn = Effect.fnUntraced(function*(prover: Address, action: "start" | "stop") {
    const index = provers.indexOf(prover)
    for (const host of devnet.operators[index]!.hosts) yield* host[action]
    yield* until(({ operators }) => operators[index]!.isStopped === (action === "stop"))
  })

  const growTree = Effect.gen(function*() {
    yield* gates.signing.close
    yield* until(areConnected)
    const tree = { from: gates.lastBlock, to: gates.lastBlock + treeBlocks }
    while (gates.lastBlock < tree.to) {
      yield* Effect.orDie(ledger.sendSample)
      yield* block(++gates.lastBlock)
    }
    yield* until((picture) => haveTree(tree)(picture) && picture.blocks.at(-1)?.number === tree.to)
    return tree
  })

  return {
    ...stage,
    provers,
    growTree,
    say: (text) => show.tell({ weight: "usual", text }),
    sign: ({ to }) => Effect.andThen(gates.signing.open, until(({ checkpoints }) => checkpoints.includes(to))),
    settled: ({ from, to }) =>
      onL1((events) => {
        const updates = events.filter(isA("StateUpdated")).filter((update) => update.to.number > from)
        return updates.some((update) => update.to.number >= to) ? { update: updates[0]!, events } : undefined
      }),
    stop: (prover) => turn(prover, "stop"),
    start: Effect.fnUntraced(function*(prover, changes = {}) {
      yield* Effect.orDie(devnet.setPolicy(provers.indexOf(prover), { ...tourPolicy, ...changes }))
      yield* turn(prover, "start")
      yield* until(areConnected)
    }),
    skip: (time) => moveClock(devnet.url, time)
  }
}
