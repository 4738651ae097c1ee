/**
 * Checks whether the active contract accepts proofs with the node's keys, and whether the node is ready for a scheduled
 * successor (ST-10, ST-11).
 */
import { Array, Effect } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import type { ProviderUrls } from "../../chains/l1/Providers.ts"
import type { Condition } from "../../domain/Condition.ts"
import { prepareUpgrade } from "../../domain/conditions/ChainConditions.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { type KeyFolder, keysOnL1, type TakenKeys } from "../node/KeysOnL1.ts"
import { keyFolders, type NodeConfig } from "../node/NodeConfig.ts"
import type { Caution, Check } from "./Check.ts"
import { expectKeyFolder } from "./FileChecks.ts"

const pathsOf = (folders: ReadonlyArray<KeyFolder>): string => folders.map(({ folder }) => folder).join(" and ")

/** Formats Unix time in seconds as an ISO 8601 date and time. */
const dateOf = (seconds: bigint): string => new Date(1_000 * Number(seconds)).toISOString()

const withoutExpired = ({ next, now }: TakenKeys): TakenKeys => ({ now, next: next?.isExpired ? undefined : next })

/** Says with which keys the node is ready for the scheduled upgrade. Undefined if no upgrade accepts any. */
const remarkOf = ({ next }: TakenKeys): string | undefined => {
  if (next === undefined || next.taken.length === 0) return undefined
  return `ready for the upgrade from ${dateOf(next.dueAt)} on, with the keys in ${pathsOf(next.taken)}`
}

/** Warns if the scheduled upgrade accepts none of the node's keys, or if L1 accepts some neither now nor after it. */
const cautionOf = ({ next, now }: TakenKeys, folders: ReadonlyArray<KeyFolder>): Caution | undefined => {
  if (next?.taken.length === 0) {
    return { problem: `the upgrade from ${dateOf(next.dueAt)} on takes none of this node's keys`, cure: prepareUpgrade }
  }
  const unused = folders.filter((each) => !now.includes(each) && !next?.taken.includes(each))
  if (unused.length === 0) return undefined
  return {
    problem: `L1 takes no proofs with the keys in ${pathsOf(unused)}, and has no upgrade to them`,
    cure: "Unless you expect such an upgrade, remove them from `proving.keys`."
  }
}

/** Returns the check that L1's verifiers accept proofs with the node's keys, now and after a scheduled upgrade. */
export const verifiersCheck = Effect.fnUntraced(function*(
  url: ProviderUrls,
  deployment: Deployment,
  proving: NodeConfig["proving"]
): Effect.fn.Return<Check> {
  const read = (folder: string) => Effect.option(Effect.map(readKeyFolder(folder), (keys) => ({ ...keys, folder })))
  const folders = Array.getSomes(yield* Effect.forEach(keyFolders(proving), read))
  const asked = yield* Effect.cached(Effect.map(keysOnL1(url, deployment, folders), withoutExpired))
  const known = Effect.andThen(
    expectKeyFolder(proving),
    Effect.mapError(asked, ({ reason }) => new Unchecked({ reason }))
  )
  return {
    subject: "the verifiers on L1",
    needs: "the contracts",
    look: Effect.match(asked, {
      onFailure: ({ reason }): Condition => ({ _tag: "L1Unavailable", reason: `L1 does not answer: ${reason}` }),
      onSuccess: ({ now }): Condition | undefined => {
        return folders[0] === undefined || now.length > 0
          ? undefined
          : { _tag: "ProofsNotTaken", system: folders[0].system }
      }
    }),
    remark: Effect.map(known, remarkOf),
    caution: Effect.map(known, (taken) => cautionOf(taken, folders))
  }
})
