import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Abi, encodeAbiParameters, encodeEventTopics } from "viem"
import { toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import {
  checkpointRegistryAbi,
  creditKinds,
  feeSignalAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi
} from "../../../src/chains/l1/contracts/abi.ts"
import {
  decodeEvents,
  decodeEventsYielding,
  type TimedLog,
  topicsOf
} from "../../../src/chains/l1/logs/EventDecoder.ts"

const alice = toAddress(`0x${"a1".repeat(20)}`)
const bob = toAddress(`0x${"b0".repeat(20)}`)

/** A log as L1 would give it. */
const log = (abi: Abi, eventName: string, args: Record<string, unknown>): TimedLog => {
  const item = abi.find((each) => each.type === "event" && each.name === eventName)
  if (item?.type !== "event") throw new Error(`no event ${eventName}`)
  const data = item.inputs.filter((input) => input.indexed !== true)
  return {
    address: alice,
    blockHash: toHex32(1n),
    blockNumber: 7n,
    data: encodeAbiParameters(data, data.map((input) => args[input.name!])),
    blockTimestamp: 84n,
    logIndex: 0,
    removed: false,
    topics: encodeEventTopics({ abi, eventName, args } as never),
    transactionHash: toHex32(2n),
    transactionIndex: 0
  } as unknown as TimedLog
}

/** What an event says, without where it stands. */
const said = (abi: Abi, eventName: string, args: Record<string, unknown>): object => {
  const [event] = decodeEvents([log(abi, eventName, args)])
  const { at, ...rest } = { ...event! }
  assert.strictEqual(at.block, 7)
  return rest as object
}

describe("events", () => {
  it("ST-6: turns and provers", () => {
    assert.deepEqual(
      said(stateUpdateAbi, "UpdatedInTurn", { toNumber: 9n, turn: 3n, holder: alice, submitter: bob, bounty: 4n }),
      {
        _tag: "UpdatedInTurn",
        to: 9,
        turn: 3,
        holder: alice,
        submitter: bob,
        bounty: 4n
      }
    )
    assert.deepEqual(said(proverRegistryAbi, "ProverRegistered", { prover: alice, position: 2n }), {
      _tag: "ProverRegistered",
      prover: alice,
      position: 2
    })
    assert.deepEqual(said(proverRegistryAbi, "ProverLeft", { prover: alice, moved: bob, unlocksAt: 5n }), {
      _tag: "ProverLeft",
      prover: alice,
      moved: bob,
      unlocksAt: 5n
    })
    assert.deepEqual(said(proverRegistryAbi, "BondReturned", { prover: alice, amount: 8n }), {
      _tag: "BondReturned",
      prover: alice,
      amount: 8n
    })
  })

  it("CP-4: a revert", () => {
    assert.deepEqual(
      said(checkpointRegistryAbi, "CheckpointsReverted", {
        generation: 2,
        headId: toHex32(9n),
        headNumber: 4n,
        tipNumber: 5n
      }),
      { _tag: "CheckpointsReverted", generation: 2, head: toHex32(9n), headNumber: 4, tip: 5 }
    )
  })

  it("RW-7: what leaves a reserve", () => {
    assert.deepEqual(said(rewardVaultAbi, "Released", { reserve: 1, firstNumber: 4n, lastNumber: 6n, amount: 8n }), {
      _tag: "Released",
      reserve: "protocol",
      firstBlock: 4,
      lastBlock: 6,
      amount: 8n
    })
    assert.deepEqual(said(rewardVaultAbi, "Lapsed", { amount: 9n }), { _tag: "Lapsed", amount: 9n })
  })

  it("ST-6: a missed turn; what is lost may be more than one block's prover gas", () => {
    assert.deepEqual(said(rewardVaultAbi, "TurnMissed", { turn: 2n, holder: bob, lost: 1n << 79n }), {
      _tag: "TurnMissed",
      turn: 2,
      holder: bob,
      lost: 1n << 79n
    })
  })

  it("RW-4: redundancy turns", () => {
    const toHash = toHex32(3n)
    assert.deepEqual(
      said(stateUpdateAbi, "RedundancyOpened", {
        toHash,
        holder: bob,
        closesAt: 3_600n,
        provers: [alice, bob],
        shares: [5n, 0n]
      }),
      { _tag: "RedundancyOpened", to: toHash, holder: bob, closesAt: 3_600n, provers: [alice, bob], shares: [5n, 0n] }
    )
    assert.deepEqual(said(stateUpdateAbi, "RedundancyProven", { toHash, holder: bob, system: 1, earned: 5n }), {
      _tag: "RedundancyProven",
      to: toHash,
      holder: bob,
      system: 1,
      earned: 5n
    })
  })

  it("FM-3: flags and what comes of them", () => {
    assert.deepEqual(said(feeSignalAbi, "Flagged", { epoch: 9, prover: alice, weight: 2n, gathered: 5n, total: 10n }), {
      _tag: "Flagged",
      epoch: 9n,
      prover: alice,
      weight: 2n,
      gathered: 5n,
      total: 10n
    })
    assert.deepEqual(said(feeSignalAbi, "MultiplierRaised", { epoch: 9, multiplier: 1_250_000n }), {
      _tag: "MultiplierRaised",
      epoch: 9n,
      multiplier: 1_250_000n
    })
  })

  it("CP-4: a revert", () => {
    const headId = toHex32(4n)
    assert.deepEqual(
      said(checkpointRegistryAbi, "CheckpointsReverted", { generation: 2, headId, headNumber: 4n, tipNumber: 6n }),
      {
        _tag: "CheckpointsReverted",
        generation: 2,
        head: headId,
        headNumber: 4,
        tip: 6
      }
    )
  })
})

describe("RW-14: stretches", () => {
  const paid = (number, account, blocks) => log(rewardVaultAbi, "StretchPaid", { number, account, blocks })
  const credit = (number, account, kind) => {
    return log(rewardVaultAbi, "Credited", { number, account, kind: creditKinds.indexOf(kind), amount: 5n })
  }
  const blocksIn = (events) => events.map(({ _tag, blocks }) => [_tag, blocks])

  it("only the credits for a stretch's proofs have its number of blocks", () => {
    const late = { ...credit(9n, bob, "leaf"), transactionHash: toHex32(3n) }
    const events = decodeEvents([
      paid(5n, alice, 5n),
      credit(5n, alice, "leaf"),
      credit(5n, alice, "bonus"),
      paid(6n, alice, 1n),
      credit(6n, alice, "leaf"),
      paid(9n, bob, 3n),
      credit(9n, bob, "leaf"),
      credit(9n, bob, "merge"),
      late
    ])
    const expected = [5, 5, undefined, 3, undefined, undefined]
    assert.deepEqual(blocksIn(events), expected.map((blocks) => ["Credited", blocks]))
  })

  it("a debt has the blocks of its own stretch, which the vault reports after it", () => {
    const short = log(rewardVaultAbi, "PotShort", { number: 9n, proverFees: 5n, pot: 0n })
    assert.deepEqual(blocksIn(decodeEvents([paid(5n, alice, 5n), short, paid(9n, bob, 4n)])), [["PotShort", 4]])
  })

  it.effect("no credit loses its blocks between two portions of logs", () =>
    Effect.gen(function*() {
      const pairs = Array.from({ length: 200 }, () => [paid(9n, bob, 3n), credit(9n, bob, "leaf")]).flat()
      const [, ...events] = yield* decodeEventsYielding([credit(1n, alice, "leaf"), ...pairs])
      assert.deepEqual(blocksIn(events), Array(200).fill(["Credited", 3]))
    }))

  it("a filter for credits matches both logs", () => {
    assert.sameMembers(
      topicsOf(["Credited"]),
      [paid(9n, bob, 3n), credit(9n, bob, "leaf")].map(({ topics }) => topics[0])
    )
  })

  const opened = (sizes) => {
    const abi = stateUpdateAbi.filter(({ inputs }) => inputs?.some(({ name }) => name === "stretches"))
    const stretches = sizes.map((blocks, i) => {
      return { blocks, prover: [alice, bob][i], proverFees: 1n, proverGas: 1n, shortfall: 0n }
    })
    return said(abi, "RedundancyOpened", {
      toHash: toHex32(4n),
      holder: bob,
      closesAt: 9n,
      stretches,
      shares: [7n, 8n]
    })
  }

  it("a redundancy turn lists each block of its stretches", () => {
    assert.deepInclude(opened([2n, 1n]), { provers: [alice, alice, bob], shares: [7n, 7n, 8n] })
  })

  it("a false log cannot fill the memory", () => assert.throws(() => opened([2n ** 31n, 1n]), /out of range/))
})
