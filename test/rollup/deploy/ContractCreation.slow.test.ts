// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { createContracts, listCreations } from "../../../src/rollup/creation/ContractCreation.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { live } from "../deploying.ts"

/** Creates a contract whose code is one zero byte. */
const creationCode = "0x60016000f3"

live("stale answers about a contract's code never condemn a deployment", ({ chain, url }) =>
  Effect.gen(function*() {
    const account = l1Accounts.treasury
    const provider = yield* startHostileProvider(url)
    const { add, creations } = listCreations(account.address, 0)
    const create = createContracts({ account, chainId: 31_337, url: provider.url }, creations)
    let stale = 2
    provider.lie("eth_getCode", (_, ask) => stale-- > 0 ? "0x" : ask())
    add("First", creationCode)
    yield* create

    const second = add("Second", creationCode).toLowerCase()
    provider.lie("eth_getCode", ([address], ask) => address.toLowerCase() === second ? "0x" : ask())
    const { isFinal, reason } = yield* Effect.flip(create)
    assert.match(reason, /the L1 provider does not show its code/)
    assert.isFalse(isFinal)
    assert.strictEqual(yield* Effect.promise(() => chain.getTransactionCount(account)), 2)
  }))

live(
  "a contract that a reorganisation takes back is created again, and announced once",
  ({ chain, url }) =>
    Effect.gen(function*() {
      const account = l1Accounts.treasury
      const { add, creations } = listCreations(account.address, 0)
      for (const name of ["First", "Second"]) add(name, creationCode)
      const id = yield* Effect.promise(() => chain.snapshot())
      const announced = []
      const reorganise = Effect.promise(async () => {
        await chain.revert({ id })
        await chain.mine({ blocks: 3 })
      })
      yield* createContracts(
        { account, chainId: 31_337, url },
        creations,
        ({ name }) => announced.push(name) === 1 ? reorganise : Effect.void
      )
      assert.deepStrictEqual(announced, ["First", "Second"])
      for (const { address } of creations)
        assert.strictEqual(yield* Effect.promise(() => chain.getCode({ address })), "0x00")
    })
)
