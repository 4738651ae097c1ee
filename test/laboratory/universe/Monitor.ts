/**
 * Watches a run: writes L1's blocks into the journal, and checks the invariants that must hold at
 * every moment.
 */
import { Duration, Effect, type Scope, Stream } from "effect"
import { sumOf } from "../../../src/domain/Amount.ts"
import { isLive } from "../../../src/domain/contracts/Registry.ts"
import { type ModelBlock, ModelChain } from "../../../src/laboratory/ModelChain.ts"
import type { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { alarmWithoutCause, needlessStall, silentStall, silentWait, unnamedFault } from "./AlarmChecks.ts"
import { workInProgress } from "./Calm.ts"
import { beyondLimits, budgetOf, doneTwice, lostMoney } from "./ChainChecks.ts"
import { lostOnProofs, lostOnUpdate, ranDry } from "./Economy.ts"
import type { Invariant } from "./Journal.ts"
import type { Node, Run } from "./Node.ts"
import { boughtTooFar } from "./Stranded.ts"
import { differencesOf, isCalm, ownTransactions } from "./Truth.ts"

/** L1's times of the live checkpoints beyond its tip. */
const waitingSince = ({ state: { registry, tip } }: ModelBlock): ReadonlyArray<bigint> =>
  [...registry.records].flatMap(([id, { number, registeredAt }]) =>
    number > tip.number && isLive(registry, id) ? [registeredAt] : []
  )

/** The defects that the faults `Crash` and `LedgerBreaks` end a role with. */
const injectedDefect = /it was made to fail|the stream of blocks broke/

/** Roles start again when another proof system takes over. */
const takeOver = /L1 took proofs of groth16 and ultrahonk/

/** The events that a node logs only after its database has taken a write. */
const afterWrites: ReadonlyArray<unknown> = ["RewardFinal", "TransactionSent"]

class Monitor {
  readonly #run: Run
  readonly #nodes: ReadonlyArray<Node>
  /** The hashes of the blocks in the journal, by number. */
  readonly #written: Array<string> = []
  #stall: { readonly tip: string; readonly since: number } | undefined
  #highestTip = 0
  #stalledUntil = -Infinity
  #lateSince = Infinity
  #lateAt = -Infinity
  #wrongStatus: ReadonlyArray<string> = []

  constructor(run: Run, nodes: ReadonlyArray<Node>) {
    this.#run = run
    this.#nodes = nodes
  }

  hearChain(blocks: ReadonlyArray<ModelBlock>): void {
    const news = blocks.slice(blocks.findLastIndex(({ hash, number }) => this.#written[number] === hash) + 1)
    for (const block of news) this.#hearBlock(block, blocks)
    this.#hearTip(blocks.at(-1)!)
    if (news.every(({ transactions }) => transactions.length === 0)) return
    this.#report("money", lostMoney(blocks))
    this.#report("once", doneTwice(blocks))
  }

  readonly checkNodes = Effect.gen({ self: this }, function*() {
    const { journal: { entries, now, warning }, plan } = this.#run
    const firstFault = Math.min(this.#nodes[0]!.script?.since ?? Infinity, ...plan.faults.map(({ at }) => at))
    if (warning !== undefined && warning.second < firstFault && !plan.provers.some(({ funds }) => funds)) {
      this.#report("alarm without cause", warning.text, "before any fault")
    }
    this.#noteLateness(yield* (yield* ModelChain).head)
    const late = { lateSince: this.#lateSince, lateAt: this.#lateAt }
    const stall = { stallsSince: this.#stall?.since ?? Infinity, stalledUntil: this.#stalledUntil, ...late }
    for (const { alarmedUntil, alarms, script, name, prover, roleFailures, runsSince } of this.#nodes) {
      if (runsSince > now) continue
      const hasProven = entries.some(({ facts, node, second }) => {
        return second > runsSince && node === name && facts["code"] === "ProofMade"
      })
      const stored = entries.findLast(({ facts, node }) => node === name && afterWrites.includes(facts["code"]))
      const storedAt = stored?.second ?? -Infinity
      const moment = { plan, now, prover, runsSince, hasProven, storedAt, alarms, alarmedUntil, ...stall }
      const unexplained = alarms.filter(({ cause }) => !script?.explains.includes(cause._tag))
      const hasUpgrade = plan.faults.some(({ _tag }) => _tag === "KeyUpgrade")
      const causes = [
        injectedDefect,
        ...plan.secondSystem ? [takeOver] : [],
        ...hasUpgrade ? [/keys that this node lacks/] : []
      ]
      const isDefect = (failure: string) => !causes.some((cause) => cause.test(failure))
      this.#report("alarm without cause", alarmWithoutCause({ ...moment, alarms: unexplained }), name)
      // A scenario has exact times of its own.
      if (plan.scenario === undefined) this.#report("silent stall", silentStall(moment), name)
      this.#report("silent wait", silentWait(moment), name)
      this.#report("silent stall", unnamedFault(moment), name)
      this.#report("progress", needlessStall(moment), name)
      this.#report("defect", (yield* roleFailures).find(isDefect), name)
    }
    for (const node of this.#nodes) {
      this.#report("bounded loss", lostOnProofs(this.#run, node), node.name)
      this.#report("working capital", ranDry(this.#run, node, yield* (yield* ModelChain).head), node.name)
    }
    for (const node of this.#nodes.filter(({ prover }) => plan.provers[prover]!.buys)) {
      this.#report("stranded money", yield* boughtTooFar(this.#run, this.#nodes, node, this.#highestTip), node.name)
    }
  })

  /** In a calm run, no role's status may be wrong in the same way at two looks in a row. */
  readonly checkStatus = Effect.gen({ self: this }, function*() {
    const running = this.#nodes.filter(({ script, runsSince }) => script === undefined && Number.isFinite(runsSince))
    const before = this.#wrongStatus
    const look = (node: Node) => differencesOf(this.#run, running, node, { status: workInProgress })
    this.#wrongStatus = (yield* Effect.forEach(running, look)).flat()
    const lasting = this.#wrongStatus.find((difference) => before.includes(difference))
    if (lasting !== undefined) this.#run.journal.violate("calm", lasting)
  })

  #report(invariant: Invariant, found: string | undefined, about = "L1"): void {
    if (found !== undefined) this.#run.journal.violate(invariant, `${about}, ${found}`)
  }

  #hearBlock({ events, hash, number, state, transactions }: ModelBlock, blocks: ReadonlyArray<ModelBlock>): void {
    this.#written[number] = hash
    for (const mined of transactions) {
      const { call, nonce, sender } = mined.transaction
      const node = this.#nodes.find(({ operator }) => operator.account === sender)
      const what = `${call.kind} by ${node?.name ?? "consensus"} with nonce ${nonce}`
      const outcome = mined.error ?? `tip ${state.tip.number}`
      this.#run.journal.write("L1", `block ${number}: ${what}, ${mined.hash.slice(0, 10)}: ${outcome}`)
      // Only wallets fund the vault.
      if (node === undefined || call.kind === "fund") continue
      const soFar = blocks.slice(0, number + 1)
      const paidInAll = sumOf(ownTransactions({ blocks: soFar, node }).map(({ paid }) => paid))
      const { providers } = this.#run.plan.provers[node.prover]!
      const budget = budgetOf(soFar, { account: sender, providers }, node.settings)
      this.#report("limits", beyondLimits(mined, { budget, paidInAll }, node.settings), what)
      this.#report("bounded loss", lostOnUpdate(node, mined, events), what)
    }
  }

  /** The runs' `targetLag` is shorter than any node's patience with its ten minutes. */
  #noteLateness(head: ModelBlock): void {
    const { now } = this.#run.journal
    const target = Duration.toSeconds(Duration.fromInputUnsafe(this.#nodes[0]!.settings.patience)) + 600
    const isLate = waitingSince(head).some((since) => Number(head.timestamp - since) > target)
    this.#lateSince = isLate ? Math.min(this.#lateSince, now) : Infinity
    if (isLate) this.#lateAt = now
  }

  #hearTip(head: ModelBlock): void {
    const { now } = this.#run.journal
    const tip = head.state.tip.hash
    this.#highestTip = Math.max(this.#highestTip, head.state.tip.number)
    for (const { records } of this.#nodes) records.settled = this.#highestTip
    // A revert takes the checkpoints away, and does not end the stall.
    if (this.#stall?.tip === tip) return
    if (this.#stall !== undefined && now - this.#stall.since >= 60) this.#stalledUntil = now
    this.#stall = waitingSince(head).length > 0 ? { tip, since: now } : undefined
  }
}

/** Watches until the scope closes. */
export const monitor = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, ModelChain | ModelLedger | Scope.Scope> {
  const chain = yield* ModelChain
  const watching = new Monitor(run, nodes)
  const hearChain = Effect.map(chain.blocks, (blocks) => watching.hearChain(blocks))
  yield* Effect.forkScoped(Stream.runForEach(chain.changes, () => hearChain))
  yield* Effect.forkScoped(Effect.forever(Effect.delay(watching.checkNodes, "5 seconds")))
  if (isCalm(run.plan)) yield* Effect.forkScoped(Effect.forever(Effect.delay(watching.checkStatus, "5 seconds")))
})
