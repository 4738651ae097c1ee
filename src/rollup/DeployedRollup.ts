/**
 * A deployed rollup: its configuration, with the files that `lignum deploy` wrote beside it.
 */
import { Effect } from "effect"
import { dirname, resolve } from "node:path"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { defaultConfirmations, readJoinFile } from "../chains/JoinFile.ts"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { openRollupAccount } from "./RollupAccount.ts"
import { readRollupFile } from "./RollupFile.ts"

/** Reads a rollup that was deployed with `lignum deploy --config path`. */
export const readDeployedRollup = Effect.fn("readDeployedRollup")(function*(path: string) {
  const at = (name: string) => resolve(dirname(resolve(path)), name)
  const file = yield* readRollupFile(path)
  const { l1, rollup } = yield* readJoinFile(at("join.json"))
  return {
    ...rollup,
    genesis: file.genesis,
    keys: at(file.proofSystems[0].keys),
    ledger: file.ledger,
    url: file.l1.url,
    deployment: yield* readDeployment(at("join.json")),
    // The account that paid for the deployment also pays for the rollup's transactions.
    ...yield* openRollupAccount(file, at),
    confirmations: l1.confirmations ?? defaultConfirmations,
    /** Returns the path of a file beside the configuration. */
    at
  }
})
export type DeployedRollup = Effect.Success<ReturnType<typeof readDeployedRollup>>

/** The URL at which provers read the rollup's ledger. */
export const ledgerUrlOf = ({ ledger }: DeployedRollup, path: string) =>
  ledger === undefined
    ? Effect.fail(
      new ConfigurationUnusable({ path, reason: "`ledger` is missing: add the URL at which provers read the blocks, and run `lignum deploy` again" })
    )
    : Effect.succeed(ledger.url)
