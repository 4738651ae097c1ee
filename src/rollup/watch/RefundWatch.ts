/**
 * Raises `RefundTooLow` while an update takes more gas than the settlement fund refunds (RW-11).
 *
 * For a rollup's own verifier, the simulation on L1 needs `market.verifierGas`. Without that field, the alarm may rest
 * on receipts alone, and then says so.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Duration, Effect, Schema, Struct } from "effect"
import { dirname, resolve } from "node:path"
import type { PublicClient } from "viem"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { buildContracts } from "../../chains/l1/contracts/ContractBuild.ts"
import { readRefundFacts, type StatedVerifier } from "../../chains/l1/gas/RefundGap.ts"
import type { L1Fork } from "../../domain/fees/ForkGas.ts"
import { findGap, type FoundGap, type GasSimulation } from "../../domain/fees/RefundCover.ts"
import type { Address } from "../../domain/Hash.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { StatedRollup } from "../config/RollupFile.ts"
import { simulationOf } from "../refund/Refunds.ts"

const Stated = Schema.Struct(Struct.pick(StatedRollup.fields, ["market", "proofSystems"]))

/** Reads the verifiers' stated gas from `rollup.json`. Only the team has that file, so it may be missing. */
const readStated = (config: string): Effect.Effect<ReadonlyArray<StatedVerifier>> =>
  Effect.gen(function*() {
    const { market, proofSystems } = yield* decodeDocument(Stated, yield* readDocument(config), "ignore")
    if (market?.verifierGas === undefined) return []
    const systems = yield* Effect.forEach(proofSystems, ({ keys }) => readSystem(resolve(dirname(config), keys)))
    return systems.map((system) => ({ system, verifierGas: market.verifierGas }))
  }).pipe(Effect.orElseSucceed(() => []), Effect.provide(NodeServices.layer))

interface Watched {
  readonly client: PublicClient
  readonly url: string
  readonly join: JoinFile
  readonly config: string | undefined
}

/** Returns a function that builds the contracts and simulates an update's gas on L1, or gives undefined on failure. */
const simulationOn =
  ({ join: { chainId, rollup: { parameters } }, url }: Watched): GasSimulation => (facts, verifier) =>
    buildContracts().pipe(
      Effect.flatMap((contracts) => simulationOf({ chainId, contracts, parameters, url })(facts, verifier)),
      Effect.orElseSucceed(() => undefined),
      Effect.provide(NodeServices.layer)
    )

export type LowRefund = FoundGap & { readonly fork: L1Fork }

type Finding = Effect.Effect<LowRefund | undefined, Error>

/** Returns by how much an update's gas exceeds its refund, with L1's fork, or undefined if no gap is found. */
export const findLowRefund = (watched: Watched, before?: LowRefund): Finding =>
  Effect.gen(function*() {
    const { client, config, join } = watched
    const stated = config === undefined ? [] : yield* readStated(config)
    const facts = yield* readRefundFacts({
      client,
      deployment: join,
      stated,
      checkpointInterval: join.rollup.checkpointInterval
    })
    if (facts === undefined) return undefined
    const gap = yield* findGap(facts, simulationOn(watched), before)
    return gap && { fork: facts.fork, ...gap }
  })

/** Checks the refund rarely, and at once after an upgrade. A check takes many requests, and its remedy takes days. */
export class RefundWatch {
  readonly #find: (before?: LowRefund) => Finding
  readonly #alarms: Alarms["Service"]
  readonly #pause: number
  #last: { readonly stateUpdate: Address; readonly dueAt: number } | undefined
  #found: LowRefund | undefined

  constructor(find: (before?: LowRefund) => Finding, alarms: Alarms["Service"], pause: Duration.Duration) {
    this.#find = find
    this.#alarms = alarms
    this.#pause = Duration.toMillis(pause)
  }

  /** Checks the refund if that is due. After a failure, the alarm stays as it is, and the next check comes sooner. */
  readonly check = Effect.fnUntraced(function*(this: RefundWatch, stateUpdate: Address): Effect.fn.Return<void> {
    const now = yield* uptime
    if (this.#last?.stateUpdate === stateUpdate && now < this.#last.dueAt) return
    if (this.#last?.stateUpdate !== stateUpdate) this.#found = undefined
    const isChecked = yield* Effect.isSuccess(Effect.flatMap(this.#find(this.#found), (found) => {
      this.#found = found
      return this.#alarms.observe("the refund", found && { _tag: "RefundTooLow", ...Struct.omit(found, ["verifier"]) })
    }))
    this.#last = { stateUpdate, dueAt: now + (isChecked ? this.#pause : this.#pause / 6) }
  })
}
