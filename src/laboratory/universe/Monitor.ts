/**
 * Watches a run: writes L1's blocks into the journal, and checks the invariants that must hold at
 * every moment.
 */
import { Effect, type Scope, Stream } from "effect"
import { isLive } from "../../domain/contracts/Registry.ts"
import { type ModelBlock, ModelChain } from "../ModelChain.ts"
import { alarmWithoutCause, silentStall } from "./AlarmChecks.ts"
import { beyondLimits, doneTwice, lostMoney } from "./ChainChecks.ts"
import type { Invariant } from "./Journal.ts"
import type { Node, Run } from "./Node.ts"

/** Whether L1 has a live checkpoint beyond its tip. */
const checkpointWaits = ({ state: { registry, tip } }: ModelBlock): boolean =>
  [...registry.records].some(([id, { number }]) => number > tip.number && isLive(registry, id))

/** The defects that the faults `Crash` and `LedgerBreaks` end a role with. */
const injectedDefect = /it was made to fail|the stream of blocks broke/

class Monitor {
  readonly #run: Run
  readonly #nodes: ReadonlyArray<Node>
  /** The hashes of the blocks in the journal, by number. */
  readonly #written: Array<string> = []
  #stall: { readonly tip: string; readonly since: number } | undefined
  #stalledUntil = -Infinity

  constructor(run: Run, nodes: ReadonlyArray<Node>) {
    this.#run = run
    this.#nodes = nodes
  }

  hearChain(blocks: ReadonlyArray<ModelBlock>): void {
    const news = blocks.filter(({ hash, number }) => this.#written[number] !== hash)
    for (const block of news) this.#hearBlock(block)
    this.#hearTip(blocks.at(-1)!)
    if (news.every(({ transactions }) => transactions.length === 0)) return
    this.#report("money", lostMoney(blocks))
    this.#report("once", doneTwice(blocks))
  }

  readonly checkNodes = Effect.gen({ self: this }, function*() {
    const { journal: { now, warning }, plan } = this.#run
    if (warning !== undefined && plan.faults.every(({ at }) => at > warning.second)) {
      this.#report("alarm without cause", warning.text, "before any fault")
    }
    const stall = { stallsSince: this.#stall?.since ?? Infinity, stalledUntil: this.#stalledUntil }
    for (const { alarmedUntil, alarms, name, prover, roleFailures, runsSince } of this.#nodes) {
      if (runsSince > now) continue
      const moment = { plan, now, prover, runsSince, alarms, alarmedUntil, ...stall }
      this.#report("alarm without cause", alarmWithoutCause(moment), name)
      this.#report("silent stall", silentStall(moment), name)
      this.#report("defect", (yield* roleFailures).find((failure) => !injectedDefect.test(failure)), name)
    }
  })

  #report(invariant: Invariant, found: string | undefined, about = "L1"): void {
    if (found !== undefined) this.#run.journal.violate(invariant, `${about}, ${found}`)
  }

  #hearBlock({ hash, number, paid, state, transactions }: ModelBlock): void {
    this.#written[number] = hash
    for (const mined of transactions) {
      const { call, nonce, sender } = mined.transaction
      const node = this.#nodes.find(({ operator }) => operator.account === sender)
      const what = `${call.kind} by ${node?.name ?? "consensus"} with nonce ${nonce}`
      const outcome = mined.error ?? `tip ${state.tip.number}`
      this.#run.journal.write("L1", `block ${number}: ${what}, ${mined.hash.slice(0, 10)}: ${outcome}`)
      // Only wallets fund the vault.
      if (node === undefined || call.kind === "fund") continue
      this.#report("limits", beyondLimits(mined, paid.get(sender)!, node.settings), what)
    }
  }

  #hearTip(head: ModelBlock): void {
    const { now } = this.#run.journal
    const tip = head.state.tip.hash
    // A revert takes the checkpoints away, and does not end the stall.
    if (this.#stall?.tip === tip) return
    if (this.#stall !== undefined && now - this.#stall.since >= 60) this.#stalledUntil = now
    this.#stall = checkpointWaits(head) ? { tip, since: now } : undefined
  }
}

/** Watches until the scope closes. */
export const monitor = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, ModelChain | Scope.Scope> {
  const chain = yield* ModelChain
  const watching = new Monitor(run, nodes)
  const hearChain = Effect.map(chain.blocks, (blocks) => watching.hearChain(blocks))
  yield* Effect.forkScoped(Stream.runForEach(chain.changes, () => hearChain))
  yield* Effect.forkScoped(Effect.forever(Effect.delay(watching.checkNodes, "5 seconds")))
})
