/**
 * The contracts' events as the L1 provider gives them, which may be none that the contracts ever said.
 */
import { Context, Effect, Option } from "effect"
import {
  type Abi,
  type AbiEvent,
  type AbiParameter,
  encodeAbiParameters,
  encodeEventTopics,
  formatLog,
  type Hex,
  numberToHex,
  type RpcLog
} from "viem"
import { BlockHash, toHex32 } from "../../../../src/domain/Hash.ts"
import {
  checkpointRegistryAbi,
  feeSignalAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi
} from "../../../../src/chains/l1/contracts/abi.ts"
import { decodeEvents, type TimedLog } from "../../../../src/chains/l1/logs/EventDecoder.ts"
import type { CheckpointRegistered, L1Event, ValidatorSetChanged } from "../../../../src/chains/l1/logs/Events.ts"
import { L1, type L1Block } from "../../../../src/chains/l1/L1.ts"
import type { Decoder } from "../Decoder.ts"
import { accountOf, startNode } from "./node.ts"

const abi: Abi = [...checkpointRegistryAbi, ...proverRegistryAbi, ...stateUpdateAbi, ...rewardVaultAbi, ...feeSignalAbi]
const eventsOf = abi.filter((item): item is AbiEvent => item.type === "event")

/** L1 as another program would have it, with one more block than there is. */
const longer = (l1: typeof L1.Service) => {
  let last: (L1Block & { readonly events: ReadonlyArray<L1Event> }) | undefined
  return {
    append: (block: typeof last) => void (last = block),
    port: L1.of({
      ...l1,
      latest: Effect.suspend(() => last === undefined ? l1.latest : Effect.succeed(last)),
      block: (number) =>
        Effect.suspend(() => last?.number === number ? Effect.succeed(Option.some<L1Block>(last)) : l1.block(number)),
      events: (from, to) =>
        Effect.map(
          l1.events(from, to),
          (all) => last !== undefined && from <= last.number && last.number <= to ? [...all, ...last.events] : all
        )
    })
  }
}

/** Arguments that an event of the running rollup could have. */
const argumentsFrom = (history: ReadonlyArray<L1Event>, toHash: Hex) => {
  const registered = history.findLast((event): event is CheckpointRegistered => event._tag === "CheckpointRegistered")!
  const validators = history.findLast((event): event is ValidatorSetChanged => event._tag === "ValidatorSetChanged")!
  const { certificate, checkpoint } = registered
  const named: Readonly<Record<string, unknown>> = {
    id: checkpoint.id,
    checkpointId: checkpoint.id,
    headId: checkpoint.parent,
    parentId: checkpoint.id,
    blockHash: toHash,
    stateRoot: checkpoint.stateRoot,
    signers: certificate.signers,
    signature: certificate.signature,
    keys: `0x${validators.validators.publicKeys.map((key) => key.slice(2)).join("")}`,
    fromHash: history.find((event): event is CheckpointRegistered => event._tag === "CheckpointRegistered")!.checkpoint
      .blockHash,
    toHash,
    toNumber: 4n,
    number: 16n,
    reserve: 1,
    system: 1,
    kind: 1
  }
  return ({ name = "", type }: AbiParameter): unknown => {
    if (name in named) return named[name]
    if (type === "address") return accountOf(1)
    if (type === "address[]") return [accountOf(1), accountOf(2)]
    if (type === "uint256[]") return [5n, 7n]
    if (name === "stretches") {
      return [1, 2].map((each) => ({
        blocks: 2n,
        prover: accountOf(each),
        proverFees: 2n,
        proverGas: 2n,
        shortfall: 0n
      }))
    }
    return /^uint(8|16|32|40|48)$/.test(type) ? 2 : 2n
  }
}

export const l1Events: Decoder = {
  name: "l1-events",
  source: "the L1 provider: logs of the contracts, up to what all roles make of them",
  open: Effect.gen(function*() {
    let l1: ReturnType<typeof longer> | undefined
    const { check, events, operator, proofs } = yield* startNode({
      ports: (ports) =>
        Effect.sync(() => {
          l1 = longer(Context.get(ports, L1))
          return Context.add(ports, L1, l1.port)
        }),
      poll: "1 second"
    })
    const head = yield* Effect.orDie(Context.get(operator.ports, L1).latest)
    const number = head.number + 1
    const valueOf = argumentsFrom(events, proofs[3]!.statement.to.hash)
    const logs = eventsOf.map((item, logIndex) => {
      const args = Object.fromEntries(item.inputs.map((input) => [input.name, valueOf(input)]))
      const data = item.inputs.filter(({ indexed }) => indexed !== true)
      return {
        address: accountOf(9),
        blockHash: toHex32(1n),
        blockNumber: numberToHex(number),
        blockTimestamp: numberToHex(head.timestamp + 1n),
        data: encodeAbiParameters(data, data.map(valueOf)),
        logIndex: numberToHex(logIndex),
        removed: false,
        topics: encodeEventTopics({ abi: [item], eventName: item.name, args } as never),
        transactionHash: toHex32(2n),
        transactionIndex: "0x0"
      }
    })
    /** An update to another block than the next ones. */
    const updateTo = (toNumber: bigint) => {
      const at = eventsOf.findIndex(({ name }) => name === "StateUpdated")
      return [{ ...logs[at]!, data: logs[at]!.data.replace(toHex32(4n).slice(2), toHex32(toNumber).slice(2)) }]
    }
    /** A successor that takes office later than any `Date`. */
    const distantSuccessor = logs.filter((_, i) => eventsOf[i]!.name === "SuccessorNamed").map((log) => ({
      ...log,
      data: toHex32(1n << 63n)
    }))
    const update = logs.filter((_, i) => /Updated|Credited|Reserved|Redundancy|Lapsed/.test(eventsOf[i]!.name))
    let forks = 0n
    return {
      samples: [...logs.map((log) => [log]), update, logs],
      mended: [updateTo(2n ** 31n), updateTo(2n ** 53n - 1n), distantSuccessor],
      words: [accountOf(1), accountOf(2), ...proofs.slice(0, 12).map(({ statement }) => statement.to.hash)],
      use: Effect.fnUntraced(function*(bytes) {
        const read = yield* Effect.try((): ReadonlyArray<L1Event> =>
          decodeEvents((JSON.parse(Buffer.from(bytes).toString()) as ReadonlyArray<RpcLog>).map((log): TimedLog => {
            const formatted = formatLog(log)
            return { ...formatted, blockTimestamp: BigInt(formatted.blockTimestamp!) }
          }))
        )
        // Each case takes the place of the one before.
        l1!.append({
          number,
          hash: BlockHash.make(toHex32(1_000n + forks++)),
          timestamp: head.timestamp + 1n,
          events: read
        })
        yield* Effect.sleep("3 seconds")
        yield* check
      })
    }
  })
}
