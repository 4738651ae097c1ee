/**
 * Runs the poster on the real L1, with a real account.
 */
import { Effect, Layer } from "effect"
import type { PaidContracts } from "../../chains/l1/account/Registration.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import type { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { L1Client } from "../../chains/l1/L1Client.ts"
import { layerPayer } from "../../chains/l1/account/Payer.ts"
import { PostingGetters } from "./PostingGetters.ts"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import type { WithMarket } from "../../domain/contracts/MarketRules.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { CheckpointSource } from "./CheckpointSource.ts"
import { type FeeAlarmOptions, watchFees } from "./FeeAlarm.ts"
import { layerLedgerCheckpoints } from "./LedgerCheckpoints.ts"
import { Poster, type PosterSettings } from "./Poster.ts"

/** What limits the deposits into the settlement fund, even if an L1 provider lies. */
export interface FundTerms {
  readonly parameters: WithMarket
  readonly advance: bigint
}

/** Fails if `parameters` or `advance` is missing. A JavaScript caller has no compiler that demands them. */
export const expectFundTerms = (options: Partial<FundTerms>): Effect.Effect<void, ConfigurationUnusable> => {
  const missing = (["parameters", "advance"] as const).find((name) => options[name] === undefined)
  const reason = "this option is missing, so a lying L1 provider could make the program deposit too much. " +
    "Pass the fields of `readDeployedRollup`"
  return missing === undefined ? Effect.void : Effect.fail(new ConfigurationUnusable({ path: missing, reason }))
}

export interface PosterOptions
  extends PaidContracts, Omit<PosterSettings, "deployment" | keyof FundTerms>, FundTerms, FeeAlarmOptions
{
  /**
   * Waits until a certified checkpoint continues L1's head, and returns a chain from that head. It is interrupted when
   * the head or the validators change. Default: the ledger's checkpoints.
   */
  readonly waiting?: ((head: CheckpointId) => Effect.Effect<ReadonlyArray<CertifiedCheckpoint>>) | undefined
}

/** Runs a poster on the real L1, with checkpoints from `source`. */
export const postFrom = <R>(source: Layer.Layer<CheckpointSource, never, R>, options: PosterOptions) => {
  const { deployment, url } = options
  const onL1 = Layer.merge(layerPayer(options), PostingGetters.layer(deployment)).pipe(
    Layer.provide(L1Client.layer(url, deployment))
  )
  const poster = Poster.layer(options).pipe(Layer.provide(source), Layer.provide(onL1))
  return Effect.provide(Poster.use(({ paid }) => watchFees(options, deployment.vault, paid)), poster)
}

/**
 * The wait of a caller that supplies checkpoints. It counts as idle, because only the caller knows whether it has
 * blocks.
 */
const wait = Effect.succeed({ text: "the program's next certified checkpoint", isIdle: true })

/**
 * Posts the checkpoints that continue the registry's head, several in one L1 block. After a revert (CP-4), it posts
 * those that replace the reverted ones. Only other posters of the rollup may send from the account meanwhile.
 *
 * The account owes the prover fees of all blocks up to a checkpoint, minus everything that any account ever paid for
 * blocks. So the fees of blocks that were dropped after a revert count towards those of the blocks that replace them.
 * If the contracts have a settlement fund, it keeps that at the advance plus the cost of the blocks that wait (RW-11).
 */
export const postCheckpoints = (
  options: PosterOptions
): Effect.Effect<never, ConfigurationUnusable, L1 | LedgerSource | RollupView> =>
  Effect.andThen(
    expectFundTerms(options),
    options.waiting === undefined
      ? postFrom(layerLedgerCheckpoints(options.checkpointInterval), options)
      : postFrom(Layer.succeed(CheckpointSource, { after: options.waiting, wait }), options)
  )
