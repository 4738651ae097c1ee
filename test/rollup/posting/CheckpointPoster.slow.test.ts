// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Fiber, FileSystem } from "effect"
import { createPublicClient, createTestClient, http, parseEventLogs, walletActions } from "viem"
import { anvil } from "viem/chains"
import { l1Accounts, putContracts, startL1 } from "../../../src/devnet/Chain.ts"
import { prepareProofs } from "../../../src/devnet/DevnetProofs.ts"
import { checkpointsAtOnce } from "../../../src/domain/CheckpointPace.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { defaultDevnet } from "../../../src/devnet/DevnetConfig.ts"
import type { CheckpointId } from "../../../src/domain/Hash.ts"
import { checkpointRegistryAbi, rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { certificateDomainOf } from "../../../src/chains/l1/contracts/Deployment.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { postCheckpoints } from "../../../src/rollup/posting/PostCheckpoints.ts"
import { DevnetLedger } from "../../../src/devnet/ledger/DevnetLedger.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { blocks, checkpoints } from "../../devnet/ledger/devnet.ts"
import { until } from "../../support/until.ts"

const config = { ...defaultDevnet, ledger: new DevnetLedgerConfig({ blockTime: Duration.millis(500) }) }

describe("what the sequencers post and pay", () => {
  it.live.each([
    { what: "rebuilt", inputs: {}, numbers: [4n, 6n, 8n] as const },
    // The registry has seen the checkpoint of block 4, and refuses it.
    { what: "the same", inputs: { isProvable: () => Effect.succeed(true) }, numbers: [5n, 6n, 8n] as const }
  ])(
    "CP-4, RW-5: after a revert the checkpoints of $what blocks follow, and no block's fees are paid twice",
    ({ inputs, numbers }) =>
      Effect.gen(function*() {
        const fs = yield* FileSystem.FileSystem
        const contracts = yield* putContracts(
          yield* startL1(0, yield* fs.makeTempDirectoryScoped()),
          config,
          yield* prepareProofs(config)
        )
        const { deployment, url } = contracts
        const client = createPublicClient({ transport: http(url), cacheTime: 0 })
        const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const

        const registered = Effect.promise(async () => {
          const logs = await client.getLogs({ address: deployment.registry, fromBlock: 0n })
          return parseEventLogs({ abi: checkpointRegistryAbi, eventName: "CheckpointRegistered", logs }).map((
            { args }
          ) => args)
        })
        const paid = Effect.promise(async () => {
          const logs = await client.getLogs({ address: deployment.vault, fromBlock: 0n })
          return parseEventLogs({ abi: rewardVaultAbi, eventName: "Funded", logs }).reduce(
            (sum, { args }) => sum + args.amount,
            0n
          )
        })
        /** The checkpoints that the registry took so far, dead ones too, once they are what is waited for. */
        const registeredWhen = (holds) => until("L1 has the checkpoints", registered, { holds })
        const feesUpTo = (number: number) =>
          Effect.map(blocks(1, number), (made) => made.reduce((sum, { header }) => sum + header.proverFees, 0n))

        /** Makes the registry revert to a checkpoint, as the state update would while nothing has settled. */
        const revertTo = (id: CheckpointId) =>
          Effect.promise(async () => {
            const chain = createTestClient({ mode: "anvil", chain: anvil, transport: http(url) }).extend(walletActions)
            const account = deployment.stateUpdate
            await chain.setBalance({ address: account, value: 10n ** 18n })
            await chain.impersonateAccount({ address: account })
            const hash = await chain.writeContract({ ...registry, account, functionName: "revertTo", args: [id, 0n] })
            await client.waitForTransactionReceipt({ hash, pollingInterval: 100 })
          })

        yield* Effect.gen(function*() {
          const ledger = yield* DevnetLedger
          const options = { ...contracts, account: l1Accounts.sequencer, parameters: config.parameters }
          assert.match((yield* Effect.flip(postCheckpoints(options))).message, /advance.*this option is missing/)
          const posting = Effect.forkChild(postCheckpoints({ ...options, advance: 0n }))
          const first = yield* posting
          yield* registeredWhen((all) => all.at(-1)!.number >= 12n)
          const [head] = yield* checkpoints(0, 1)
          const tip = (yield* blocks(3, 1))[0]!.ref

          // It may have paid for any block that there was.
          const paidBefore = yield* feesUpTo(Number((yield* ledger.status).tip.number))
          assert.isTrue((yield* paid) > (yield* feesUpTo(3)))
          yield* ledger.rebuild({ tip, head: head!.checkpoint.id, generation: 1 })
          yield* revertTo(head!.checkpoint.id)
          const rebuilt = (yield* checkpoints(2, 3)).map(({ checkpoint }) => checkpoint)
          const all = yield* registeredWhen((seen) => seen.some(({ id }) => id === rebuilt[2]!.id))
          assert.deepStrictEqual(
            all.filter(({ id }) => rebuilt.some((each) => each.id === id)).map((
              { number, parentId }
            ) => [number, parentId]),
            [
              [numbers[0], head!.checkpoint.id],
              [numbers[1], rebuilt[0]!.id],
              [numbers[2], rebuilt[1]!.id]
            ]
          )

          // Stopped and started again, it finds the same.
          yield* Fiber.interrupt(first)
          const second = yield* posting
          yield* registeredWhen((all) => all.at(-1)!.number >= 14n)
          yield* Fiber.interrupt(second)
          const newest = Number((yield* registeredWhen(() => true)).at(-1)!.number)
          const total = yield* paid
          const owed = yield* feesUpTo(newest)
          assert.isTrue(total >= owed, "what is registered is paid for")
          // The poster may have stopped within a burst. Then it has paid exactly up to that burst's last checkpoint.
          let due = owed
          for (let ahead = 1; due < total && ahead <= checkpointsAtOnce; ahead++)
            due = yield* feesUpTo(newest + 2 * ahead)
          assert.isTrue(
            total === due || total <= paidBefore,
            `${total} wei paid, ${due} owed, at most ${paidBefore} paid before the revert`
          )
        }).pipe(
          Effect.provide(
            DevnetLedger.layer(config.ledger, {
              filename: ":memory:",
              domain: Effect.succeed(certificateDomainOf(deployment)),
              ...inputs
            })
          ),
          Effect.provide(layerView(contracts, l1Accounts.sequencer)),
          Effect.provideService(L1PollInterval, "100 millis")
        )
      }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )
})
