/**
 * Protects a node's keys from the proving program, which the rollup's team wrote. It lists the files that stay closed
 * to the program, and decides whether the program may run on a machine that cannot confine it.
 */
import { Effect, type FileSystem } from "effect"
import { existsSync, globSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { readSignerAddress, type SignerConfig } from "../../chains/l1/account/Signer.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, readJson } from "../../platform/config/ConfigurationFile.ts"
import { findObstacle, type Surroundings } from "../../platform/process/confinement/Confinement.ts"
import { hasCommand } from "./KeyCommands.ts"
import { keyFolders, type NodeConfig, nodeFields } from "./NodeConfig.ts"

/** The parts of a node's configuration, or of a host's settings, that say where its keys are. */
export interface KeyPlaces {
  readonly data?: string | undefined
  readonly l1?: (SignerConfig & Pick<NodeConfig["l1"], "prover">) | undefined
}

/** Lists the data folder, and each configured file with a secret. */
export const surroundingsOf = (config: KeyPlaces): Surroundings => ({
  data: config.data,
  secrets: nodeFields.filter(({ isSecretFile }) => isSecretFile).map(({ name }) => valueAt(config, name))
    .filter((path) => typeof path === "string")
})

/**
 * Finds a key in the node's folders, such as a validator's or the rollup's. The node's own key for gas and the proving
 * service's key in `SP1_KEY_FILE` do not count, unless a `rollup.json` there pays with them.
 */
const findOtherKey = Effect.fnUntraced(function*({ data, l1 }: KeyPlaces) {
  const own = l1?.keyFile && resolve(l1.keyFile)
  const folders = [".", ...[data, own].flatMap((path) => path === undefined ? [] : [dirname(path)])]
  const keys = folders.flatMap((cwd) => globSync("*.key", { cwd }).map((name) => resolve(cwd, name)))
  for (const folder of folders) {
    const rollup = yield* Effect.orElseSucceed(readJson(join(folder, "rollup.json")), () => undefined)
    const payingKey = valueAt(rollup, "l1.keyFile")
    if (typeof payingKey === "string" && existsSync(resolve(folder, payingKey))) return resolve(folder, payingKey)
  }
  // The key of a proving service is meant for the program.
  const harmless = [own, process.env["SP1_KEY_FILE"] && resolve(process.env["SP1_KEY_FILE"])]
  return keys.find((key) => !harmless.includes(key))
})

/**
 * Refuses a proving-key folder's program that this machine cannot confine, if it could take more than the node's gas on
 * a chain with real money. Otherwise such a program runs with a warning.
 */
export const expectSafeProgram = Effect.fnUntraced(function*(
  node: KeyPlaces & { readonly proving: Pick<NodeConfig["proving"], "keys"> },
  chainId: number
): Effect.fn.Return<void, ConfigurationUnusable, FileSystem.FileSystem> {
  const obstacle = (yield* hasCommand(keyFolders(node.proving))) ? yield* findObstacle : undefined
  if (obstacle === undefined) return
  const problem = `this machine cannot confine the proving program (${obstacle})`
  const refuse = (exposed: string, otherwise: string): ConfigurationUnusable => {
    const reason = `${problem}, so the program could take ${exposed}. Use Linux 5.13 or later with Landlock, and ` +
      `under systemd this version's unit. Or ${otherwise}: docs/prover/confinement.md`
    return new ConfigurationUnusable({ path: "proving.keys", reason })
  }
  if (hasRealMoney(chainId)) {
    const sender = yield* Effect.orElseSucceed(readSignerAddress(node.l1 ?? {}), () => undefined)
    const isBondOffline = node.l1?.prover !== undefined && node.l1.prover.account !== sender
    if (!isBondOffline) return yield* refuse("the bond", "keep the bond's key offline, with `lignum authorise`")
    const otherKey = yield* findOtherKey(node)
    if (otherKey !== undefined) return yield* refuse(otherKey, "move that key to another machine")
  }
  yield* Effect.logWarning(`${problem}, so the program can read all that this user can, such as the node's key`)
})
