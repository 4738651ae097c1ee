/**
 * What operators write, or copy from elsewhere. A mistake in it must be named at the start, and must not break a role
 * later.
 */
import { Effect, FileSystem, Layer, Option, Schema } from "effect"
import { privateKeyToAccount } from "viem/accounts"
import { devnetParameters } from "../../../../src/devnet/DevnetConfig.ts"
import { BlockNumber, ProverGas } from "../../../../src/domain/Amount.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { Deployment, readDeployment } from "../../../../src/chains/l1/contracts/Deployment.ts"
import { DevnetLedgerConfig } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { NodeConfig, readNodeConfig } from "../../../../src/prover/node/NodeConfig.ts"
import { makeL1GasPrice } from "../../../../src/chains/l1/gas/L1GasPrice.ts"
import { openCommandClient } from "../../../../src/chains/l1/L1Client.ts"
import { costsOf } from "../../../../src/prover/node/NodeService.ts"
import { l1Port } from "../../../../src/prover/node/Ports.ts"
import { roleSettings } from "../../../../src/prover/node/RoleSettings.ts"
import { buildRoleDependencies } from "../../../../src/prover/node/ProverNode.ts"
import { RoleFibers } from "../../../../src/platform/process/RoleFibers.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { FeeController } from "../../../../src/prover/roles/fees/FeeController.ts"
import { FeeOptions } from "../../../../src/prover/roles/fees/FeeOptions.ts"
import { Settler } from "../../../../src/prover/roles/settler/Settler.ts"
import { TreePlanner } from "../../../../src/prover/roles/planner/TreePlanner.ts"
import { asSoleWriter, Fence } from "../../../../src/prover/store/Fence.ts"
import { prover } from "../../../domain/builders.ts"
import type { Decoder } from "../Decoder.ts"
import { accountOf, startNode } from "./node.ts"
import { IsPaused } from "../../../../src/prover/roles/settler/UpgradeWatch.ts"

const ledger = new DevnetLedgerConfig({})
const { parameters, price } = NodeConfig.fields.rollup.fields

/** A configuration with all that there is. */
const configuration = {
  data: "data",
  rollup: {
    parameters: Schema.encodeSync(parameters)(devnetParameters({ blocksPerUpdate: 3, ledger })),
    price: Schema.encodeSync(price)(ledger.price),
    blockGas: "22000",
    blockTime: "6 seconds",
    checkpointInterval: 2,
    settlementGas: {
      update: "340000",
      block: "57000",
      checkpoint: "196000",
      blocksPerUpdate: 3,
      blocksPerCheckpoint: 2
    }
  },
  l1: {
    url: "http://127.0.0.1:8545",
    addressesFile: "../addresses.json",
    keyFile: "l1.key",
    deployedWithin: "1 minute",
    pollInterval: "2 seconds",
    confirmations: 3
  },
  ledger: { url: "https://ledger.example" },
  proving: { keys: "keys", developmentKeys: true, workers: 2, niceness: 5, bigFrom: "1000000" },
  work: { reservationPrice: "20000000000", strategy: "rendezvous", peers: [{ prover: accountOf(2), capacity: 2 }] },
  gossip: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: ["/ip4/127.0.0.1/tcp/9000"], mdns: false },
  settling: {
    when: "race",
    blocksPerUpdate: 3,
    maxBlocks: 16,
    patience: "2 minutes",
    profitableOnly: true,
    maxFeePerGas: "500000000000",
    replaceAfter: "1 minute",
    headStart: "3 seconds",
    redundancy: true,
    revertUnproven: true
  },
  flagging: { provingCost: "7", minMargin: "1", flagAfter: "1 minute" },
  rpc: { host: "127.0.0.1", port: 0, secretFile: "rpc.secret" },
  quotePort: 0,
  cluster: {
    database: "postgres://lignum:secret@db/lignum",
    name: "one",
    listen: { host: "127.0.0.1", port: 0 },
    roles: ["control", "prover"],
    cores: 2,
    memory: 4_096,
    sizes: ["small"],
    drainWithin: "30 seconds"
  }
}
const { cluster: _cluster, flagging: _flagging, gossip: _gossip, quotePort: _port, rpc: _rpc, ...least } = configuration

