/**
 * The state at a final L1 block from which a view reads on. It is stored for the next process,
 * and replaced by a snapshot if the provider lacks the events after it.
 *
 * Invariant: a state becomes the base only when the contracts have confirmed a state that follows from it.
 */
import { Context, Effect, Option, Schema } from "effect"
import { LedgerSource } from "../../ledger/LedgerSource.ts"
import type { FollowerOptions, Mark } from "./Follower.ts"
import { L1, type L1Block } from "../L1.ts"
import { beforeDeployment, RollupState } from "../RollupState.ts"
import type { Origin } from "./Rereading.ts"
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

/** Increase this number if the fold cannot continue an earlier state. Stored states of other versions are ignored. */
const version = 7

/** Number of L1 blocks between two stored states. */
const rememberEvery = 64

/** The number of newest blocks whose headers every provider is assumed to have. */
const recentHeaders = 2_000

const MarkJson = Schema.fromJsonString(Schema.toCodecJson(Schema.Struct({
  upTo: Schema.Int,
  anchor: Schema.NullOr(Schema.Struct({ number: Schema.Int, hash: Schema.String })),
  state: RollupState,
  /** Absent in the states of versions that did not compare them with the contracts. */
  isConfirmed: Schema.optionalKey(Schema.Boolean),
  /** Absent in the states of versions that skipped the events of bookings. */
  hasBookings: Schema.optionalKey(Schema.Boolean)
})))

type Base = Mark<RollupState>

export class ViewBase {
  readonly #l1: L1["Service"]
  readonly #ledger: LedgerSource["Service"] | undefined
  readonly #store: (base: Base) => Effect.Effect<void>
  #newest: Base | undefined
  #isUnchecked: boolean
  /** The snapshot that this process took last. */
  #snapshot: Base | undefined
  /** Whether the current reading continues `#newest`. */
  #isContinued = true
  /** The newest L1 block that this process has read. */
  #readUpTo = 0

  constructor(
    l1: L1["Service"],
    ledger: LedgerSource["Service"] | undefined,
    stored: typeof MarkJson.Type | undefined,
    store: (base: Base) => Effect.Effect<void>
  ) {
    this.#l1 = l1
    this.#ledger = ledger
    this.#newest = stored
    this.#isUnchecked = stored !== undefined && !(stored.isConfirmed && stored.hasBookings)
    this.#store = store
  }

  /** Whether an earlier version stored the base, and no comparison has confirmed it since. */
  get isUnchecked(): boolean {
    return this.#isUnchecked
  }

  /** Returns the options with which a new follower begins. */
  begin(origin: Origin): Pick<FollowerOptions<RollupState>, "resume" | "startFrom"> {
    let hasBegun = false
    this.#isContinued = origin === "base"
    return {
      resume: origin === "events" ? undefined : this.#newest,
      startFrom: (known, latest) => {
        const wanted = hasBegun ? "base" : origin
        hasBegun = true
        return wanted === "base" && this.#isRecent(known, latest) ? Effect.succeed(known) : this.#choose(known, wanted)
      }
    }
  }

  /** Records the newest L1 block that this process has read. */
  reached({ number }: L1Block): void {
    this.#readUpTo = number
  }

  /**
   * Adopts and stores the base of a confirmed reading. Skips one that continues a checked base by fewer than 64 blocks,
   * and a first one that lacks the deployment.
   */
  confirmed(base: Base): Effect.Effect<void> {
    const last = this.#newest
    const gain = base.upTo - (last?.upTo ?? Number.NEGATIVE_INFINITY)
    const isNearLast = this.#isContinued && !this.#isUnchecked && gain >= 0 && gain < rememberEvery
    if (isNearLast || (last === undefined && base.state.tip === null)) return Effect.void
    this.#newest = base
    this.#isUnchecked = false
    this.#isContinued = true
    return this.#store(base)
  }

  /**
   * Returns the state from which to read on: `known`, or a snapshot of the contracts, which it remembers and logs if it
   * is new.
   */
  #choose(known: Base, origin: Origin): Effect.Effect<Base> {
    return Effect.gen({ self: this }, function*() {
      const before = this.#newest?.state ?? beforeDeployment
      const start = yield* chooseStart(this.#l1, this.#ledger, { known, before, origin, snapshot: this.#snapshot })
      if (start === known) return known
      if (start !== this.#snapshot) yield* this.#announce(start, origin)
      this.#snapshot = start
      this.#isContinued = false
      return start
    })
  }

  /**
   * Whether a base needs no check for pruned logs: its anchor is within 2,000 blocks of the latest, and events were
   * read to within 40.
   */
  #isRecent({ anchor, upTo }: Base, { number }: L1Block): boolean {
    if (anchor === null || anchor.number < number - recentHeaders) return false
    return Math.max(upTo, this.#readUpTo) >= number - recentBlocks
  }

  /**
   * Logs that the view starts from a snapshot of the contracts: as an error after a refutation, as a warning if it
   * replaces a stored state.
   */
  #announce({ upTo }: Base, origin: Origin): Effect.Effect<void> {
    const start = `starting from the contracts' state at L1 block ${upTo}`
    if (origin !== "base") {
      return Effect.logError(`the L1 provider lacks the events that could explain the difference: ${start}`)
    }
    return this.#newest === undefined
      ? Effect.logInfo(`${start}, without the events before it`)
      : Effect.logWarning(`the L1 provider may lack events after block ${this.#newest.upTo}: ${start}`)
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
  const textOf = (base: Base) => Effect.orDie(encode({ ...base, isConfirmed: true, hasBookings: true }))
  const store = (base: Base) => Effect.flatMap(textOf(base), (text) => memory.remember(name, text))
  return new ViewBase(l1, ledger, Option.getOrUndefined(stored), store)
})
