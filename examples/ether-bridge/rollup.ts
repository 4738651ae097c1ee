/**
 * Settles the L2 with `lignum up`, which deploys once, and then runs a validator, `post` and a prover.
 */
import { cpSync, existsSync } from "node:fs"
import { isIPv4 } from "node:net"
import { join } from "node:path"
import { inData, localChains, madeOnce, readData, writeData } from "./bridge.ts"
import { addressFor, urlOf } from "./chains.ts"
import { binary, evmExample, keep, lignum, run } from "./programs.ts"
import type { Settings } from "./settings.ts"
import { usualFiles } from "./usualFiles.ts"

export interface Places {
  readonly l1: { readonly url: string; readonly chainId: number }
  /** The URL of the validator's geth. */
  readonly source: string
  readonly host: string | undefined
}

const writeMockKeys = (): string => {
  cpSync(join(evmExample, "keys"), inData("keys"), { recursive: true })
  const command = [binary("prover"), "dev-amsterdam", "--withdrawals=refuse"]
  writeData("keys/manifest.json", { ...JSON.parse(readData("keys/manifest.json")), command })
  return inData("keys")
}

const readJson = (name: string) => existsSync(inData(name)) ? JSON.parse(readData(name)) : undefined

/** A team's edits stay. Only the addresses follow the command line. */
const writeFiles = async ({ keys: ownKeys, ports }: Settings, { host = "127.0.0.1", l1 }: Places): Promise<void> => {
  const usual = usualFiles(localChains.includes(l1.chainId), ownKeys ?? writeMockKeys())
  const url = urlOf(ports.validator, host)
  const create = lignum(`validator create --key-file validator.key --url ${url}`)
  writeData("validator.json", { ...JSON.parse(await madeOnce("validator.json", () => run(create))), url })

  const rollup = readJson("rollup.json") ?? usual.rollup
  const peer = `/${isIPv4(host) ? "ip4" : "dns4"}/${host}/tcp/${ports.prover}`
  writeData("rollup.json", { ...rollup, l1: { keyFile: "l1.key", ...rollup.l1, ...l1 }, bootstrap: [peer] })

  const prover = readJson("prover.json") ?? usual.prover
  const gossip = { ...prover.gossip, listen: [`/ip4/${addressFor(host)}/tcp/${ports.prover}`], announce: [peer] }
  writeData("prover.json", { ...prover, l1: { keyFile: "prover.key", ...prover.l1, url: l1.url }, gossip })
}

/** Shows what `up` says, which includes the amount that it may wait for. Returns the rollup's link. */
export const startRollup = async (settings: Settings, places: Places): Promise<string> => {
  await writeFiles(settings, places)
  const up = lignum(`up --yes --source ${places.source} --host ${addressFor(places.host)}`)
  return new Promise((found) => {
    keep("rollup", up, (line) => {
      console.log(line)
      const link = /The rollup runs.*?(http\S+)/.exec(line)?.[1]
      if (link !== undefined) found(link)
    })
  })
}
