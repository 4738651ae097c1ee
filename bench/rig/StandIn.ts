/**
 * The proving-key folder of the STAND-IN prover in `stand-in/`, and its log. Its proofs are hashes that anyone can
 * make, so its verifiers deploy only on development chains, Sepolia and Hoodi.
 */
import { randomUUID } from "node:crypto"
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { toHex32 } from "../../src/domain/Hash.ts"

/** How long the stand-in waits, in seconds. Only the process that proves waits at its start. */
export type Seconds = Readonly<Record<"start" | "prove" | "merge" | "encode" | "verify", number>>

export interface StandInSettings {
  readonly protocol: 1 | 2
  /** Needs protocol 2. */
  readonly merges: boolean
  /** At least 32. */
  readonly proofBytes: number
  readonly seconds: Seconds
  /** A block's proof also waits for its prover gas at this rate. */
  readonly gasPerSecond?: number | undefined
}

/** Defaults: protocol 2, no merges, proofs of 256 bytes, no waiting. */
export interface StandInOptions extends Partial<Omit<StandInSettings, "seconds">> {
  readonly seconds?: Partial<Seconds>
  /** Further fields of the manifest. `maxProofBytes` follows `proofBytes` unless it is given here. */
  readonly manifest?: object
}

/** Fields of a witness's data that set the time and size of this block's proof. */
export type BlockCost = {
  readonly seconds?: number
  readonly proofBytes?: number
  /** The stand-in reads the witness's file, and refuses the block unless the file has so many bytes. */
  readonly fileBytes?: number
}

export type Outcome = "done" | "invalid" | "cancelled" | "failed"

/** A start of the stand-in, or a request to it. Times are milliseconds since 1970. */
export interface LoggedRequest {
  /** The name of the node that asked. */
  readonly node: string
  readonly pid: number
  readonly request: keyof Seconds
  /** Of a start. */
  readonly role?: "prove" | "verify"
  /** Of a request to prove. */
  readonly block?: number
  readonly since: number
  /** Absent while the request is open, or if the process was killed. */
  readonly until?: number
  readonly outcome?: Outcome
}

const sources = join(import.meta.dirname, "stand-in")

/** The size that a manifest allows by default. */
const usualProofLimit = 60_000

let sharedFolder: string | undefined

/**
 * Makes an empty file that a confined program can read and write without any setting. The file is a link into /dev/shm,
 * which is open to such programs for the sake of GPUs.
 */
export const shareWithProgram = (file: string): void => {
  if (sharedFolder === undefined) {
    sharedFolder = mkdtempSync(join(process.platform === "linux" ? "/dev/shm" : tmpdir(), "lignum-stand-in-"))
    process.once("exit", () => rmSync(sharedFolder!, { recursive: true, force: true }))
  }
  const target = join(sharedFolder, randomUUID())
  writeFileSync(target, "")
  rmSync(file, { force: true })
  symlinkSync(target, file)
}

/** Writes the proving-key folder. With protocol 1 and small proofs, nodes that know no other protocol can read it. */
export const writeStandIn = (folder: string, options: StandInOptions = {}): void => {
  const { gasPerSecond, merges = false, proofBytes = 256, protocol = 2 } = options
  const seconds = { start: 0, prove: 0, merge: 0, encode: 0, verify: 0, ...options.seconds }
  const settings: StandInSettings = { protocol, merges, proofBytes, seconds, gasPerSecond }
  const verifier = merges ? "MergedHashVerifier.sol" : "HashVerifier.sol"
  const manifest = {
    system: "stand-in",
    command: [process.execPath, "prover.mts"],
    verifier,
    verifyingKeys: toHex32(1n),
    developmentOnly: true,
    ...(protocol === 2 && { protocol, merges }),
    ...(proofBytes > usualProofLimit && { maxProofBytes: proofBytes }),
    ...options.manifest
  }
  mkdirSync(folder, { recursive: true })
  copyFileSync(join(sources, verifier), join(folder, verifier))
  writeFileSync(join(folder, "manifest.json"), JSON.stringify(manifest))
  writeFileSync(join(folder, "stand-in.json"), JSON.stringify(settings))
  copyFileSync(join(sources, "prover.ts"), join(folder, "prover.mts"))
  shareWithProgram(join(folder, "requests.log"))
}

/** All starts and requests of the stand-ins of a proving-key folder, in the order of their beginning. */
export const readRequests = (folder: string): ReadonlyArray<LoggedRequest> => {
  const requests = new Map<string, LoggedRequest>()
  for (const line of readFileSync(join(folder, "requests.log"), "utf8").split("\n").slice(0, -1)) {
    const { key, ...fields } = JSON.parse(line)
    requests.set(key, { ...requests.get(key), ...fields })
  }
  return [...requests.values()]
}
