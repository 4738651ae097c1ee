/** A `join.json` with every optional section. */
import { Schema } from "effect"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { complete } from "../../../src/platform/config/ConfigurationFields.ts"
import { leastJoin } from "../../prover/node/configurations.ts"

export const keys = validatorKeys("link", 3).map(({ publicKey }) => publicKey)

const word = (digit: string): string => `0x${digit.repeat(64)}`
const address = (digit: string): string => `0x${digit.repeat(40)}`

const market = {
  refundMaxBaseFee: "20000000000",
  refundBlockGas: 76_475,
  refundUpdateGas: 370_000,
  updateBlocks: 4,
  updateInterval: 180,
  minPot: "1",
  rollover: true,
  assignedBlocks: false,
  signalIdle: 1_140,
  refunds: [{ updateGas: 776_000, blockGas: 42_122, ancestryGas: 0, stepGas: 0, stepHeaders: 8 }]
}

const price = {
  floor: "1000000",
  target: "16500000",
  fraction: "140250000",
  backlogWeight: { numerator: "30000", denominator: "1800000" },
  backlogStep: "0",
  backlogCeiling: "1122000000",
  ceiling: "4000000"
}

export const whole = {
  chainId: 560_048,
  block: 17,
  registry: address("1"),
  provers: address("2"),
  stateUpdate: address("3"),
  vault: address("4"),
  feeSignal: address("5"),
  proofSystems: { "stand-in": { id: 1, verifier: address("6"), verifyingKeys: word("1") } },
  genesis: word("2"),
  developmentKeys: true,
  mockProofs: true,
  rollup: {
    parameters: { ...leastJoin.rollup.parameters, market },
    price,
    blockGas: "33000000",
    blockTime: "30 seconds",
    checkpointInterval: 4,
    leaderProofTime: "1 minute",
    settlementGas: {
      update: "776000",
      block: "15887",
      checkpoint: "245400",
      blocksPerUpdate: 4,
      blocksPerCheckpoint: 4
    }
  },
  source: {
    kind: "evm",
    finality: "latest",
    signalDelay: "20 minutes",
    start: {
      height: 71,
      hash: word("3"),
      parentHash: word("4"),
      stateRoot: word("5"),
      gas: "0",
      timestamp: "1799160553"
    }
  },
  validators: [{ publicKey: keys[0], url: "http://team.example:4600" }],
  settleWithin: "5 minutes",
  payer: address("7"),
  ledger: { url: "http://team.example:4600", maxWitnessFile: 9, spread: false },
  bootstrap: ["/dns4/team.example/tcp/9000"],
  l1: { url: "http://l1.example", confirmations: 1 },
  proving: { keys: ["/home/team/keys"], setup: "/home/team/crs" },
  settling: { blocksPerUpdate: 4, maxBlocks: 16, patience: "3 minutes" }
}

export const joinWith = (changes: object = {}): JoinFile => Schema.decodeUnknownSync(JoinFile)(complete(changes, whole))

const otherValue = (value: unknown): unknown => {
  if (typeof value === "number") return value + 1
  if (typeof value === "boolean") return value ? undefined : true
  if (value.startsWith("0x")) return value.slice(0, -1).toLowerCase() + (value.endsWith("0") ? "1" : "0")
  if (/^\d/.test(value)) return value.replace(/^\d+/, (digits) => `${BigInt(digits) + 1n}`)
  if (/^(http|\/(ip|dns)4)/.test(value)) return value.replace(/(\/\/|4\/)[^:/]+/, (_, start) => `${start}10.9.9.9`)
  return { evm: "command", latest: "safe", preferred: "open" }[value] ?? "other"
}

interface Alteration {
  readonly field: string
  readonly json: unknown
}

/** Each way to alter one value of a file. Fields are named as in `fieldClasses`. */
export const alterationsOf = (json: object, path: ReadonlyArray<string> = []): ReadonlyArray<Alteration> =>
  Object.entries(json).flatMap(([key, value]) => {
    const isUnnamed = Array.isArray(json) || path.join() === "proofSystems"
    const at = [...path, isUnnamed ? "" : key]
    const leaf = () => [{ field: at.filter(Boolean).join("."), json: otherValue(value) }]
    const inner = typeof value === "object" ? alterationsOf(value, at) : leaf()
    return inner.map((each) => ({ ...each, json: Object.assign(structuredClone(json), { [key]: each.json }) }))
  })
