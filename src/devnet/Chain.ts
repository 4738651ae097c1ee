/**
 * The devnet's L1: anvil with the contracts. Every block is saved, so that the chain resumes after a restart.
 */
import { Context, Duration, Effect, Exit, FileSystem, Redacted, Schedule, Scope } from "effect"
import { pbkdf2Sync } from "node:crypto"
import { join } from "node:path"
import { createTestClient, http, type LocalAccount, publicActions, toHex } from "viem"
import { HDKey, hdKeyToAccount } from "viem/accounts"
import * as Anvil from "./anvil/Anvil.ts"
import { buildContracts } from "../chains/l1/contracts/ContractBuild.ts"
import { deploy } from "../rollup/creation/Deploy.ts"
import { type Deployment, readDeployment, writeDeployment } from "../chains/l1/contracts/Deployment.ts"
import { makeKeeper, replayJournal } from "./anvil/SavedChain.ts"
import { devnetGenesis } from "./ledger/DevnetLedgerConfig.ts"
import { devnetValidatorRegistration } from "./ledger/Validators.ts"
import { oneLine } from "../platform/errors/Failure.ts"
import type { RollupContracts } from "../chains/l1/account/Registration.ts"
import { type L1StepFailed, onL1Step } from "../chains/l1/account/AccountSteps.ts"
import { neededStates } from "../chains/l1/providers/Replies.ts"
import { type DevnetConfig, l1ChainId, maxOperators } from "./DevnetConfig.ts"
import type { DevnetProofs } from "./DevnetProofs.ts"

/** The words behind anvil's built-in accounts, whose keys are public. Each account has 10,000 ETH on a fresh chain. */
export const mnemonic = "test test test test test test test test test test test junk"

/**
 * The key that all accounts derive from, by BIP-39. viem would stretch the words again for each account, in JavaScript.
 */
const rootKey = HDKey.fromMasterSeed(pbkdf2Sync(mnemonic, "mnemonic", 2_048, 64, "sha512"))

/** An account of the devnet's L1, by its index as anvil counts. */
export const l1Account = (addressIndex: number) => {
  const account = hdKeyToAccount(rootKey, { addressIndex })
  return { account: account as LocalAccount, privateKey: Redacted.make(toHex(account.getHdKey().privateKey!)) }
}

/** The L1 account of an operator, by its index in the configuration. */
export const operatorAccount = (index: number) => l1Account(index + 1)

/** The accounts of the devnet's L1. */
export const l1Accounts = {
  /** Deploys the contracts, posts checkpoints, and pays the collected prover fees to the vault. */
  sequencer: l1Account(0).account,
  /** Private key of the first prover operator. */
  proverKey: operatorAccount(0).privateKey,
  /** Endows the protocol reserve. In scenarios it also makes the calls that any account may make. */
  treasury: l1Account(maxOperators + 1).account
} as const

/** The file with the addresses of the contracts. */
export const addressesFile = (folder: string): string => join(folder, "addresses.json")

/**
 * Number of L1 blocks after which anvil is restarted, because it keeps some 20 kB of unused data per block in memory.
 */
export const RenewAfter = Context.Reference<number>("lignum/devnet/RenewAfter", { defaultValue: () => 20_000 })

/** The devnet's L1 before the contracts are deployed. */
export interface DevnetL1 {
  readonly url: string
  readonly folder: string
  /** Restarts anvil on the same port with the saved chain. Clients must retry meanwhile. */
  readonly renew: Effect.Effect<void>
}

const stateFile = (folder: string) => join(folder, "l1.json")

/** Starts the L1 of a data folder from its saved state. Port 0 picks a free one. */
export const startL1 = Effect.fnUntraced(function*(port: number, folder: string) {
  // A renewed anvil must keep this place among the finalizers, because the last snapshot needs it.
  const outer = yield* Scope.fork(yield* Effect.scope)
  const file = stateFile(folder)
  let life = yield* Scope.fork(outer)
  const start = (port: number) => Scope.provide(Anvil.start({ port, chainId: l1ChainId, state: file }), life)
  const { url } = yield* start(port)
  yield* replayJournal(url, file)
  yield* Effect.logInfo(`L1 is listening at ${url}`)
  const renew = Effect.gen(function*() {
    yield* Scope.close(life, Exit.void)
    life = yield* Scope.fork(outer)
    yield* Effect.orDie(start(Number(new URL(url).port)))
  })
  return { url, folder, renew } satisfies DevnetL1
})

