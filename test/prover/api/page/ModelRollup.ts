/**
 * A rollup that the page can show without a node: provers share its blocks, merge their proofs and settle them. It
 * advances as far as it is told, and the same seed gives the same history.
 */
import { keccak256, toHex } from "viem"
import { afterChange } from "../../../../src/prover/api/afterChange.ts"
import type { NodeState, StateChange } from "../../../../src/prover/api/NodeState.ts"
import { type SeededRandom, seededRandom } from "../../../../src/devnet/ledger/SeededRandom.ts"
import { toAddress } from "../../../../src/domain/Hash.ts"
import { explainClaiming } from "../../../../src/domain/settling/Claiming.ts"
import { modelProfit } from "./modelProfit.ts"

/** The state and its changes, as they travel. */
export type State = typeof NodeState.Encoded
export type Change = typeof StateChange.Encoded
type Forest = State["forest"]
type Proof = Forest["proofs"][number]
type Address = Proof["provers"][number]

export interface ModelOptions {
  readonly seed: string
  /** The time of the first block, in milliseconds since 1970. */
  readonly startedAt: number
  readonly provers: number
  /** Whether the provers merge proofs. */
  readonly merges: boolean
  /** The number of provers that prove the same block. */
  readonly copies: number
  readonly blocksPerUpdate: number
  /** The number of blocks in the forest. */
  readonly shownBlocks: number
}

const blockTime = 4_000
const interval = 8

const idOf = (...labels: ReadonlyArray<string | number>) => keccak256(toHex(labels.join("/")))

interface Growing {
  readonly prover: number
  readonly block: number
  readonly since: number
  readonly takes: number
}

export class ModelRollup {
  readonly provers: ReadonlyArray<Address>
  readonly #options: ModelOptions
  readonly #random: SeededRandom
  readonly #profit: ReturnType<typeof modelProfit>
  #now: number
  #tip = 0
  #head = 0
  #growing: ReadonlyArray<Growing> = []
  /** The newest proof of each range of blocks. */
  #proofs = new Map<string, Proof>()
  /** Proofs that may be merged with a neighbour. */
  #fresh: ReadonlyArray<Proof> = []
  /** How many provers have begun to prove each block. */
  #begun = new Map<number, number>()
  #credited = 0n
  #claimed = 0n
  state: State

  constructor(options: ModelOptions) {
    this.#options = options
    this.#profit = modelProfit(options.startedAt)
    this.#random = seededRandom("page", options.seed)
    this.#now = options.startedAt
    this.provers = Array.from(
      { length: options.provers },
      (_, i) => toAddress(idOf(options.seed, "prover", i).slice(0, 42))
    )
    const nothing = { number: 0, hash: idOf("block", 0) }
    this.state = {
      node: {
        account: this.provers[0]!,
        version: "0.1.0",
        chainId: 31_337,
        startedAt: this.#now,
        roles: [
          "store",
          "rollup-view",
          "checkpoint-watcher",
          "prover-pool",
          "tree-planner",
          "proof-exchange",
          "fee-controller",
          "settler",
          "reward-auditor",
          "worker-1"
        ]
          .map((name) => ({ name, state: "running" as const, restarts: 0, lastFailure: null })),
        alarms: []
      },
      chain: { head: nothing, provenTo: nothing, tip: nothing, l1Block: 20, checkpoints: [], waiting: 0 },
      work: {
        hosts: [{ name: "this host", slots: 2, busy: 0, draining: false }],
        running: [],
        elsewhere: [],
        waiting: 0,
        quarantined: 0,
        idle: "no block waits for a proof"
      },
      settling: {
        activity: "no block is proven",
        waits: true,
        until: null,
        phase: "idle",
        phaseEndsAt: null,
        holder: null,
        redundancy: null,
        sending: null
      },
      price: {
        block: 0,
        price: "28464948410",
        reservationPrice: "21000000000",
        signal: 1,
        unproven: "0",
        flagging: null
      },
      earnings: {
        expected: "0",
        credited: "0",
        claimable: "0",
        claimed: "0",
        claiming: "0 ETH to claim; the node claims from 0.1 ETH on",
        balance: "9998231400000000000",
        audit: { l1Block: 20, agrees: true, reason: null }
      },
      peers: {
        connected: this.provers.slice(1).map((_, i) => ({
          id: `12D3KooW${idOf("peer", i).slice(2, 46)}`,
          direction: i % 2 === 0 ? "inbound" as const : "outbound" as const,
          score: 100
        })),
        registered: [...this.provers],
        fetched: 0,
        given: 0
      },
      forest: { blocks: [], proofs: [], heaviest: [], updates: [] }
    }
  }

