/**
 * The loopback ports of a devnet. Its data folder keeps them, so that nodes that joined the devnet find it again after
 * a restart.
 */
import { Effect, FileSystem, Schema } from "effect"
import { join } from "node:path"
import { defaulting } from "../domain/Defaulting.ts"
import { readConfigurationFile, writeJson } from "../platform/config/ConfigurationFile.ts"
import { freePorts, tryPort } from "../platform/net/FreePorts.ts"
import type { DevnetConfig } from "./DevnetConfig.ts"
import { retry } from "../platform/telemetry/Retry.ts"
import { innermostReason } from "../platform/errors/InnermostReason.ts"
import { hasCode } from "../platform/errors/SystemFault.ts"

const Port = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 }))

const KeptPorts = Schema.Struct({
  l1: Port,
  ledger: Port,
  /** The gossip port of each operator. */
  gossip: Schema.Array(Port),
  /** The port of each operator's page and API. */
  api: defaulting(Schema.Array(Port), [])
})
type KeptPorts = typeof KeptPorts.Type

/** Another program uses a port of the devnet. */
export class PortTaken extends Schema.TaggedError<PortTaken>()("PortTaken", {
  port: Port,
  path: Schema.String,
  /** Absent if another program uses the port. */
  reason: Schema.optionalKey(Schema.String)
}) {
  override get message() {
    if (this.reason !== undefined)
      return `port ${this.port} of this devnet cannot be used (${this.reason}): delete ${this.path}, and the devnet chooses free ports`
    return `port ${this.port} of this devnet is in use by another program: end that program, or delete ${this.path}, and the devnet chooses free ports`
  }
}

/**
 * Waits until a port is free. If an earlier run of the devnet was killed, its processes may need a few seconds to end.
 */
const awaitFree = (port: number, path: string) =>
  Effect.tryPromise({
    try: () => tryPort(port),
    catch: (error) =>
      new PortTaken({ port, path, ...(!hasCode(error, "EADDRINUSE") && { reason: innermostReason(error) }) })
  }).pipe(
    retry({ what: `use port ${port}`, pause: "250 millis", times: 40 })
  )

const fileIn = (folder: string) => join(folder, "ports.json")

/** Reads the ports of the devnet in a data folder. Chooses those that are missing. */
export const readPorts = Effect.fnUntraced(
  function*(folder: string, { l1Port, operators }: Pick<DevnetConfig, "l1Port" | "operators">) {
    const fs = yield* FileSystem.FileSystem
    const path = fileIn(folder)
    const kept = (yield* fs.exists(path)) ? yield* readConfigurationFile(KeptPorts, path) : undefined
    const { api = [], gossip = [], l1, ledger } = kept ?? {}
    const count = operators.length
    const used = [l1Port === 0 ? l1 : undefined, ledger, ...gossip.slice(0, count), ...api.slice(0, count)].filter((
      port
    ) => port !== undefined)
    yield* Effect.forEach(used, (port) => awaitFree(port, path), { concurrency: "unbounded", discard: true })
    const free = yield* freePorts(2 + 2 * count, [l1Port, ...used, ...gossip, ...api])
    const forAllOperators = (ports: ReadonlyArray<number>) => [...ports, ...free.splice(0, count - ports.length)]
    return {
      l1: l1Port === 0 ? l1 ?? free.pop()! : l1Port,
      ledger: ledger ?? free.pop()!,
      // Each operator must know the others' ports before any of them starts.
      gossip: forAllOperators(gossip),
      api: forAllOperators(api)
    }
  }
)

/** Keeps the ports for the devnet's next start. */
export const keepPorts = (folder: string, ports: KeptPorts) => writeJson(fileIn(folder), ports)
