/**
 * A model of an existing chain, of each validator's L2 node of it, and of the program that proves its blocks.
 */
import { Effect, Stream } from "effect"
import { createHash } from "node:crypto"
import type { BlockWitness } from "../../../../src/domain/BlockWitness.ts"
import type { SourceBlock } from "../../../../src/domain/source/SourceChain.ts"
import { behind, down, pruned, type Source } from "../../../../src/rollup/sources/Source.ts"
import type { Journal } from "../Journal.ts"
import { endOf, isActive } from "../Plan.ts"
import { type Fault, faultsAt, type PartyName, type RollupPlan } from "./Plan.ts"

/** Seconds between the chain's blocks. */
export const pace = 10

/** Seconds between two bursts of final blocks. */
const burstTime = 90

/** The gas of the blocks repeats. Now and then, a batch is full before its time. */
export const usualGas = [0, 1, 2, 3, 4, 5, 6].map((step) => step * 1_600)

/** The most gas that a prover manages in a batch with a heavy block. Each single block fits. */
export const provableGas = 2 * Math.max(...usualGas)

/** Under the first schedule, half of a block's prover gas is surcharge. A change of the terms brings the later one. */
export const schedules = { first: { MODEXP: 4 }, later: { MODEXP: 2 } }

/** A pruned node keeps so many blocks. */
const keptBlocks = 3

export const sha256 = (content: string | Uint8Array): `0x${string}` =>
  `0x${createHash("sha256").update(content).digest("hex")}`

const witnessOf = (blocks: ReadonlyArray<SourceBlock>): string => blocks.map(({ hash }) => hash).join()

export class SourceChain {
  /** The chain as consensus has it now. A block's height is its place. */
  blocks: ReadonlyArray<SourceBlock>
  /** The second at which each block became final. The newest ones may not be final yet. */
  finalAt: ReadonlyArray<number> = [0]
  readonly #plan: RollupPlan
  readonly #journal: Journal
  /** The valid blocks of all forks, by their hashes. */
  readonly #valid = new Map<string, SourceBlock>()
  /** What frozen and forked nodes have instead. */
  readonly #strayed = new Map<Fault, ReadonlyArray<SourceBlock>>()
  /** Whether the team has sent a transaction, for which even a chain that has ended makes a block. */
  hasTransaction = false

  /** @param start the time of block 0, in seconds since 1970 */
  constructor(plan: RollupPlan, journal: Journal, start: bigint) {
    this.#plan = plan
    this.#journal = journal
    this.blocks = [{
      height: 0,
      hash: sha256("start"),
      parentHash: sha256(""),
      stateRoot: sha256("state"),
      gas: 0n,
      timestamp: start
    }]
  }