  /** Lets time pass, and returns what changed. */
  advance(milliseconds: number): ReadonlyArray<Change> {
    this.#now += milliseconds
    const blocks = this.#makeBlocks()
    const proofs = [...this.#merge(), ...this.#finishProofs()]
    this.#fresh = proofs
    this.#startProofs()
    const update = this.#settle()
    const oldest = Math.max(1, this.#head - this.#options.shownBlocks + 1)
    const changes: Array<Change> = [this.#work()]
    if (blocks.length + proofs.length + update.length > 0) {
      const heaviest = this.#heaviest()
      changes.push(
        {
          event: "forest",
          data: { blocks, proofs, heaviest: heaviest.map(({ id }) => id), updates: update, dropped: [], oldest }
        },
        this.#chain(heaviest.at(-1)?.to ?? this.#tip),
        this.#settling((heaviest.at(-1)?.to ?? this.#tip) - this.#tip)
      )
      if (blocks.length > 0) changes.push(this.#price())
      if (update.length > 0) changes.push(this.#earnings())
    }
    return this.apply(changes)
  }

  /** Changes the state as told, for what a model of the protocol does not have: alarms, failing roles. */
  apply(changes: ReadonlyArray<Change>): ReadonlyArray<Change> {
    for (const change of changes) this.state = afterChange(this.state as never, change as never) as unknown as State
    return changes
  }

  #makeBlocks(): Forest["blocks"] {
    const due = Math.floor((this.#now - this.#options.startedAt) / blockTime)
    return Array.from({ length: due - this.#head }, () => {
      const number = ++this.#head
      const transfers = 1 + this.#random.integer(4)
      return {
        number,
        hash: idOf("block", number),
        at: this.#options.startedAt + number * blockTime,
        proverGas: String(50_000 * transfers),
        fees: String(28_464_948_410n * 50_000n * BigInt(transfers))
      }
    })
  }

  #add(from: number, to: number, provers: ReadonlyArray<Address>): Proof {
    const proof = {
      id: idOf("proof", from, to, provers.join()),
      from,
      to,
      system: this.#options.merges ? "ultrahonk" : "groth16",
      provers
    }
    this.#proofs.set(`${from}-${to}`, proof)
    return proof
  }

  /** Each idle prover takes the oldest block that too few provers have begun. */
  #startProofs(): void {
    let block = this.#tip + 1
    for (const prover of this.#random.choose(this.provers.length, this.provers.length)) {
      if (this.#growing.some((growing) => growing.prover === prover)) continue
      while ((this.#begun.get(block) ?? 0) >= this.#options.copies) block++
      if (block > this.#head) return
      this.#begun.set(block, (this.#begun.get(block) ?? 0) + 1)
      this.#growing = [...this.#growing, {
        prover,
        block,
        since: this.#now,
        takes: 5_000 + this.#random.integer(7_000)
      }]
    }
  }

  #finishProofs(): ReadonlyArray<Proof> {
    const isDone = ({ since, takes }: Growing) => since + takes <= this.#now
    const done = this.#growing.filter(isDone)
    this.#growing = this.#growing.filter((growing) => !isDone(growing))
    return done.map(({ block, prover }) => this.#add(block - 1, block, [this.provers[prover]!]))
  }

  /** Merges two neighbouring proofs of the same width, as in a binary tree. */
  #merge(): ReadonlyArray<Proof> {
    if (!this.#options.merges) return []
    return this.#fresh.flatMap(({ from, to }) => {
      const width = to - from
      const start = from - from % (2 * width)
      const left = this.#proofs.get(`${start}-${start + width}`)
      const right = this.#proofs.get(`${start + width}-${start + 2 * width}`)
      const isNew = width < 8 && !this.#proofs.has(`${start}-${start + 2 * width}`)
      return isNew && left !== undefined && right !== undefined
        ? [this.#add(start, start + 2 * width, [...left.provers, ...right.provers])]
        : []
    })
  }

  #heaviest(): ReadonlyArray<Proof> {
    const tree: Array<Proof> = []
    const widestFrom = (from: number) =>
      [8, 4, 2, 1].map((width) => this.#proofs.get(`${from}-${from + width}`)).find((proof) => proof !== undefined)
    for (let next = widestFrom(this.#tip); next !== undefined; next = widestFrom(next.to)) tree.push(next)
    return tree
  }

  #settle(): Forest["updates"] {
    const tree = this.#heaviest()
    const to = tree.at(-1)?.to ?? this.#tip
    if (to - this.#tip < this.#options.blocksPerUpdate) return []
    const from = this.#tip
    this.#tip = to
    const provers = tree.flatMap((proof) => proof.provers)
    this.#credited += BigInt(provers.filter((prover) => prover === this.provers[0]).length) * 2_846_494_841_000_000n
    return [
      {
        from,
        to,
        transaction: idOf("update", to),
        submitter: this.provers[this.#random.integer(this.provers.length)]!,
        provers,
        l1Block: 20 + Math.floor((this.#now - this.#options.startedAt) / 2_000),
        at: this.#now
      } as Forest["updates"][number]
    ]
  }

  #chain(provenTo: number): Change {
    const ref = (number: number) => ({ number, hash: idOf("block", number) })
    const first = Math.floor(this.#tip / interval) + 1
    const checkpoints = Array.from(
      { length: Math.max(0, Math.floor((this.#head - 2) / interval) - first + 1) },
      (_, i) => ({
        number: (first + i) * interval,
        registeredAt: this.#options.startedAt + (first + i) * interval * blockTime + 6_000
      })
    )
    return {
      event: "chain",
      data: {
        head: ref(this.#head),
        provenTo: ref(provenTo),
        tip: ref(this.#tip),
        l1Block: 20 + Math.floor((this.#now - this.#options.startedAt) / 2_000),
        checkpoints,
        waiting: checkpoints.length
      }
    }
  }

  #work(): Change {
    const own = this.#growing.filter(({ prover }) => prover === 0)
    const others = this.#growing.filter(({ prover }) => prover > 0)
    const stages = ["witness", "step 3 of 7", "step 5 of 7", "step 7 of 7", "verification"]
    return {
      event: "work",
      data: {
        hosts: [{ name: "this host", slots: 2, busy: own.length, draining: false }],
        running: own.map(({ block, since, takes }) => {
          const fraction = Math.min(0.99, (this.#now - since) / takes)
          return {
            kind: "block",
            block,
            host: "this host",
            stage: stages[Math.floor(fraction * stages.length)]!,
            fraction,
            since
          }
        }),
        elsewhere: others.map(({ block, prover }) => ({ prover: this.provers[prover]!, from: block - 1, to: block })),
        waiting: 0,
        quarantined: 0,
        idle: own.length < 2 ? "no block waits for a proof" : null
      }
    }
  }

  #settling(proven: number): Change {
    const isRace = proven > 0
    return {
      event: "settling",
      data: {
        activity: isRace
          ? `waits for ${this.#options.blocksPerUpdate - proven} more proven blocks`
          : "no block is proven",
        waits: true,
        until: null,
        phase: isRace ? "race" : "idle",
        phaseEndsAt: isRace ? this.#now + 3_600_000 * 4.2 : null,
        holder: null,
        redundancy: this.#tip > 0
          ? { activity: "collects its own proofs of the last update", endsAt: this.#now + 1_900_000 }
          : null,
        sending: null
      }
    }
  }

  #price(): Change {
    const unproven = 125_000 * (this.#head - this.#tip)
    return {
      event: "price",
      data: {
        block: this.#head,
        price: String(28_464_948_410n + BigInt(unproven) * 900n),
        reservationPrice: "21000000000",
        signal: 1,
        unproven: String(unproven),
        flagging: null
      }
    }
  }

  #earnings(): Change {
    if (this.#credited - this.#claimed > 10n ** 17n) this.#claimed = this.#credited
    return {
      event: "earnings",
      data: {
        expected: "4846494841000000",
        credited: String(this.#credited),
        claimable: String(this.#credited - this.#claimed),
        claimed: String(this.#claimed),
        claiming: explainClaiming({
          _tag: "TooLittle",
          claimable: this.#credited - this.#claimed,
          claimAtLeast: 10n ** 17n
        }),
        balance: "9998231400000000000",
        profit: this.#profit,
        audit: { l1Block: this.state.chain?.l1Block ?? 20, agrees: true, reason: null }
      }
    }
  }
}
