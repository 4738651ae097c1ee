/**
 * Keeps creating a game for the newest settled batch. Anyone can run it, and it stores nothing.
 */
import { Duration, Effect, Schedule, Schema } from "effect"
import { checkpointRegistryAbi } from "lignum/abi"
import { HexBytes } from "lignum/domain"
import { newestOpenHeader, runMain } from "lignum/rollup"
import { type Address, fromRlp, getContract, type Hex, http, zeroAddress } from "viem"
import { factoryAbi, gameAbi, portalAbi, proposerAbi } from "./abi.ts"
import { attempt, readSetup, type Setup } from "./setup.ts"

/** Asks the factory, so that the loop follows when its owner installs another game. */
const findProposer = async ({ gameType, l1, portal }: Setup): Promise<Address> => {
  const factory = await l1.readContract({ address: portal, abi: portalAbi, functionName: "disputeGameFactory" })
  const game = await l1.readContract({ address: factory, abi: factoryAbi, functionName: "gameImpls", args: [gameType] })
  if (game === zeroAddress) throw new Error(`the factory's owner has not called setImplementation for type ${gameType}`)
  return l1.readContract({ address: game, abi: gameAbi, functionName: "proposer" })
}

const fetchL2Header = async ({ l2 }: Setup, hash: Hex): Promise<Hex> =>
  Schema.decodeUnknownSync(HexBytes)(await http(l2)({}).request({ method: "debug_getRawHeader", params: [hash] }))

const heightOf = (l2Header: Hex): bigint => BigInt(fromRlp(l2Header)[8] as Hex)

/** Returns whether there was a batch without a game. */
const proposeNewest = Effect.fnUntraced(function*(setup: Setup): Effect.fn.Return<boolean, Error> {
  const { l1, registry } = setup
  const address = yield* attempt("find the proposer on L1", () => findProposer(setup))
  const proposer = getContract({ address, abi: proposerAbi, client: l1 })
  const trusted = yield* attempt("read the proposer", () => proposer.read.stateUpdate())
  const present = yield* attempt("read the `registry` of join.json", () => {
    return l1.readContract({ address: registry, abi: checkpointRegistryAbi, functionName: "stateUpdate" })
  })
  if (present !== trusted) {
    yield* Effect.logWarning(
      `the game sees no batches of the contract StateUpdate ${present}. Check it, and run deploy.ts`
    )
  }

  const chainId = yield* attempt("read L1's chain id", () => l1.getChainId())
  const rollup = { url: l1.transport.url!, chainId, registry, ledger: setup.validators.map(({ url }) => url) }
  const batch = yield* newestOpenHeader({ ...rollup, stateUpdate: trusted, blockTag: "latest" })
  // The start has no proof.
  if (batch === undefined || batch.number === 0) return false
  const l2Header = yield* attempt("call debug_getRawHeader on L2", () => fetchL2Header(setup, batch.transactionsRoot))
  if (heightOf(l2Header) <= (yield* attempt("read the proposer", () => proposer.read.newestHeight()))) return false

  const gas = yield* attempt(`create the game of batch ${batch.number}`, async () => {
    const l1Head = await l1.getBlock({ blockHash: batch.inbox })
    const args = [{ ...batch, number: BigInt(batch.number) }, l2Header, l1Head.number] as const
    // With the mined nonce, a new attempt replaces a stuck transaction, and does not queue behind it.
    const nonce = await l1.getTransactionCount({ address: l1.account.address, blockTag: "latest" })
    const hash = await proposer.write.propose(args, { chain: null, nonce })
    const { gasUsed, status } = await l1.waitForTransactionReceipt({ hash, checkReplacement: false })
    if (status !== "success") throw new Error(`L1 has reverted ${hash}`)
    return gasUsed
  })
  yield* Effect.log(`batch ${batch.number} has a game, up to block ${heightOf(l2Header)}, for ${gas} gas`)
  return true
})

runMain(Effect.gen(function*() {
  const setup = yield* readSetup
  yield* Effect.log(`creating games from the account ${setup.l1.account.address}`)
  yield* proposeNewest(setup).pipe(
    Effect.catch(({ message }) => Effect.as(Effect.logWarning(message), false)),
    Effect.repeat({ until: Boolean, schedule: Schedule.spaced(Duration.min(setup.every, Duration.minutes(1))) }),
    Effect.repeat(Schedule.spaced(setup.every))
  )
}))
