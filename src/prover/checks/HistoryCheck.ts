/**
 * Says how much of the rollup's history L1's providers keep. A node needs none of the old logs.
 */
import { Effect } from "effect"
import { checkHistory } from "../../chains/l1/account/HistoryQueries.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import type { Check } from "./Check.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"

/** Returns the check that remarks if the providers lack the rollup's old logs. It never raises an alarm. */
export const historyCheck = (contracts: RollupContracts): Check => ({
  subject: "the logs on L1",
  needs: "the contracts",
  look: Effect.undefined,
  remark: checkHistory(contracts).pipe(
    Effect.as(undefined),
    Effect.timeout("30 seconds"),
    Effect.catch((error) =>
      error._tag === "LogsMissing"
        ? Effect.succeed(
          `${error.finding}. Only \`lignum statement\`, \`rewards\` and \`updates explain\` need older ones`
        )
        : new Unchecked({ reason: `L1 did not tell how far back they reach: ${error.message}` })
    )
  )
})
