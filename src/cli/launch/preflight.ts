/**
 * Checks what a prover's node will need, so that nothing is paid for a node that cannot run.
 */
import { Effect } from "effect"
import type { Prompt } from "effect/cli"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { requireSignerAccount } from "../../chains/l1/account/RemoteSigner.ts"
import type { SignerConfig } from "../../chains/l1/account/Signer.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { NodeUnfit } from "../../domain/Condition.ts"
import type { Address } from "../../domain/Hash.ts"
import { expectAcceptedCommands } from "../../prover/node/KeyCommands.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"
import { refuseExposedMoney } from "../../prover/node/ProgramSafety.ts"
import { missingTools } from "../init/provingTools.ts"
import { Unavailable } from "./keepTrying.ts"

type Check = Effect.fn.Return<void, Error, Prompt.Environment>

/** Fails unless a remote signer has the account's key. */
export const checkRemoteSigner = ({ signer }: SignerConfig): Effect.Effect<void, Unavailable> =>
  signer === undefined ? Effect.void : Effect.tryPromise({
    try: () => requireSignerAccount(signer),
    catch: (error) => new Unavailable({ reason: (error as Error).message })
  })

/** Fails unless the providers are of the rollup's chain, and serve logs, which some plans do not. */
const checkProviders = (
  { l1: { url } }: NodeConfig,
  { chainId, registry }: JoinFile
): Effect.Effect<unknown, Error> => {
  const logs = readL1("trying the prover's providers", async (client) => {
    const head = await client.getBlockNumber()
    return client.getLogs({ address: registry, fromBlock: head, toBlock: head })
  })
  return withL1Client(logs, { url, chainId })
}

export interface PlannedNode {
  readonly node: NodeConfig
  /** The rollup, which need not be deployed yet. */
  readonly rollup: JoinFile
  /** The account that holds the bond. */
  readonly address: Address
}

/**
 * Fails if the planned node could not start: checks its files, tools, proving program, ports, account, signer and L1
 * providers.
 */
export const checkNode = Effect.fnUntraced(function*({ address, node, rollup }: PlannedNode): Check {
  // Imported here, so that help and wrong flags do not wait for the code of the store and of the proof systems.
  const { fileChecks } = yield* Effect.promise(() => import("../../prover/checks/FileChecks.ts"))
  const { expectFreePorts } = yield* Effect.promise(() => import("../../prover/checks/NetworkChecks.ts"))
  const { expectAccountUnused } = yield* Effect.promise(() => import("../../prover/checks/L1Checks.ts"))
  for (const { look } of fileChecks(node, rollup)) {
    const condition = yield* look
    if (condition !== undefined) return yield* new NodeUnfit({ condition })
  }
  const [missingTool] = yield* missingTools(node.proving)
  if (missingTool !== undefined) return yield* Effect.fail(new Error(missingTool))
  yield* expectAcceptedCommands(node.data, keyFolders(node.proving), node.proving.acceptCommand)
  yield* refuseExposedMoney(node, rollup.chainId)
  yield* Effect.mapError(expectFreePorts(node), ({ message }) => new Unavailable({ reason: message }))
  yield* expectAccountUnused(node.l1.url, rollup.chainId, address)
  yield* checkRemoteSigner(node.l1)
  yield* checkProviders(node, rollup)
})

/** Fails if the node would refuse the rollup's ledger. A ledger that is down is no obstacle, because the node waits. */
export const checkLedger = Effect.fnUntraced(function*({ node, rollup }: PlannedNode): Check {
  const { ledgerCheck } = yield* Effect.promise(() => import("../../prover/checks/NetworkChecks.ts"))
  const condition = yield* ledgerCheck(node.ledger.url, rollup).look
  if (condition !== undefined && condition._tag !== "LedgerUnavailable") return yield* new NodeUnfit({ condition })
})
