/**
 * `lignum check prover`: says what a proof system by command lacks, and measures it.
 */
import { Context, Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { existsSync } from "node:fs"
import { dirname, join } from "node:path"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { type OpenCommand, openCommand } from "../../proofs/command/CommandProofs.ts"
import { AmountWithUnit } from "../../domain/Ether.ts"
import { Purse } from "../../proofs/Purse.ts"
import { json } from "../support/output.ts"
import { typedFlag } from "../support/typedFlag.ts"
import { checkPurse } from "./CheckPurse.ts"
import { report } from "./Findings.ts"
import { measurementChecks } from "./MeasurementCheck.ts"
import { limitsForMeasuring, meterCommand } from "./MeteredCommand.ts"
import { proverChecks } from "./ProverChecks.ts"
import { batchesOfSource } from "./SourceBatches.ts"
import { blocksOfFile, blocksOfLedger, WitnessesMissing } from "./TrialBlocks.ts"
import { UrlsText } from "../../chains/JoinFile.ts"
import { l1Variable, ledgerVariable } from "../../chains/UrlsVariable.ts"
import { readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { readOne, registryGetters } from "../../chains/l1/contracts/Getters.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { findExposure, findObstacle } from "../../platform/process/confinement/Confinement.ts"
import { keyFolders, type NodeConfig, readNodeConfig } from "../../prover/node/NodeConfig.ts"
import { expectSafeProgram, explainExposure, surroundingsOf } from "../../prover/node/ProgramSafety.ts"
import { type Allowed, allowFlags } from "../support/allowFlags.ts"
import { usualFile } from "../support/configuration.ts"
import { toStderr } from "../support/log.ts"
import { contractsIn } from "../support/proverAccount.ts"
import { sourceFlag, sourceVariable, urlList } from "../support/urlFlags.ts"
import * as Shared from "../support/sharedFlags.ts"

/** The prover's node in whose folder the check runs. */
interface OwnNode {
  readonly config: NodeConfig
  /** Whether it is the team's own prover, whose measurement is the proving-key folder's. */
  readonly isTeams: boolean
}

/** Reads the node of the working directory, or else the one beside the proving-key folder. Undefined without one. */
const findNode = Effect.fnUntraced(function*(keys: string | undefined) {
  const file = [usualFile, ...keys === undefined ? [] : [join(keys, "..", usualFile)]].find((each) => existsSync(each))
  if (file === undefined) return undefined
  const config = yield* readNodeConfig(file)
  const isTeams = config.rollupFile !== undefined || existsSync(join(dirname(file), "rollup.json"))
  return { config, isTeams } satisfies OwnNode
})

/** Reads the block of L1's newest checkpoint. Undefined if L1 does not answer. */
const readNewestBlock = (node: NodeConfig) =>
  Effect.flatMap(contractsIn(node), (contracts) => {
    const { headId, record } = registryGetters(contracts.deployment)
    const reading = readL1("reading the newest checkpoint", async (client) => {
      return (await readOne(client, "latest", record(await readOne(client, "latest", headId)))).number
    })
    return withL1Client(reading, contracts)
  }).pipe(Effect.orElseSucceed(() => undefined))

interface Origins {
  readonly file: string | undefined
  readonly ledger: string | undefined
  readonly source: string | undefined
}

/** Gets the blocks from where a flag says, else from where a variable says, else from the node's ledger. */
const findBlocks = Effect.fnUntraced(function*(given: Origins, command: OpenCommand, node: NodeConfig | undefined) {
  const stated = given.ledger ?? (yield* ledgerVariable)
  const ledger = stated ?? (node && urlsOf(node.ledger.url).join())
  if (given.file !== undefined) return yield* blocksOfFile(given.file, ledger)
  const source = given.source ?? (stated === undefined ? yield* sourceVariable : undefined)
  if (source !== undefined) return yield* batchesOfSource(source, command)
  if (ledger === undefined)
    return yield* new WitnessesMissing({ reason: "give --source URL, --ledger URL or --witnesses FILE" })
  const isOwnLedger = node !== undefined && urlsOf(ledger).some((url) => urlsOf(node.ledger.url).includes(url))
  return yield* blocksOfLedger(ledger, isOwnLedger ? yield* readNewestBlock(node) : undefined)
})

/**
 * Returns the sandbox settings for the proving program. In a node's folder, they are that node's, and the same refusals
 * apply. The flags add permissions.
 */
const readConfinement = Effect.fnUntraced(function*(keys: string, allowed: Allowed, node: NodeConfig | undefined) {
  if (node === undefined) {
    const exposure = yield* findExposure(allowed, [])
    const effect = (yield* findObstacle) === undefined ? "may get" : "runs unconfined, and can read"
    if (exposure !== undefined) toStderr(`warning: ${explainExposure(exposure)}, so the program ${effect} your files`)
    return allowed
  }
  const { allowPorts = [], allowRead = [], allowVariables = [], allowWrite = [] } = node.proving
  const allowances = {
    allowRead: [...allowRead, ...allowed.allowRead],
    allowWrite: [...allowWrite, ...allowed.allowWrite],
    allowVariables: [...allowVariables, ...allowed.allowVariables],
    allowPorts: [...allowPorts, ...allowed.allowPorts]
  }
  const { chainId } = yield* readDeployment(node.l1.addressesFile)
  yield* expectSafeProgram({ ...node, proving: { ...allowances, keys } }, chainId)
  return { ...allowances, secrets: [node.data, ...surroundingsOf(node).secrets ?? []] }
})

export const checkProver = Command.make(
  "prover",
  {
    keys: Argument.String("folder").pipe(
      Argument.withDescription(
        "The proving-key folder, whose manifest names the command (default: the last in prover.json)"
      ),
      Argument.withDefault(undefined)
    ),
    source: sourceFlag,
    ledger: Shared.ledger.pipe(
      Flag.withSchema(UrlsText),
      Flag.withDescription("URL of a ledger whose blocks to prove (default: the one in prover.json)"),
      Flag.withDefault(undefined)
    ),
    file: Flag.String("witnesses").pipe(
      Flag.withDescription("File with a JSON list of consecutive blocks' witnesses, to prove instead"),
      Flag.withDefault(undefined)
    ),
    l1: Shared.l1.pipe(
      Flag.withSchema(UrlsText),
      Flag.withDescription("JSON-RPC URL of a chain that has the contracts which the verifier calls"),
      urlList
    ),
    unbound: Flag.Boolean("unbound").pipe(
      Flag.withDescription("Proofs only execute blocks again, and name no prover"),
      Flag.withDefault(false)
    ),
    budget: typedFlag("budget", AmountWithUnit).pipe(
      Flag.withDescription("The most to spend, if the command buys its proofs from a service"),
      Flag.optional
    ),
    allowed: allowFlags,
    json
  },
  Effect.fn(
    function*({ allowed, budget, json, unbound, ...given }) {
      const own = yield* findNode(given.keys)
      const node = own?.config
      const keys = given.keys ?? (node && keyFolders(node.proving).at(-1))
      if (keys === undefined) {
        return yield* new ConfigurationUnusable({ path: "the arguments", reason: "name the proving-key folder" })
      }
      const l1 = given.l1 ?? (yield* l1Variable) ?? (node && urlsOf(node.l1.url).join())
      const data = own?.isTeams ? undefined : node?.data
      const confinement = yield* readConfinement(keys, allowed, node)
      const timeouts = yield* limitsForMeasuring(keys)
      const opened = yield* openCommand({ ...confinement, keys, timeouts, workers: 1, measuredIn: data })
      const command = meterCommand(opened, { isBuying: Option.isSome(budget) })
      const blocks = yield* findBlocks(given, command, node)
      const document = command.manifest.protocol === 1
        ? "docs/rollup/proof-systems.md"
        : "docs/rollup/prover-protocol.md"
      const purse = Option.match(budget, { onNone: Purse.defaultValue, onSome: checkPurse })
      const { checks, ...steps } = yield* proverChecks(command, { witnesses: blocks.witnesses, unbound, l1 })
      const all = [...checks, ...yield* measurementChecks({ ...steps, command, blocks, data })]
      yield* Effect.provideContext(report(document, all, json), Context.add(blocks.files, Purse, purse))
    },
    Effect.scoped,
    Effect.provide(RemoteLedger.layerHttp)
  )
).pipe(
  Command.withDescription("Check a proof system's command and verifier, and measure their speed"),
  Command.withExamples([
    {
      command: "lignum check prover keys --source http://127.0.0.1:9545 --l1 https://l1.example",
      description: "As a team, measure the proofs of your L2's batches"
    },
    { command: "lignum check prover", description: "In a prover's folder, measure this machine" },
    {
      command: "lignum check prover keys --ledger http://127.0.0.1:4600",
      description: "Prove a rollup's first blocks, and try to cheat with the proofs"
    }
  ])
)
