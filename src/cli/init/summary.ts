/**
 * What `lignum init` prints at its end: the account, the next steps, the limits, and what is still missing.
 */
import { Effect } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { defaultParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { exactEther, gwei } from "../../domain/Ether.ts"
import { roundedUp } from "../../domain/fees/CostRise.ts"
import { mockWarning } from "../../domain/MockProofs.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { costCure } from "../../prover/checks/CostCheck.ts"
import { describeCommands } from "../../prover/node/KeyCommands.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"
import { startingGas } from "../support/registration.ts"
import { wantsDetails } from "../support/log.ts"
import { faultOfKeys } from "../support/provingKeys.ts"
import type { PreparedKey } from "./accountKey.ts"
import { missingTools } from "./provingTools.ts"
import type { Step } from "./questions.ts"
import { explainBudgets, explainLimits, explainOneProvider, type Limits } from "./spendingLimits.ts"

export interface NewNode {
  /** The path of its configuration. */
  readonly config: string
  readonly node: NodeConfig
  readonly rollup: JoinFile
  readonly address: string
  /** Undefined with a remote signer. */
  readonly key: PreparedKey | undefined
  readonly limits: Limits
}

type Lines = ReadonlyArray<string>

export const plainKeyWarning = "The key is not encrypted, so anyone who gets the file or a copy has the account. " +
  "`--l1-password-file` encrypts a new key."

const withoutPeers = "join.json names no peer, so the node would repeat the work of other provers. " +
  "Ask the rollup's team for the section `gossip`."

/** Returns `--max-bond` if the bond is above the default, which `register` would refuse. */
const bondFlags = (bond: bigint): Lines => bond > defaultParameters.bond ? ["--max-bond", exactEther(bond)] : []

/** The gas price of a calm day, in wei. `init` assumes it, because it does not read L1's price. */
const assumedGasPrice = 2n * 10n ** 9n

/** Returns the instruction to fund the account with the bond and the gas of its first updates at 2 gwei, rounded up. */
const fundingStep = (rollup: JoinFile): string => {
  const { bond } = rollup.rollup.parameters
  const amount = roundedUp(bond + startingGas(rollup) * assumedGasPrice)
  return `Send the account ${exactEther(amount)}: ${exactEther(bond)} for the bond, ` +
    `and gas for its first updates at ${gwei(assumedGasPrice)}.`
}

/** Returns the advice to back up the key file, and a warning if the key is unencrypted outside a development chain. */
const keyAdvice = (key: PreparedKey, rollup: JoinFile): Lines => [
  `Back up ${key.keyFile}${key.isEncrypted ? " and its password" : ""} first: ` +
  "no one can restore the account, its bond or its rewards without it.",
  ...key.isEncrypted || isDevelopmentChain(rollup.chainId) ? [] : [plainKeyWarning]
]

/**
 * Returns the lines with the new account, the backup advice, and numbered steps to fund, register and start the node.
 */
const nextSteps = ({ address, config, key, node, rollup }: NewNode): Lines => [
  `${config} is ready. The prover's account is ${address}.`,
  ...key === undefined ? [] : keyAdvice(key, rollup),
  ...[
    ...node.flagging === undefined
      ? [`Find out whether proving covers your cost. ${costCure(["--config", config])}`]
      : [],
    fundingStep(rollup),
    `Run ${shellCommand("lignum", "register", "--config", config, ...bondFlags(rollup.rollup.parameters.bond))}.`,
    `Run ${shellCommand("lignum", "node", "--config", config)}.`
  ].map((step, i) => `${i + 1}. ${step}`)
]

/**
 * Returns the advice to check the contracts. `init` does not check their code, and the rollup's team wrote its files.
 */
const uncheckedContracts = ({ node }: NewNode): string => {
  const keys = keyFolders(node.proving).flatMap((folder) => ["--keys", folder])
  const check = shellCommand(
    "lignum",
    "check",
    "deployment",
    node.l1.addressesFile,
    "--l1",
    "URL",
    ...keys,
    "--as-prover"
  )
  return `\`init\` has not checked the rollup's contracts, which decide your pay. Before you register, run ${check}.`
}

/** Returns warnings if the node has no gossip peers, or only one L1 provider outside a development chain. */
const advice = ({ node, rollup }: NewNode): Lines => [
  ...isDevelopmentChain(rollup.chainId) ? [] : explainOneProvider(node),
  ...node.gossip === undefined ? [withoutPeers] : []
]

/**
 * Returns what keeps the node from proving. It does not stop `init`, because an operator may fetch large keys and
 * programs later.
 */
export const obstacles = Effect.fnUntraced(function*({ node, rollup }: Pick<NewNode, "node" | "rollup">): Step<Lines> {
  const fault = yield* faultOfKeys(node, rollup)
  return fault === undefined ? yield* missingTools(node.proving) : fault.split("\n")
})

/**
 * Returns the lines that `init` prints at its end: next steps, spending limits, warnings, and what keeps the node from
 * proving.
 */
export const summarise = Effect.fnUntraced(function*(made: NewNode): Step<Lines> {
  const { limits, node, rollup } = made
  const faults = yield* obstacles(made)
  const hasDetails = yield* wantsDetails
  const paragraphs = [
    rollup.mockProofs ? [mockWarning] : [],
    nextSteps(made),
    isDevelopmentChain(rollup.chainId) ? [] : [uncheckedContracts(made)],
    [
      `By its limits, ${explainBudgets(node)}.`,
      ...limits.highestBaseFee === undefined ? [] : explainLimits(node, rollup, limits.highestBaseFee, hasDetails)
    ],
    [...advice(made), ...yield* describeCommands(keyFolders(node.proving))],
    faults.length === 0 ? [] : [...faults, "Fix this before you register, because that locks the bond."]
  ]
  return paragraphs.flatMap((lines) => lines.length === 0 ? [] : ["", ...lines]).slice(1)
})
