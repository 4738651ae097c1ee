/** A rollup's configuration on an L1 of its own, for tests of `lignum deploy` and of what follows it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { it } from "@effect/vitest"
import { Effect, Logger, Schema } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { createTestClient, createWalletClient, http, publicActions, toHex } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import { Header } from "../../src/domain/Block.ts"
import { defaultScheme } from "../../src/domain/QuorumCertificate.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { devnetGenesis, DevnetLedgerConfig } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetValidatorRegistration } from "../../src/devnet/ledger/Validators.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { writeDeployment } from "../../src/chains/l1/contracts/Deployment.ts"
import { recordOf, withRecord } from "../../src/rollup/config/DeployedValues.ts"
import { readDeployable } from "../../src/rollup/deploy/Deployable.ts"
import { joinFileOf } from "../../src/rollup/deploy/DeployedContracts.ts"
import { deployRollup } from "../../src/rollup/deploy/DeployRollup.ts"
import { withStatedMarket } from "../../bench/rig/statedMarket.ts"

const ledger = new DevnetLedgerConfig({})
export const account = mnemonicToAccount("test test test test test test test test test test test junk")
/** How many transactions a deployment has: one for each contract, and the payment to the protocol reserve. */
export const transactions = 7

export const genesis = devnetGenesis(ledger).block.header

/** Writes the addresses file for contracts that a test has created from the values of `rollup.json`. */
export const writeAddresses = Effect.fnUntraced(function*(at: (name: string) => string, deployment) {
  const joinFile = joinFileOf(yield* readDeployable(at("rollup.json")), deployment)
  yield* writeDeployment(at("addresses.json"), withRecord(deployment, recordOf(joinFile)))
})

/** A folder with the configuration of a rollup for a running L1. */
export const settingOn = Effect.fnUntraced(function*({ chainId = anvil.id, scheme = defaultScheme, url }) {
  const { possessions, publicKeys } = devnetValidatorRegistration(ledger, { scheme })
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-deploy-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true }))
  )
  const at = (name: string) => join(folder, name)
  const configuration = {
    l1: { url, chainId, keyFile: "deployer.key" },
    genesis: Schema.encodeSync(Header)(genesis),
    validators: publicKeys.map((publicKey, i) => ({ publicKey, possession: possessions[i] })),
    proofSystems: [{ keys: devnetKeysDirectory }],
    parameters: {
      idleFallback: "2 hours",
      bond: "0.5 ETH",
      signalQuorum: "40 %",
      signalMax: 4,
      shares: { leaf: "70 %", merge: "5 %", submission: "10 %", redundancy: "10 %", reserve: "5 %" }
    },
    reserve: "0.01 ETH",
    blockGas: 22_000,
    blockTime: "12 seconds",
    checkpointInterval: 4,
    ledger: { url: "http://127.0.0.1:8080" },
    bootstrap: ["/ip4/127.0.0.1/tcp/9000"]
  }
  const configure = (changes: object) =>
    writeFileSync(at("rollup.json"), JSON.stringify(withStatedMarket({ ...configuration, ...changes })))
  writeFileSync(at("deployer.key"), toHex(account.getHdKey().privateKey!), { mode: 0o600 })
  configure({})
  const chain = createTestClient({ mode: "anvil", chain: anvil, transport: http(url) }).extend(publicActions)
  return {
    at,
    chain,
    configure,
    configuration,
    deploy: deployRollup(at("rollup.json")),
    scheme,
    url,
    refusal: Effect.map(Effect.flip(deployRollup(at("rollup.json"))), ({ message }) => message),
    sent: Effect.promise(() => chain.getTransactionCount({ address: account.address })),
    wallet: createWalletClient({ account, chain: anvil, transport: http(url) })
  }
})

/** An L1, and a folder with the configuration of a rollup for it. */
const settingOf = (scheme?) =>
  Effect.flatMap(Anvil.start({ port: 0, chainId: anvil.id }), ({ url }) => settingOn({ scheme, url }))
export const setting = settingOf()

/** A test with such a setting. */
export const live = (
  name: string,
  test: (its: Effect.Success<typeof setting>) => Effect.Effect<void, unknown, NodeServices.NodeServices>,
  scheme?
) =>
  it.live(
    name,
    () =>
      Effect.flatMap(settingOf(scheme), test).pipe(
        Effect.scoped,
        Effect.provide([NodeServices.layer, Logger.layer([])])
      )
  )

/** A test whose setting has BLS validators, as the contracts of a release up to 0.12.0 need. */
export const liveWithBls = (name, test) => live(name, test, "BLS12-381")
