/**
 * ST-10, ST-11: the validators switch off the verifier, as if it accepted false proofs, and replace the state update.
 */
import { Context, Duration, Effect } from "effect"
import { createTestClient, http } from "viem"
import type { ConditionCode } from "../../domain/Condition.ts"
import { describeRevert } from "../../chains/l1/Calls.ts"
import { buildContracts } from "../../chains/l1/contracts/ContractBuild.ts"
import { deploySuccessor } from "../../rollup/creation/Deploy.ts"
import { readVerifierCode } from "../../rollup/creation/VerifierCode.ts"
import { settlementErrorsAbi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { devnetGenesis } from "../ledger/DevnetLedgerConfig.ts"
import { NodeService } from "../../prover/node/NodeService.ts"
import { l1Accounts } from "../Chain.ts"
import { defaultPolicy, type DevnetConfig, l1ChainId } from "../DevnetConfig.ts"
import { onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { openCommandClient } from "../../chains/l1/L1Client.ts"
import { installSuccessor } from "../../rollup/decisions/DecisionTransactions.ts"
import { decideUnanimously, switchOffGroth16 } from "./decisions.ts"
import { eventually, isA, mustHold, paced, type Scenario, scenarioParameters } from "./Scenario.ts"

const parameters = scenarioParameters({ successionDelay: 600 })

const configure = (config: DevnetConfig): DevnetConfig => ({
  ...config,
  parameters,
  ledger: paced(config, Duration.seconds(6)),
  blocksPerUpdate: 2,
  operators: [defaultPolicy, defaultPolicy]
})

/** Moves L1's clock forward. */
const passTime = (url: string, seconds: number) =>
  onL1Step("putting L1's clock forward", async () => {
    const chain = createTestClient({ mode: "anvil", transport: http(url) })
    await chain.increaseTime({ seconds })
    await chain.mine({ blocks: 1 })
  })

export const successor: Scenario = {
  name: "successor",
  within: Duration.minutes(6),
  configure,
  play: Effect.fnUntraced(function*({ devnet, nameOf, onL1, see }) {
    const { config, deployment, operators, url } = devnet
    const alarmed = (code: ConditionCode) =>
      Effect.map(
        Effect.forEach(operators, ({ name, node }) =>
          Effect.map(
            eventually(
              Context.get(node, NodeService).changes(),
              ({ alarms }) => alarms.find(({ cause }) => cause._tag === code)
            ),
            ({ message }) => [name, message] as const
          ), { concurrency: "unbounded" }),
        (said) => [undefined, Object.fromEntries(said)] as const
      )

    yield* see(
      "the provers settle blocks",
      Effect.map(
        onL1((events) => events.find(isA("StateUpdated"))),
        ({ at, to }) => [undefined, { transaction: at.transaction, to: to.number }] as const
      )
    )
    yield* see("the validators switch off the verifier", switchOffGroth16({ devnet, onL1 }))
    yield* see("every operator is told", alarmed("ProofsNotTaken"))
    yield* passTime(url, parameters.proofDeadline + 1)
    yield* see(
      "L1 reverts nothing meanwhile, although the proof deadline has passed",
      Effect.gen(function*() {
        const { client } = yield* openCommandClient({ deployment, url })
        const refusal = yield* onL1Step(
          "trying to announce a revert",
          () =>
            client.simulateContract({
              address: deployment.stateUpdate,
              abi: [...stateUpdateAbi, ...settlementErrorsAbi],
              functionName: "announceRevert"
            })
              .then(() => undefined, describeRevert)
        )
        yield* mustHold(refusal === "ST11_NoVerifier()", `L1 answered ${refusal ?? "that it can be announced"}`)
        return [undefined, { refusal: refusal! }] as const
      })
    )

    const contract = yield* see(
      "the validators name a successor with a new verifier",
      Effect.gen(function*() {
        const contract = yield* deploySuccessor({
          url,
          chainId: l1ChainId,
          account: l1Accounts.treasury,
          // The devnet has used the same files at its start.
          contracts: yield* Effect.orDie(buildContracts()),
          deployment,
          genesis: devnetGenesis(config.ledger).block.header,
          verifiers: [yield* Effect.orDie(readVerifierCode(config.keys))],
          parameters
        })
        yield* decideUnanimously(devnet, { kind: "successor", contract, namings: 0, created: [] })
        const { at } = yield* onL1((events) => events.find(isA("SuccessorNamed")))
        return [contract, { contract, transaction: at.transaction }] as const
      })
    )
    yield* see("every operator is told when it becomes active", alarmed("SuccessorNamed"))
    yield* passTime(url, parameters.successionDelay)
    const installed = yield* see(
      "it becomes active",
      Effect.andThen(
        installSuccessor({ account: l1Accounts.treasury, deployment, url }, contract),
        Effect.map(
          onL1((events) => events.find(isA("SuccessorInstalled"))),
          (event) =>
            [event, {
              transaction: event.at.transaction,
              predecessor: event.predecessor,
              l1Block: event.at.block
            }] as const
        )
      )
    )
    yield* see(
      "the provers go on from the same block, without a new configuration",
      Effect.gen(function*() {
        const { before, update } = yield* onL1((events) => {
          const updates = events.filter(isA("StateUpdated"))
          const update = updates.find(({ at }) => at.block > installed.at.block)
          return update && { update, before: updates[updates.indexOf(update) - 1] }
        })
        yield* mustHold(
          update.from.hash === before?.to.hash,
          `it begins at block ${update.from.number}, and the last one ended at ${before?.to.number}`
        )
        const { client } = yield* openCommandClient({ deployment, url })
        const { to } = yield* onL1Step(
          "reading the update",
          () => client.getTransaction({ hash: update.at.transaction })
        )
        yield* mustHold(to?.toLowerCase() === contract.toLowerCase(), `it was sent to ${to}`)
        return [undefined, {
          transaction: update.at.transaction,
          from: update.from.number,
          to: update.to.number,
          submitter: nameOf(update.submitter)
        }] as const
      })
    )
  })
}
