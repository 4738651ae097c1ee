/**
 * Says how much of the rollup's history L1's providers keep. A node needs none of the old logs.
 */
import { Effect } from "effect"
import { checkHistory } from "../../chains/l1/account/History.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import type { Check } from "./Check.ts"

export const historyCheck = (contracts: RollupContracts): Check => ({
  subject: "the logs on L1",
  needs: "the contracts",
  look: Effect.undefined,
  remark: checkHistory(contracts).pipe(
    Effect.as(undefined),
    Effect.timeout("30 seconds"),
    Effect.catch((error) =>
      Effect.succeed(
        error._tag === "LogsMissing"
          ? `${error.finding}. Only \`lignum rewards\` and \`lignum updates explain\` need older ones`
          : `it is not known how far back they reach: ${error.message}`
      )
    )
  )
})