  readonly run: Effect.Effect<never> = Effect.forever(Effect.delay(Effect.sync(() => this.#grow()), 1_000 * pace))

  #is(how: string): boolean {
    return (this.#plan.traffic ?? []).some((each) => each.how === how && isActive(each, this.#journal.now))
  }

  get hasEnded(): boolean {
    return this.#journal.now >= (this.#plan.endsAt ?? Infinity)
  }

  #grow(): void {
    const { now } = this.#journal
    for (const fault of faultsAt(this.#plan, "Source").filter((each) => isActive(each, now))) {
      const had = this.#strayed.get(fault) ?? this.#final
      if (fault.how === "frozen") this.#strayed.set(fault, had)
      if (fault.how === "forked") this.#strayed.set(fault, this.#extend(had, `fork at ${fault.at}`, true))
    }
    const rollbacks = faultsAt(this.#plan, "Rollback")
    for (const { at } of rollbacks.filter((fault) => now - pace < endOf(fault) && endOf(fault) <= now)) {
      this.blocks = this.blocks.filter(({ height, timestamp }) =>
        height === 0 || timestamp - this.blocks[0].timestamp < at
      )
      this.finalAt = this.finalAt.slice(0, this.blocks.length)
      this.#journal.write("CHAIN", `rolls back to block ${this.blocks.length - 1}`)
    }
    this.blocks = this.#extend(this.blocks, "", !rollbacks.some((fault) => fault.invalid && isActive(fault, now)))
    this.hasTransaction = false
    const isHeld = this.#is("stall") || (this.#is("bursts") && now % burstTime >= pace)
    if (!isHeld) this.finalAt = this.blocks.map((_, height) => this.finalAt[height] ?? now)
  }

  get #final(): ReadonlyArray<SourceBlock> {
    return this.blocks.slice(0, this.finalAt.length)
  }

  #extend(blocks: ReadonlyArray<SourceBlock>, fork: string, isValid: boolean): ReadonlyArray<SourceBlock> {
    if ((this.#is("pause") || this.hasEnded) && !this.hasTransaction) return blocks
    const height = blocks.length
    const parentHash = blocks.at(-1).hash
    const timestamp = blocks[0].timestamp + BigInt(Math.round(this.#journal.now))
    const hash = sha256(`${parentHash} ${timestamp} ${fork}`)
    const gas = BigInt(usualGas[height % usualGas.length] * (this.#is("double") ? 2 : 1))
    const block = { height, hash, parentHash, stateRoot: sha256(hash), gas, timestamp }
    if (isValid) this.#valid.set(hash, block)
    return [...blocks, block]
  }

  /** A validator's L2 node, with its faults. */
  nodeOf(party: PartyName): Source {
    const faults = faultsAt(this.#plan, "Source", party)
    const hasSchedule = this.#plan.schedule === true
    const active = () => faults.filter((fault) => isActive(fault, this.#journal.now))
    const is = (how) => active().some((fault) => fault.how === how)
    const read = Effect.gen({ self: this }, function*() {
      yield* Effect.sleep(is("slow") ? 8_000 : 20)
      if (is("down")) return yield* down("it cannot be reached (ECONNREFUSED)")
      return active().map((fault) => this.#strayed.get(fault)).find(Boolean) ?? this.#final
    })
    const block = Effect.fnUntraced(function*(height: number) {
      const blocks = yield* read
      if (height >= blocks.length) return yield* behind(`it lacks block ${height}`)
      if (is("pruned") && height < blocks.length - keptBlocks) return yield* pruned(`it has deleted block ${height}`)
      const { hash } = blocks[height]
      const gas = blocks[height].gas / (hasSchedule ? 2n : 1n)
      return {
        ...blocks[height],
        gas,
        ...is("wrongState") && { stateRoot: hash },
        ...is("wrongGas") && { gas: gas + 1n }
      }
    })
    const witness = (blocks) => Buffer.from(is("badWitness") ? "a trie node is missing" : witnessOf(blocks))
    return {
      finalHeight: Effect.map(read, (blocks) => blocks.length - 1),
      final: Effect.map(read, (blocks) => ({ height: blocks.length - 1, anchor: blocks.at(-1) })),
      block,
      usage: Effect.fnUntraced(function*({ gas }) {
        yield* read
        return is("noTraces")
          ? yield* down("its tracer has crashed")
          : { MODEXP: gas / 4n + (is("wrongTraces") ? 1n : 0n) }
      }),
      witness: (blocks) => Stream.fromEffect(Effect.map(block(blocks[0].height), () => witness(blocks)))
    }
  }

  /** The height of a batch's last block, or -1 if the chain does not have that block. */
  heightOf({ transactionsRoot }): number {
    return this.blocks.findIndex(({ hash }) => hash === transactionsRoot)
  }

  /** Why the program refuses a batch. Like a real one, it proves valid blocks of any fork. */
  refusalOf({ file, header, parent }: BlockWitness): string | undefined {
    const blocks: Array<SourceBlock> = []
    for (let hash = header.transactionsRoot; hash !== parent.transactionsRoot; hash = blocks[0].parentHash) {
      if (!this.#valid.has(hash)) return "a block is invalid"
      blocks.unshift(this.#valid.get(hash))
    }
    const isHeavy = ({ timestamp }) => {
      return faultsAt(this.#plan, "HeavyBlocks").some((fault) =>
        isActive(fault, Number(timestamp - this.blocks[0].timestamp))
      )
    }
    if (blocks.some(isHeavy) && header.proverGasUsed > provableGas) return "the batch is too large"
    if (file?.sha256 !== sha256(witnessOf(blocks))) return "the witness lacks a trie node"
    if (header.stateRoot !== blocks.at(-1).stateRoot) return "the state root is wrong"
    const gas = blocks.reduce((sum, block) => sum + block.gas, 0n)
    // The program knows no schedule, so it can only require the execution gas.
    const isRight = this.#plan.schedule ? header.proverGasUsed >= gas / 2n : header.proverGasUsed === gas
    return isRight ? undefined : "the gas is wrong"
  }
}
