/**
 * Opens the folder `data` for one start, and joins the command line with what the first start has chosen.
 */
import { Schema } from "effect"
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs"
import { join, resolve } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { parseArgs } from "node:util"
import { inData, readData } from "./bridge.ts"
import { binary, reservePorts } from "./programs.ts"

const usage = `usage: node start.ts [--play] [--new] [--host NAME] [--l1 URL] [--keys FOLDER]
                     [--l1-port 8545] [--l2-port 9545]`

const Settings = Schema.Struct({
  /** Absent if the example runs its own L1. */
  l1: Schema.optional(Schema.String),
  /** Absent for mock proofs. */
  keys: Schema.optional(Schema.String),
  /** The validator serves the link, and the prover is the peer that other provers call first. */
  ports: Schema.Struct({ l1: Schema.Int, l2: Schema.Int, validator: Schema.Int, prover: Schema.Int })
})
export type Settings = typeof Settings.Type

export interface Options {
  readonly isPlayed: boolean
  readonly isNew: boolean
  /** The name by which others reach this machine. */
  readonly host: string | undefined
  readonly l1: string | undefined
  readonly keys: string | undefined
  readonly l1Port: number | undefined
  readonly l2Port: number | undefined
}

const portOf = (text: string | undefined): number | undefined => {
  if (text === undefined) return undefined
  if (!/^\d+$/.test(text) || Number(text) > 65_533) throw new Error("a port is 0 to 65533")
  return Number(text)
}

const parseOptions = (): Options => {
  const text = { type: "string" } as const
  const flag = { type: "boolean", default: false } as const
  const options = { play: flag, new: flag, host: text, l1: text, keys: text, "l1-port": text, "l2-port": text }
  const { values } = parseArgs({ options })
  const { host, l1 } = values
  const keys = values.keys === undefined ? undefined : resolve(values.keys)
  if (keys && !existsSync(join(keys, "manifest.json"))) throw new Error(`${keys} has no manifest.json`)
  if (keys?.startsWith(join(inData(), "/")))
    throw new Error("--new moves `data` away, so move the proving-key folder out")
  if (host !== undefined && (!/^[\w.-]+$/.test(host) || host === "0.0.0.0")) {
    throw new Error("--host is the name or IPv4 address by which others reach this machine, such as team.example")
  }
  if (l1 !== undefined && !/^https?:$/.test(URL.parse(l1)?.protocol ?? "")) {
    throw new Error("--l1 is a URL that begins with http:// or https://")
  }
  const ports = { l1Port: portOf(values["l1-port"]), l2Port: portOf(values["l2-port"]) }
  return { isPlayed: values.play, isNew: values.new, host, l1, keys, ...ports }
}

export const readOptions = (): Options => {
  try {
    return parseOptions()
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${usage}`)
  }
}

/** The system releases the lock with this process, even after `kill -9`. */
const lockFolder = (): void => {
  const lock = new DatabaseSync(binary("start.lock"))
  process.on("exit", () => lock.close())
  try {
    lock.exec("BEGIN EXCLUSIVE")
  } catch {
    throw new Error("this folder's testnet is running. Stop it, or start from another copy of the folder")
  }
}

/** Its keys may still hold ether, so nothing is deleted. */
const moveDataAway = (): void => {
  const place = join(import.meta.dirname, `${new Date().toISOString().replace(/\W/g, "")}-data`)
  renameSync(inData(), place)
  console.log(`The earlier chains and keys are now in ${place}. Delete that folder when you no longer need them.`)
}

const readStored = (): Settings | undefined => {
  if (existsSync(inData("settings.json"))) {
    return Schema.decodeSync(Schema.fromJsonString(Settings))(readData("settings.json"))
  }
  if (!readdirSync(inData()).includes("genesis.json")) return undefined
  throw new Error(`${inData()} has no settings.json, so its L1 is unknown. Nothing is erased. To begin anew, add --new`)
}

/** A port of 0 is a free one, which then stays. The validator and the prover take the two ports after the L2's. */
const choosePorts = async (options: Options, stored: Settings | undefined): Promise<Settings["ports"]> => {
  const hasOwnL1 = (options.l1 ?? stored?.l1) === undefined
  const l1Port = options.l1Port || (stored?.ports.l1 ?? options.l1Port ?? 8_545)
  const l2Port = options.l2Port || (stored?.ports.l2 ?? options.l2Port ?? 9_545)
  const following = l2Port === 0 ? [0, 0] : [l2Port + 1, l2Port + 2]
  const others = l2Port === stored?.ports.l2 ? [stored.ports.validator, stored.ports.prover] : following
  const [l1, l2, validator, prover] = await reservePorts(hasOwnL1 ? l1Port : 0, l2Port, ...others)
  return { l1: l1!, l2: l2!, validator: validator!, prover: prover! }
}

/** Returns the settings of this start. The caller stores them once L1 has proved to be the same. */
export const openData = async (options: Options): Promise<Settings> => {
  lockFolder()
  if (options.isNew && existsSync(inData())) moveDataAway()
  for (const folder of ["blocks", "l1-blocks", "logs"]) mkdirSync(inData(folder), { recursive: true })
  const stored = readStored()
  const keys = options.keys ?? stored?.keys
  if (keys !== stored?.keys && existsSync(inData("rollup.json"))) {
    throw new Error(
      "this rollup has another proving-key folder. Install the new one by an upgrade, or begin anew with --new"
    )
  }
  return { l1: options.l1 ?? stored?.l1, keys, ports: await choosePorts(options, stored) }
}
