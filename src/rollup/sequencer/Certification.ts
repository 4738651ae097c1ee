/**
 * What the certificates of a deployed rollup's checkpoints are made and checked with (CP-2).
 */
import { Effect } from "effect"
import { dirname, join } from "node:path"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { certificateDomainOf, readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { decodeValidators } from "../../chains/l1/EventDecoder.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { readRollupFile } from "../config/RollupFile.ts"

/**
 * Reads the validators that are in office on L1 (CP-3), where their certificates are valid, and the number of reverts.
 * `revertedTo` is the head that the last revert left, until a checkpoint continues it.
 */
export const readValidators = Effect.fn("readValidators")(function*({ deployment, url }: RollupContracts) {
  const client = readerOf({ ...deployment, url })
  const { validators, ...reverts } = yield* onL1Step("reading the validators", async () => {
    const at = { address: deployment.registry, abi: checkpointRegistryAbi, blockNumber: await client.getBlockNumber() } as const
    const [[epoch], keys, generation, head] = await Promise.all([
      client.readContract({ ...at, functionName: "validatorSet" }),
      client.readContract({ ...at, functionName: "validatorKeys" }),
      client.readContract({ ...at, functionName: "generation" }),
      client.readContract({ ...at, functionName: "headId" })
    ])
    const isReverted = generation > 0 && (await client.readContract({ ...at, functionName: "record", args: [head] })).generation < generation
    return { generation, revertedTo: isReverted ? head : undefined, validators: decodeValidators({ epoch, keys }) }
  })
  return { validators, ...reverts, domain: { ...certificateDomainOf(deployment), epoch: validators.epoch } }
})

/**
 * Reads the first block and the present validators of a deployed rollup.
 *
 * @param config the rollup's configuration; `lignum deploy` wrote `addresses.json` beside it
 */
export const readCertification = Effect.fn("readCertification")(function*(config: string) {
  const { genesis, l1: { url } } = yield* readRollupFile(config)
  const deployment = yield* readDeployment(join(dirname(config), "addresses.json"))
  return { genesis, ...(yield* readValidators({ deployment, url })) }
})
export type Certification = Effect.Success<ReturnType<typeof readCertification>>