/** anvil makes a block only for a transaction, and lignum takes a chain without new blocks for a frozen provider. */
export const mineEvery = (url: string, pause: Duration.Input): Effect.Effect<never> => {
  const anvil = createTestClient({ mode: "anvil", transport: http(url) })
  const mine = Effect.tryPromise(() => anvil.request({ method: "evm_mine", params: undefined }))
  return Effect.forever(Effect.delay(Effect.ignore(mine), pause))
}

/** The same, but only after a pause without a block, and not while a scenario makes the blocks itself. */
export const mineWhenIdle = (url: string, pause: Duration.Input): Effect.Effect<never> => {
  const anvil = createTestClient({ mode: "anvil", transport: http(url), cacheTime: 0 }).extend(publicActions)
  let seen: bigint | undefined
  const look = Effect.tryPromise(async () => {
    const newest = await anvil.getBlockNumber()
    if (newest === seen && await anvil.getAutomine()) await anvil.request({ method: "evm_mine", params: undefined })
    seen = newest
  })
  return Effect.forever(Effect.andThen(Effect.ignore(look), Effect.sleep(pause)))
}

/** Moves L1's clock forward, and makes a block with the new time. */
export const moveClock = (url: string, by: Duration.Duration): Effect.Effect<void, L1StepFailed> =>
  onL1Step("moving L1's clock", async () => {
    const anvil = createTestClient({ mode: "anvil", transport: http(url) })
    await anvil.increaseTime({ seconds: Duration.toSeconds(by) })
    await anvil.mine({ blocks: 1 })
  })

/** Saves the running chain continuously until the scope closes. */
const keepSaving = Effect.fnUntraced(function*({ folder, renew, url }: DevnetL1) {
  const renewAfter = yield* RenewAfter
  const { save, snapshot } = makeKeeper(url, stateFile(folder))
  let blocks = 0
  const step = Effect.gen(function*() {
    blocks += yield* save
    if (blocks < renewAfter) return
    blocks = 0
    yield* snapshot
    yield* renew
  }).pipe(
    Effect.catchCause((cause) =>
      Effect.andThen(Effect.logWarning(`cannot save L1: ${oneLine(cause)}`), Effect.sleep("5 seconds"))
    )
  )
  yield* Effect.addFinalizer(() => Effect.ignoreCause(snapshot))
  yield* Effect.forkScoped(Effect.repeat(step, Schedule.spaced("200 millis")))
})

/**
 * Deploys the contracts to an L1 unless they are there, and starts saving the chain.
 *
 * @param prepare uses the contracts before the nodes that wait for them learn their addresses
 */
export const putContracts = Effect.fnUntraced(function*<E = never>(
  l1: DevnetL1,
  config: Pick<DevnetConfig, "ledger" | "parameters">,
  { verifiers }: DevnetProofs,
  prepare: (contracts: RollupContracts) => Effect.Effect<void, E> = () => Effect.void
) {
  const fs = yield* FileSystem.FileSystem
  const { folder, url } = l1
  const addresses = addressesFile(folder)
  let deployment: Deployment
  if (yield* fs.exists(addresses)) {
    deployment = yield* readDeployment(addresses)
    // A saved chain has only its newest state, and nodes warn of a provider without the earlier ones.
    const anvil = createTestClient({ mode: "anvil", transport: http(url) })
    yield* onL1Step("resuming L1", () => anvil.mine({ blocks: neededStates, interval: 0 }))
    yield* prepare({ url, deployment })
  } else {
    yield* Effect.logInfo("deploying the contracts")
    deployment = yield* deploy({
      url,
      chainId: l1ChainId,
      account: l1Accounts.sequencer,
      contracts: yield* buildContracts(),
      genesis: devnetGenesis(config.ledger).block.header,
      validators: devnetValidatorRegistration(config.ledger),
      verifiers: yield* verifiers,
      parameters: config.parameters
    })
    yield* Effect.logInfo("registering the provers")
    yield* prepare({ url, deployment })
    // The order matters: if the addresses file exists, the saved chain must have the contracts.
    yield* makeKeeper(url, stateFile(folder)).snapshot
    yield* writeDeployment(addresses, deployment)
  }
  yield* keepSaving(l1)
  return { url, deployment } satisfies RollupContracts
})
