/**
 * The state at a final L1 block from which a view reads on. It is stored for the next process,
 * and replaced by a snapshot if the provider lacks the events after it.
 */
import { Context, Effect, Option, Schema } from "effect"
import { LedgerSource } from "../../ledger/LedgerSource.ts"
import type { Mark } from "./Follower.ts"
import { L1, type L1Block } from "../L1.ts"
import { beforeDeployment, RollupState } from "../RollupState.ts"
import { chooseStart, recentBlocks } from "./ViewStart.ts"

/** Stores a view's state for the next process. */
export interface RollupMemory {
  readonly recall: (name: string) => Effect.Effect<Option.Option<string>>
  readonly remember: (name: string, text: string) => Effect.Effect<void>
}

/** By default the state is not stored, and each process starts like the first. */
export const RollupMemory = Context.Reference<RollupMemory | undefined>("lignum/RollupMemory", {
  defaultValue: () => undefined
})

/** Increase this number when the fold or its events change. Stored states of other versions are ignored. */
const version = 7

/** Number of L1 blocks between two stored states. */
const rememberEvery = 64

/** Providers are taken to have the headers of so many of the newest blocks. */
const recentHeaders = 2_000

const MarkJson = Schema.fromJsonString(Schema.toCodecJson(Schema.Struct({
  upTo: Schema.Int,
  anchor: Schema.NullOr(Schema.Struct({ number: Schema.Int, hash: Schema.String })),
  state: RollupState
})))

type Base = Mark<RollupState>

/** The members `resume`, `finalized` and `startFrom` are for the follower. */
export class ViewBase {
  readonly #l1: L1["Service"]
  readonly #ledger: LedgerSource["Service"] | undefined
  readonly #store: (base: Base) => Effect.Effect<void>
  #newest: Base | undefined
  /** The snapshot that this process took last. */
  #snapshot: Base | undefined
  /** Whether `#newest` is in doubt, until the follower has another base. */
  #isDoubted = false
  /** The newest L1 block that this process has read. */
  #readUpTo = 0

  constructor(
    l1: L1["Service"],
    ledger: LedgerSource["Service"] | undefined,
    stored: Base | undefined,
    store: (base: Base) => Effect.Effect<void>
  ) {
    this.#l1 = l1
    this.#ledger = ledger
    this.#newest = stored
    this.#store = store
  }

  resume(): Base | undefined {
    return this.#isDoubted ? undefined : this.#newest
  }

  /** Makes the next follower start as far back as the provider allows. */
  forget(): void {
    this.#isDoubted = true
  }

  reached({ number }: L1Block): void {
    this.#readUpTo = number
  }

  readonly finalized = (base: Base): Effect.Effect<void> => {
    const last = this.resume()
    return last !== undefined && base.upTo < last.upTo + rememberEvery ? Effect.void : this.#keep(base)
  }

  readonly startFrom = (known: Base, latest: L1Block): Effect.Effect<Base> =>
    Effect.gen({ self: this }, function*() {
      if (this.#isRecent(known, latest)) return known
      const doubted = this.#isDoubted ? { snapshot: this.#snapshot } : undefined
      const before = this.#newest?.state ?? beforeDeployment
      const start = yield* chooseStart(this.#l1, this.#ledger, { known, before, doubted })
      if (start === known) return known
      if (start !== this.#snapshot) yield* this.#announce(start)
      this.#snapshot = start
      yield* this.#keep(start)
      return start
    })

  #isRecent({ anchor, upTo }: Base, { number }: L1Block): boolean {
    if (anchor === null || anchor.number < number - recentHeaders) return false
    return Math.max(upTo, this.#readUpTo) >= number - recentBlocks
  }

  #announce({ upTo }: Base): Effect.Effect<void> {
    const start = `starting from the contracts' state at L1 block ${upTo}`
    if (this.#newest === undefined) return Effect.logInfo(`${start}, without the events before it`)
    return this.#isDoubted
      ? Effect.logError(`the L1 provider lacks the events that could explain the difference: ${start}`)
      : Effect.logWarning(`the L1 provider may lack events after block ${this.#newest.upTo}: ${start}`)
  }

  #keep(base: Base): Effect.Effect<void> {
    this.#newest = base
    this.#isDoubted = false
    return this.#store(base)
  }
}

/** Loads the state that an earlier process stored, if there is one. */
export const makeViewBase: Effect.Effect<ViewBase, never, L1> = Effect.gen(function*() {
  const l1 = yield* L1
  const ledger = Option.getOrUndefined(yield* Effect.serviceOption(LedgerSource))
  const memory = yield* RollupMemory
  if (memory === undefined) return new ViewBase(l1, ledger, undefined, () => Effect.void)
  const name = `rollup ${version} ${l1.chainId} ${l1.registry} ${l1.deployedAt} ${l1.account}`
  const stored = Option.flatMap(yield* memory.recall(name), Schema.decodeUnknownOption(MarkJson)).pipe(
    // A state without validators was read from a provider that had lost the first events.
    Option.filter(({ state }) => state.validators.length > 0)
  )
  const encode = Schema.encodeEffect(MarkJson)
  const store = (base: Base) => Effect.flatMap(Effect.orDie(encode(base)), (text) => memory.remember(name, text))
  return new ViewBase(l1, ledger, Option.getOrUndefined(stored), store)
})
