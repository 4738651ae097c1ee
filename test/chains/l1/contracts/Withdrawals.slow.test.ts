// @module-tag realtime
/**
 * The example of a bridge on a real L1: a withdrawal is proven against the state of a block that an update ended at.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseAbi, parseEther } from "viem"
import { freshWorld, registerChain, settle, updateOf } from "../../../../bench/L1World.ts"
import { l1Accounts } from "../../../../src/devnet/Chain.ts"
import { AccountIndex, Nonce } from "../../../../src/devnet/payments/Account.ts"
import { Wei } from "../../../../src/domain/Amount.ts"
import { noInbox } from "../../../../src/domain/Block.ts"
import { Owner, toAddress, toHex32 } from "../../../../src/domain/Hash.ts"
import { signTransfer, Transfer } from "../../../../src/devnet/payments/Transfer.ts"
import { DevnetLedgerConfig, devnetGenesis, devnetKey } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { executeBlock } from "../../../../src/devnet/payments/Execution.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { compile } from "../../../e2e/differential/Compile.ts"
import { deployOn } from "../onChain.ts"
import { sharedProofs } from "../../../proofs/sharedProofs.ts"

const abi = parseAbi([
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "constructor(address stateUpdate_, uint256 depth_)",
  "function withdraw(Header header, uint256 account, address owner, uint256 balance, uint256[3][] siblings)",
  "receive() external payable",
  "error ST9_NotProven(bytes32 blockHash)",
  "error NotInState(bytes32 computedRoot, bytes32 stateRoot)",
  "error WrongDepth(uint256 given, uint256 needed)",
  "error NoSuchLeaf(uint256 index, uint256 depth)",
  "error NothingToWithdraw()"
])

const seed = "withdrawals"
const receiver = toAddress("0x00000000000000000000000000000000000a11ce")
const amount = 3n * 10n ** 18n

/** A block in which a user pays into an empty account that an L1 address owns. */
const makeBlock = (config: DevnetLedgerConfig, account: AccountIndex) => {
  const { block: { header }, tree } = devnetGenesis(config)
  const from = AccountIndex.make(0)
  const transfer = new Transfer({
    from,
    to: account,
    toOwner: Owner.make(toHex32(BigInt(receiver))),
    amount: Wei.make(amount),
    maxProverFee: Wei.make(config.rules.schedule.transfer * header.proverPrice),
    nonce: Nonce.make(0n)
  })
  const { proverPrice, signalMultiplier, timestamp } = header
  return executeBlock(config.rules, header, tree, [signTransfer(transfer, devnetKey(config, from), config.chainId)], {
    proverPrice,
    signalMultiplier,
    timestamp: timestamp + 6n,
    inbox: noInbox
  })
}

it.live("ST-9: a withdrawal is paid once, against the state root of a proven block, and only to the account's owner", () =>
  Effect.gen(function*() {
    const config = new DevnetLedgerConfig({ seed })
    const account = AccountIndex.make(config.accounts + 5)
    const { block, tree, witness } = makeBlock(config, account)
    const genesis = witness.parent
    const world = yield* freshWorld(seed, genesis, config.validators)
    const { bytecode } = compile("contracts/src/examples/Withdrawals.sol").Withdrawals!
    const { client, wallet, ...bridge } = yield* deployOn(world.url, {
      abi,
      bytecode,
      args: [world.deployment.registry, BigInt(config.depth)]
    })
    yield* Effect.promise(async () =>
      client.waitForTransactionReceipt({
        hash: await wallet.sendTransaction({ to: bridge.address, value: parseEther("10") })
      })
    )

    const siblings = tree.witness(account).siblings
    const withdrawal = { header: block.header, account: BigInt(account), owner: receiver, balance: amount, siblings }
    const withdraw = (changes: Partial<typeof withdrawal>) =>
      Effect.promise(async () => {
        const { account, balance, header, owner, siblings } = { ...withdrawal, ...changes }
        const args = [{ ...header, number: BigInt(header.number) }, account, owner, balance, siblings] as const
        try {
          const { request } = await client.simulateContract({
            ...bridge,
            functionName: "withdraw",
            args,
            account: l1Accounts.sequencer
          })
          const { gasUsed } = await client.waitForTransactionReceipt({ hash: await wallet.writeContract(request) })
          return gasUsed
        } catch (error) {
          return /error: (\w+)\(/i.exec(String(error))?.[1] ?? String(error)
        }
      })

    assert.strictEqual(yield* withdraw({}), "ST9_NotProven", "the block exists, but is not proven")

    const system = yield* ProofSystem
    const proof = yield* system.proveBlock(witness.sealed, toAddress(l1Accounts.sequencer.address), () => Effect.void)
    const { checkpoints } = yield* registerChain(world, genesis, [block.header])
    const submitter = toAddress(l1Accounts.sequencer.address)
    yield* settle(world, yield* updateOf(system, submitter, proof, checkpoints))

    assert.strictEqual(yield* withdraw({ balance: amount + 1n }), "NotInState")
    assert.strictEqual(yield* withdraw({ owner: toAddress(l1Accounts.sequencer.address) }), "NotInState")
    assert.strictEqual(
      yield* withdraw({ header: { ...block.header, stateRoot: genesis.stateRoot } as never }),
      "ST9_NotProven"
    )
    assert.strictEqual(yield* withdraw({ siblings: siblings.slice(1) }), "WrongDepth")
    assert.strictEqual(
      yield* withdraw({ account: BigInt(account) + 4n ** BigInt(config.depth) }),
      "NoSuchLeaf",
      "no second name for the same account"
    )
    const gas = yield* withdraw({})
    assert.isBelow(Number(gas), 300_000)
    assert.strictEqual(yield* Effect.promise(() => client.getBalance({ address: receiver })), amount)
    assert.strictEqual(yield* withdraw({}), "NothingToWithdraw")
  }).pipe(Effect.provide(sharedProofs), Effect.scoped, Effect.provide(NodeServices.layer)))
