/**
 * Keeps `deploy` from replacing a rollup that lives on L1. A missing addresses.json shows no wish to begin anew: `post`
 * needs no such file, so its loss can go unnoticed for months.
 */
import { Effect, FileSystem } from "effect"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { Deployment, readDeployment, writeDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { readL1 } from "../../chains/l1/L1Client.ts"
import { toAddress } from "../../domain/Hash.ts"
import { editionOf, markOf } from "../config/Defaults.ts"
import type { Deployable } from "./Deployable.ts"

export const anotherRollup = "To begin another rollup, deploy from a new folder, with copies of rollup.json and of " +
  "the files that it names."

const lostJoin = "is missing, and only it says where the rollup starts and how validators cut its batches. " +
  "One that is written anew can differ from theirs: copy it from a validator or a prover, and deploy again"

/** It also finds the registry in a damaged file, in a Safe's file of a proposal, and in the name of a stored view. */
const registryPattern = /(?:"registry\\?"\s*:\s*\\?"|"rollup \S+ \d+ )(0x[\da-fA-F]{40})/

const liveRegistryIn = Effect.fnUntraced(function*(path: string) {
  const text = yield* Effect.orElseSucceed((yield* FileSystem.FileSystem).readFileString(path), () => "")
  const found = registryPattern.exec(text)?.[1]
  if (found === undefined) return undefined
  const address = toAddress(found.toLowerCase())
  return (yield* readL1(`looking for the rollup of ${path}`, (l1) => l1.getCode({ address }))) && address
})

/** Restores addresses.json from a live rollup's join.json, and returns true then. Fails if a rollup could be lost. */
export const lookForLiveRollup = Effect.fnUntraced(function*({ at, file, options }: Deployable, dryRun: boolean) {
  const names = (yield* (yield* FileSystem.FileSystem).readDirectory(at("."))).filter((name) => name.includes(".json"))
  const known = names.includes("addresses.json") ? yield* readDeployment(at("addresses.json")) : undefined
  const hasRecord = names.includes("join.json") || names.includes("deployment.json")
  if (known && file.source && !hasRecord) yield* Effect.logWarning(`${at("join.json")} ${lostJoin}`)
  for (const name of ["join.json", ...known === undefined ? names : []]) {
    const registry = yield* liveRegistryIn(at(name))
    if (registry === undefined || registry === known?.registry) continue
    const finding = `${at(name)} names the registry ${registry}, which exists on this L1`
    const isAlone = name === "join.json" && known === undefined && !names.includes("deployment.json")
    const join = isAlone && !dryRun ? yield* Effect.orElseSucceed(readJoinFile(at(name)), () => undefined) : undefined
    if (join?.chainId === options.chainId) {
      const mark = markOf(editionOf(undefined, join.rollup.parameters))
      yield* writeDeployment(at("addresses.json"), new Deployment({ ...yield* readDeployment(at(name)), ...mark }))
      yield* Effect.logWarning(`${finding}. So addresses.json is restored, and that rollup goes on. ${anotherRollup}`)
      return true
    }
    const reason = `${finding}, but no addresses.json does. ${anotherRollup} To go on with that one, restore its ` +
      "join.json, move addresses.json and deployment.json away if they exist, and deploy without --dry-run"
    return yield* new DeploymentFailed({ step: "looking for a live rollup", reason })
  }
  return false
})
