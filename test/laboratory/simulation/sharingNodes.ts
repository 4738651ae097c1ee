/** Whole nodes that share proofs on one network, and what L1 has paid them. */
import { Context, Duration, Effect, Redacted, Ref, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { explainIdle } from "../../../src/domain/planning/Idle.ts"
import { MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { HintSigner, makeHintSigner } from "../../../src/prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { makeOperator } from "./EagerOperator.ts"
import { said, until } from "./world.ts"

const keys = ["0x01", "0x02", "0x03"].map((key) => pad(key, { size: 32 }))
export const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))
export const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
export const proofs = { blockTime: () => Duration.seconds(2), capacity: 2 }

export const operatorOf = (i, settling, more = {}) =>
  makeOperator({
    name: `prover-${i}`,
    account: accounts[i],
    proofs,
    settling: { redundancy: false, ...settling },
    ...more
  })

/** Makes an operator's start join the network. */
export const connected = (i) =>
  Effect.fnUntraced(function*(operator) {
    const start = operator.start.pipe(
      Effect.provideService(ProofGossip, yield* (yield* MemoryNetwork).join(operator.name)),
      Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[i])))
    )
    return { ...operator, start }
  })

export const startSharing = (i, settling, more = {}) =>
  operatorOf(i, settling, more).pipe(Effect.flatMap(connected(i)), Effect.tap(({ start }) => start))

const first = (stream) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)
export const alarmsOf = ({ alarms }) => Effect.map(first(alarms.changes), (all) => all.map(({ cause }) => cause._tag))
export const idleOf = ({ roles }) =>
  Effect.map(first(Context.get(roles, TreePlanner).changes()), ({ idle }) => explainIdle(idle))
export const begunBy = ({ prover }) => Ref.get(prover.begun)
export const tip = Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number ?? 0)
export const settledTo = (number) =>
  until(`block ${number} is settled`, Effect.map(tip, (at) => at >= number), { every: "5 seconds" })
export const paidBlocks = ({ account }) =>
  Effect.map(
    said("Credited"),
    (all) => all.flatMap((credit) => credit.account === account && credit.kind === "leaf" ? [credit.block] : [])
  )
