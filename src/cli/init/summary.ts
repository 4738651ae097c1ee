/**
 * What `lignum init` prints at its end: the account, the next steps, the limits, and what is still missing.
 */
import { Effect } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { defaultParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { exactEther } from "../../domain/Ether.ts"
import { mockWarning } from "../../domain/MockProofs.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { costCure } from "../../prover/checks/CostCheck.ts"
import { describeCommands } from "../../prover/node/KeyCommands.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"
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
  readonly key: PreparedKey
  readonly limits: Limits
}

type Lines = ReadonlyArray<string>

const plainKeyWarning = "The key is not encrypted, so anyone who gets the file or a copy has the account. " +
  "`--l1-password-file` encrypts a new key."

const withoutPeers = "join.json names no peer, so the node would repeat the work of other provers. " +
  "Ask the rollup's team for the section `gossip`."

/** `register` refuses a bond above the default unless it is named. */
const bondFlags = (bond: bigint): Lines => bond > defaultParameters.bond ? ["--max-bond", exactEther(bond)] : []

const nextSteps = ({ config, key, node, rollup }: NewNode): Lines => [
  `${config} is ready. The prover's account is ${key.address}.`,
  `Back up ${key.keyFile}${key.isEncrypted ? " and its password" : ""} first: ` +
  "no one can restore the account, its bond or its rewards without it.",
  ...key.isEncrypted || isDevelopmentChain(rollup.chainId) ? [] : [plainKeyWarning],
  ...[
    ...node.flagging === undefined ? [`Find out whether proving covers your cost. ${costCure(["--config", config])}`] : [],
    `Send the account ${exactEther(rollup.rollup.parameters.bond)} for the bond, and ether for gas: ${explainBudgets(node)}.`,
    `Run ${shellCommand("lignum", "register", "--config", config, ...bondFlags(rollup.rollup.parameters.bond))}.`,
    `Run ${shellCommand("lignum", "node", "--config", config)}.`
  ].map((step, i) => `${i + 1}. ${step}`)
]

/** `init` reads only files, and the rollup's team wrote those. */
const uncheckedContracts = ({ node }: NewNode): string => {
  const keys = keyFolders(node.proving).flatMap((folder) => ["--keys", folder])
  const check = shellCommand("lignum", "check", "deployment", node.l1.addressesFile, "--l1", "URL", ...keys, "--as-prover")
  return `\`init\` has not checked the rollup's contracts, which decide your pay. Before you register, run ${check}.`
}

const advice = ({ node, rollup }: NewNode): Lines => [
  ...isDevelopmentChain(rollup.chainId) ? [] : explainOneProvider(node),
  ...node.gossip === undefined ? [withoutPeers] : [],
  ...node.flagging === undefined ? ["The node asks for a higher price only if it knows your cost, which step 1 saves."] : []
]

/** These do not stop `init`, because an operator may fetch large keys and programs later. */
const obstacles = Effect.fnUntraced(function*({ node, rollup }: NewNode): Step<Lines> {
  const fault = yield* faultOfKeys(node, rollup)
  const found = fault === undefined ? yield* missingTools(node.proving) : fault.split("\n")
  return found.length === 0 ? [] : [...found, "Fix this before you register, because that locks the bond."]
})

export const summarise = Effect.fnUntraced(function*(made: NewNode): Step<Lines> {
  const { limits, node, rollup } = made
  const paragraphs = [
    rollup.mockProofs ? [mockWarning] : [],
    nextSteps(made),
    isDevelopmentChain(rollup.chainId) ? [] : [uncheckedContracts(made)],
    limits.highestBaseFee === undefined ? [] : explainLimits(node, rollup, limits.highestBaseFee),
    [...advice(made), ...yield* describeCommands(keyFolders(node.proving))],
    yield* obstacles(made)
  ]
  return paragraphs.flatMap((lines) => lines.length === 0 ? [] : ["", ...lines]).slice(1)
})
