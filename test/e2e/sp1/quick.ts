/** Runs the real programs in SP1's VM without proving them. The proofs and their verifier are STAND-INS. */
import assert from "node:assert/strict"
import { join } from "node:path"
import { encodeFunctionData, parseAbi, parseEventLogs } from "viem"
import { lignum } from "../../../bench/chain/Programs.ts"
import { traffic } from "./Geth.ts"
import { counterChain } from "./headers.ts"
import { checkMistakes } from "./keys.ts"
import { configuration, opStackChain } from "./opStack.ts"
import { precompileCalls, products } from "./precompiles.ts"
import { compile, evmExample, withRollup } from "./Rollup.ts"
import { bin, count, makeKeys, run, say } from "./tools.ts"
import { genesisAccounts, makeAwkwardBlocks } from "../evm/transactions.ts"

const abi = parseAbi([
  "function record(address target, bytes input)",
  "function multiply(uint256 a, uint256 b, uint256 modulus)",
  "event Called(bool succeeded, bytes output)"
])

/** Fails unless a program passes `lignum check prover`. */
const checkProgram = ({ programs }, name, witnesses, ...options) => {
  makeKeys(programs.at(name), name, "--quick", ...options)
  programs.write(`${name}.json`, witnesses)
  run(...lignum("check prover"), programs.at(name), "--witnesses", programs.at(`${name}.json`))
}

/** Makes a block for each precompile. The program settles them only if it has geth's result for every call. */
export const callPrecompiles = async (geth) => {
  const [{ contractAddress: to }] = await geth.makeBlock([{
    data: await compile(join(import.meta.dirname, "Recorder.sol"))
  }])
  const call = (functionName, args) => ({ to, gas: 500_000n, data: encodeFunctionData({ abi, functionName, args }) })
  for (const calls of precompileCalls) {
    const receipts = await geth.makeBlock(calls.map(({ input, target }) => call("record", [target, input])))
    const results = receipts.map(({ logs }) => parseEventLogs({ abi, logs })[0].args).map(({ output, succeeded }) =>
      succeeded && output !== "0x"
    )
    assert.deepEqual(
      results,
      calls.map(({ hasResult }) => hasResult),
      `the calls of ${calls[0].target} do not test what they should: ${results}`
    )
  }
  await geth.makeBlock(products.map((operands) => call("multiply", operands)))
}

export const quickBars = () =>
  withRollup(3, async (rollup) => {
    const { geth, programs } = rollup
    checkMistakes(programs)
    checkProgram(
      rollup,
      "counter",
      counterChain([Uint8Array.of(1, 2, 3), Uint8Array.of(250), Uint8Array.of(7)]),
      "--rules",
      "0x"
    )
    checkProgram(rollup, "op-stack", opStackChain(3), "--rules", configuration, "--range", join(bin, "echo.elf"))
    await geth.makeBlock([{ data: await compile(join(evmExample, "Raffle.sol")) }])
    makeKeys(programs.at("keys"), "evm", "--quick", "--genesis", programs.at("genesis.json"))
    await rollup.deploy({})
    await rollup.start({ l1BlockSeconds: 1, settling: { patience: "1 minute" } })

    say(
      "geth makes blocks that call every precompile, some with incomplete witnesses, and 200 with a transfer and a contract call"
    )
    await callPrecompiles(geth)
    await makeAwkwardBlocks(geth)
    for (let number = 0; number < 200; number++) await geth.makeBlock(traffic(number))
    const last = Number(await geth.client.getBlockNumber())
    // Only a block of a later period ends the last batch.
    for (let number = 200; number < 212; number++) await geth.makeBlock(traffic(number))
    await rollup.awaitSettled(last)

    const { batches, provers } = await rollup.audit()
    return [
      count("blocks-settled", batches.at(-1).data.to - rollup.join.source.start.height, { atLeast: 200 }),
      count("precompile-calls-as-in-geth", precompileCalls.flat().length, {}),
      count("provers-paid", provers.filter(({ paid }) => paid.some(({ kind }) => kind === "leaf")).length, {
        atLeast: 3
      }),
      { id: "pay-error", value: provers.reduce((sum, { error }) => sum + error, 0), unit: "wei", atMost: 0 }
    ]
  }, { alloc: genesisAccounts(100) })
