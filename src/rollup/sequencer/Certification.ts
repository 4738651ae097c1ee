/**
 * What the certificates of a deployed rollup's checkpoints are made and checked with (CP-2).
 */
import { Effect } from "effect"
import { dirname, join } from "node:path"
import { certificateDomainOf, readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { readAt, readOne, registryGetters, validatorsAt } from "../../chains/l1/contracts/Getters.ts"
import { readRollupFile } from "../config/readRollupFile.ts"

/**
 * Reads the active validators from L1 (CP-3), where their certificates are valid, and the number of reverts.
 * `revertedTo` is the head that the last revert left, until a checkpoint continues it.
 */
export const readValidators = Effect.fn("readValidators")(function*({ deployment }: RollupContracts) {
  const registry = registryGetters(deployment)
  const { validators, ...reverts } = yield* readL1("reading the validators", async (client) => {
    const block = await client.getBlockNumber()
    const { generation, head } = await readAt(client, block, { generation: registry.generation, head: registry.headId })
    const isReverted = generation > 0 && (await readOne(client, block, registry.record(head))).generation < generation
    return {
      generation,
      revertedTo: isReverted ? head : undefined,
      validators: await validatorsAt(client, block, deployment)
    }
  })
  return { validators, ...reverts, domain: { ...certificateDomainOf(deployment), epoch: validators.epoch } }
}, withL1Client)

/**
 * Reads the first block and the current validators of a deployed rollup.
 *
 * @param config the rollup's configuration; `lignum deploy` wrote `addresses.json` beside it
 */
export const readCertification = Effect.fn("readCertification")(function*(config: string) {
  const { genesis, l1: { url } } = yield* readRollupFile(config)
  const deployment = yield* readDeployment(join(dirname(config), "addresses.json"))
  return { genesis, ...(yield* readValidators({ deployment, url })) }
})
export type Certification = Effect.Success<ReturnType<typeof readCertification>>
