// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { proverRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { replayChain } from "../../../src/devnet/replay/Replay.ts"
import { live } from "../../rollup/deploying.ts"

describe("the replay of a chain through the model", () => {
  live(
    "finds a refused call, another event and a missing wei",
    ({ chain, configure, deploy, url, wallet }) =>
      Effect.gen(function*() {
        configure({ market: { highestBaseFee: "1 gwei" } })
        const deployment = yield* deploy
        const { parameters } = deployment.rollup
        const replay = (changes = {}) => replayChain({ deployment, url }, { ...parameters, ...changes })
        assert.deepStrictEqual(yield* replay(), { transactions: 2, events: 4, balances: 7, differences: [] })
        assert.match((yield* replay({ market: undefined })).differences[0], /the model refuses it with RW11_NoFund/)

        const vault = { address: deployment.vault }
        yield* Effect.promise(async () => chain.setBalance({ ...vault, value: await chain.getBalance(vault) - 1n }))
        assert.match(
          (yield* replay()).differences.join(),
          /^the vault's ether is \d+9 wei on L1, and \d+0 wei in the model$/
        )

        const provers = { address: deployment.provers, abi: proverRegistryAbi }
        const send = (call) =>
          Effect.promise(async () =>
            chain.waitForTransactionReceipt({ hash: await wallet.writeContract(call), pollingInterval: 50 })
          )
        yield* send({ ...provers, functionName: "register", value: parameters.bond })
        yield* send({ ...provers, functionName: "deregister" })
        assert.match(
          (yield* replay({ leaveDelay: parameters.leaveDelay + 1 })).differences[0],
          /event 0 is ProverLeft .* on L1/
        )
      })
  )
})
