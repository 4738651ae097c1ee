// @module-tag realtime
/** Only inside SP1's VM does the program `op-evm` use SP1's precompiles, so a native run does not test those. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { encodeFunctionData, getContractAddress, parseAbi } from "viem"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { executeBlocks } from "../sp1/execute.ts"
import { precompileCalls } from "../sp1/precompiles.ts"
import { buildSp1 } from "../sp1/tools.ts"
import { startDrivenChain } from "./DrivenChain.ts"
import { opEvmOn } from "./inVm.ts"
import { alloc, makeRandomBlocks } from "./traffic.ts"

const abi = parseAbi(["function record(address target, bytes input)"])

it.live.skipIf(!hasGo || !canBuildSp1())(
  "op-evm agrees with op-geth on each precompile, and on random blocks",
  () =>
    Effect.gen(function*() {
      buildSp1()
      const chain = yield* startDrivenChain(alloc)
      const to = getContractAddress({ from: chain.l2.account.address, nonce: 0n })
      yield* chain.makeBlock([{ data: yield* compileContract(join(import.meta.dirname, "../sp1/Recorder.sol")) }])
      for (const calls of precompileCalls) {
        const record = ({ input, target }) => ({
          to,
          gas: 500_000n,
          data: encodeFunctionData({ abi, args: [target, input] })
        })
        assert.lengthOf((yield* chain.makeBlock(calls.map(record))).transactions, 1 + calls.length)
      }
      const blocks = yield* makeRandomBlocks(chain, seededRandom("vm"), 30)
      yield* chain.finalize
      const { cycles, gas } = yield* executeBlocks(yield* opEvmOn(chain), 2, Number(blocks.at(-1).number))
      console.log(
        `${precompileCalls.flat().length} calls and ${blocks.length} random blocks: ${gas} gas, ${cycles} cycles`
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { timeout: 2 * 3_600_000 }
)