const deployment = new Deployment({
  chainId: 31_337,
  block: 1,
  registry: prover(101),
  provers: prover(102),
  stateUpdate: prover(103),
  vault: prover(104),
  feeSignal: prover(105),
  proofSystems: { groth16: { id: 1, verifier: prover(106), verifyingKeys: toHex32(2n) } },
  genesis: toHex32(1n) as never
})

/** A disk on which every file has these bytes. */
const diskOf = (bytes: Uint8Array) =>
  FileSystem.layerNoop({
    stat: () => Effect.succeed({ type: "File", size: BigInt(bytes.length) } as never),
    readFile: () => Effect.succeed(bytes)
  })

/** What a quote is asked for. */
const question = { proverGas: ProverGas.make(16_000n), blocks: 10 }

export const nodeConfig: Decoder = {
  name: "node-config",
  source: "the operator's node.json, up to what the roles do with it in their first seconds",
  open: Effect.gen(function*() {
    const { operator } = yield* startNode()
    const surroundings = yield* Effect.provideContext(buildRoleDependencies, operator.ports)
    const signer = privateKeyToAccount(toHex32(1n))
    const roles = Layer.mergeAll(FeeController.layer, Settler.layer, TreePlanner.layer).pipe(
      Layer.provideMerge(RoleFibers.layer),
      Layer.provide(Layer.succeed(IsPaused, false)),
      Layer.provide(Layer.effect(Fence, asSoleWriter(Fence)))
    )

    const start = Effect.fnUntraced(function*(config: NodeConfig) {
      yield* Layer.build(Layer.provide(l1Port(config.l1, deployment, signer), Alarms.layer))
      const options = roleSettings(
        config,
        costsOf(config),
        yield* makeL1GasPrice(yield* openCommandClient({ url: config.l1.url, chainId: 31_337 }))
      )
      const { settlement, ...fees } = yield* Effect.provideContext(FeeOptions, options)
      return yield* Effect.gen(function*() {
        const { failure } = yield* RoleFibers
        const quote = Effect.flatMap(FeeController, (controller) => controller.quote(question))
        yield* Effect.raceFirst(failure, Effect.andThen(Effect.sleep("3 seconds"), quote))
      }).pipe(
        Effect.provide(roles),
        // L1's gas price comes from a server that is not in this time.
        Effect.provideService(FeeOptions, {
          ...fees,
          settlement: { gas: settlement!.gas, l1GasPrice: Effect.succeed(Option.some(10n ** 9n)) }
        }),
        Effect.provideContext(options)
      )
    })
    return {
      samples: [configuration, least],
      mended: [
        { ...configuration, rollup: { ...configuration.rollup, blockGas: String(2n ** 64n - 1n) } },
        { ...configuration, flagging: { ...configuration.flagging, flagAfter: "Infinity" } }
      ],
      words: ["Infinity", "0 seconds", "1 nano", "100000000 weeks", BlockNumber.make(1)],
      longest: 32 * 1_024,
      use: (bytes) =>
        readNodeConfig("/etc/lignum/node.json").pipe(
          Effect.provide(diskOf(bytes)),
          Effect.flatMap((config) => Effect.orDie(Effect.scoped(start(config)))),
          Effect.provideContext(surroundings),
          Effect.provideContext(operator.ports)
        )
    }
  })
}

export const addressesFile: Decoder = {
  name: "addresses-file",
  source: "the file in which a deployment says where the contracts are",
  open: Effect.succeed({
    samples: [Schema.encodeSync(Deployment)(deployment)],
    longest: 32 * 1_024,
    use: (bytes: Uint8Array) =>
      readDeployment("/etc/lignum/addresses.json").pipe(
        Effect.provide(diskOf(bytes)),
        Effect.flatMap((read) =>
          Effect.scoped(
            Layer.build(
              Layer.provide(
                l1Port({ url: "http://127.0.0.1:8545" }, read, privateKeyToAccount(toHex32(1n))),
                Alarms.layer
              )
            )
          )
        )
      )
  })
}

export const configurationDecoders = [nodeConfig, addressesFile]
