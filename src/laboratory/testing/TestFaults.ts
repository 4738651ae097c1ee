/**
 * The faults that a test can cause in its rollup. Each one is a switch of the models.
 */
import { Context, Effect, type Layer, Ref, Schema } from "effect"
import { inspect } from "node:util"
import type { Address } from "../../domain/Hash.ts"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import type { ProofSystem } from "../../proofs/ProofSystem.ts"
import { reorganise } from "../ModelFaults.ts"
import { MemoryNetwork } from "../MemoryGossip.ts"
import { ModelLedger } from "../ModelLedger.ts"
import type { Lockstep } from "./Lockstep.ts"
import { SystemOption } from "./Releases.ts"
import type { TestProver } from "./TestProver.ts"
import { expecting, type TestWorld } from "./TestWorld.ts"

/** Something that all provers depend on. It runs at first. */
interface Server {
  readonly stop: Effect.Effect<void>
  readonly start: Effect.Effect<void>
}

type Group = ReadonlyArray<Pick<TestProver, "account">>

export interface TestFaults {
  /**
   * Parts the provers' network, so that a prover hears only those of its own group. The provers that no group names
   * form one more. All still reach L1 and the ledger. A new partition replaces the one before.
   */
  readonly partition: (...groups: ReadonlyArray<Group>) => Effect.Effect<void>
  /** Ends the partition. */
  readonly heal: Effect.Effect<void>
  /** While it is stopped, L1 answers no prover. It still makes blocks, so its deadlines pass. */
  readonly l1: Server
  /** While it is stopped, no prover gets the rollup's new blocks or their witnesses. L1 still gets the checkpoints. */
  readonly ledger: Server
  /**
   * Replaces L1's newest blocks. Their transactions are lost until their senders send them again, except for the
   * provers' registrations. It cannot take back an upgrade, or a revert of checkpoints.
   */
  readonly reorganise: (depth: number) => Effect.Effect<void>
  /**
   * Installs contracts with new verifying keys at once, and with another proof system if one is given. L1 then refuses
   * the proofs of each prover until its own `upgrade`. A prover that starts later has the new keys.
   */
  readonly upgrade: <E = never>(
    options?: { readonly proofSystem?: Layer.Layer<ProofSystem, E> }
  ) => Effect.Effect<void, E>
}

const UpgradeOptions = Schema.Struct({ proofSystem: SystemOption })

const serverBehind = (isStopped: Ref.Ref<boolean>): Server => {
  return { stop: Ref.set(isStopped, true), start: Ref.set(isStopped, false) }
}

/** @param names of the provers in the network, by account */
export const faultsOf = (
  { isL1Stopped, models, releases }: TestWorld,
  inStep: Lockstep,
  names: ReadonlyMap<Address, string>
): TestFaults => {
  const { connect } = Context.get(models, MemoryNetwork)
  const isGroup = (group: unknown): boolean =>
    Array.isArray(group) && group.every((prover) => names.has(prover?.account))
  const partition: TestFaults["partition"] = Effect.fnUntraced(function*(...groups: ReadonlyArray<Group>) {
    yield* expecting(
      groups.every(isGroup),
      "`partition` takes lists of this rollup's provers, such as `[alice], [bob]`"
    )
    const members = groups.flatMap((group, side) => group.map(({ account }) => [names.get(account), side] as const))
    const sides = new Map(members)
    yield* expecting(sides.size === members.length, "`partition` names a prover twice: put each into one group")
    yield* inStep(connect((left, right) => sides.get(left) === sides.get(right)))
  })
  return {
    partition,
    heal: partition(),
    l1: serverBehind(isL1Stopped),
    ledger: serverBehind(Context.get(models, ModelLedger).sick),
    reorganise: Effect.fnUntraced(function*(depth) {
      const failed = `cannot replace ${inspect(depth)} blocks of L1`
      yield* expecting(Number.isInteger(depth) && depth > 0, `${failed}: give a whole number from 1 on, such as 3`)
      // No one would send a registration again.
      const replacing = reorganise(depth, ({ transaction }) => transaction.call.kind === "join")
      const isReplaced = yield* inStep(Effect.provideContext(replacing, models))
      yield* expecting(isReplaced, `${failed}, because they have an upgrade or a revert: choose a smaller depth`)
    }),
    upgrade: Effect.fnUntraced(function*(options = {}) {
      yield* Effect.orDie(decodeConfiguration(UpgradeOptions, "the options of `upgrade`")(options))
      yield* inStep(Effect.provideContext(releases.upgrade(options.proofSystem), models))
    })
  }
}
