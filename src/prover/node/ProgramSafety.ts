/**
 * Protects a node's keys from the proving program, which the rollup's team wrote. It lists the files that stay closed
 * to the program, and decides whether the program may run where it could still reach a key or a signer.
 */
import { Effect, type FileSystem } from "effect"
import { existsSync, globSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { readSignerAddress, type SignerConfig } from "../../chains/l1/account/Signer.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, readJson } from "../../platform/config/ConfigurationFile.ts"
import { type Allowances, findExposure, type Surroundings } from "../../platform/process/confinement/Confinement.ts"
import type { Exposure } from "../../platform/process/confinement/Exposures.ts"
import type { EventCode } from "../../platform/telemetry/Log.ts"
import { hasCommand } from "./KeyCommands.ts"
import { keyFolders, type NodeConfig, nodeFields } from "./NodeConfig.ts"

/** The parts of a node's configuration, or of a host's settings, that say where its keys are. */
export interface KeyPlaces {
  readonly data?: string | undefined
  readonly l1?: (SignerConfig & Pick<NodeConfig["l1"], "prover">) | undefined
}

type ProvingNode = KeyPlaces & { readonly proving: Allowances & Pick<NodeConfig["proving"], "keys"> }

/** Lists the data folder, and each configured file with a secret. */
export const surroundingsOf = (config: KeyPlaces): Surroundings => ({
  data: config.data,
  secrets: nodeFields.filter(({ isSecretFile }) => isSecretFile).map(({ name }) => valueAt(config, name))
    .filter((path) => typeof path === "string")
})

/** Lists the working directory, and the folders that have the node's data and its key. */
const listFolders = ({ data, l1 }: KeyPlaces): ReadonlyArray<string> => {
  return [".", ...[data, l1?.keyFile].flatMap((path) => path === undefined ? [] : [dirname(resolve(path))])]
}

/** Reads a text field from each `rollup.json` in the node's folders, and returns it with that file's folder. */
const readRollupField = Effect.fnUntraced(function*(node: KeyPlaces, name: string) {
  const found: Array<{ readonly folder: string; readonly value: string }> = []
  for (const folder of listFolders(node)) {
    const value = valueAt(yield* Effect.orElseSucceed(readJson(join(folder, "rollup.json")), () => undefined), name)
    if (typeof value === "string") found.push({ folder, value })
  }
  return found
})

/**
 * Finds a key in the node's folders, such as a validator's or the rollup's. The node's own key for gas and the proving
 * service's key in `SP1_KEY_FILE` do not count, unless a `rollup.json` there pays with them.
 */
const findOtherKey = Effect.fnUntraced(function*(node: KeyPlaces) {
  const paying = (yield* readRollupField(node, "l1.keyFile")).map(({ folder, value }) => resolve(folder, value))
  const keys = listFolders(node).flatMap((cwd) => globSync("*.key", { cwd }).map((name) => resolve(cwd, name)))
  // The key of a proving service is meant for the program.
  const harmless = [node.l1?.keyFile, process.env["SP1_KEY_FILE"]].map((path) => path && resolve(path))
  return paying.find((key) => existsSync(key)) ?? keys.find((key) => !harmless.includes(key))
})

/** Says what is open to the proving program, as a clause. */
export const explainExposure = ({ problem }: Exposure): string =>
  `lignum cannot confine the proving program (${problem})`

/**
 * Refuses a proving-key folder's program that could reach a key or a remote signer, if it could take more than the
 * node's gas on a chain with real money. Otherwise it returns what stays open, if anything does.
 */
export const refuseExposedMoney = Effect.fnUntraced(function*(
  node: ProvingNode,
  chainId: number
): Effect.fn.Return<Exposure | undefined, ConfigurationUnusable, FileSystem.FileSystem> {
  if (!(yield* hasCommand(keyFolders(node.proving)))) return undefined
  const teamSigners = (yield* readRollupField(node, "l1.signer.url")).map(({ value }) => value)
  const exposure = yield* findExposure(node.proving, [...node.l1?.signer ? [node.l1.signer.url] : [], ...teamSigners])
  if (exposure === undefined) return undefined
  const refuse = (exposed: string, otherwise: string): ConfigurationUnusable => {
    const reason = `${explainExposure(exposure)}, so the program could take ${exposed}. ${exposure.cure}. ` +
      `Or ${otherwise}: docs/prover/confinement.md`
    return new ConfigurationUnusable({ path: "proving.keys", reason })
  }
  if (hasRealMoney(chainId)) {
    const sender = yield* Effect.orElseSucceed(readSignerAddress(node.l1 ?? {}), () => undefined)
    const isBondOffline = node.l1?.prover !== undefined && node.l1.prover.account !== sender
    if (!isBondOffline) return yield* refuse("the bond", "keep the bond's key offline, with `lignum authorise`")
    if (teamSigners.length > 0) return yield* refuse("the rollup's ether", "run the prover on another machine")
    const otherKey = yield* findOtherKey(node)
    if (otherKey !== undefined) return yield* refuse(otherKey, "move that key to another machine")
  }
  return exposure
})

/** Like {@link refuseExposedMoney}, for a program that is about to run. It warns of what stays open. */
export const expectSafeProgram = Effect.fnUntraced(function*(
  node: ProvingNode,
  chainId: number
): Effect.fn.Return<void, ConfigurationUnusable, FileSystem.FileSystem> {
  const exposure = yield* refuseExposedMoney(node, chainId)
  if (exposure === undefined) return
  const warning = `${explainExposure(exposure)}, so the program could use the node's key. ${exposure.cure}`
  yield* Effect.annotateLogs(Effect.logWarning(warning), { code: "ProgramUnconfined" satisfies EventCode })
})
