// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { resolve } from "node:path"
import { runCompiler } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { CreationSearch } from "../../../src/chains/l1/contracts/CreationSearch.ts"
import { commandsIn } from "../deciding.ts"
import { account, live } from "../deploying.ts"

const compile = async (input) => JSON.parse(await Effect.runPromise(runCompiler(input))).contracts

live(
  "each written compiler input, with its arguments, gives the transaction that created the contract",
  (its) =>
    Effect.promise(async () => {
      const { at, chain, configure } = its
      const { deploying, json, ok, program, proposing } = commandsIn(its)
      await ok(deploying)
      configure({ proofSystems: [{ keys: resolve("examples/python/keys") }, ...program(1)] })
      assert.include(await ok(proposing("upgrade")), "the verifier of stand-in gets no files for explorers")
      await ok(proposing("wind-down", "--to", account.address))

      const folders = readdirSync(at("explorer"))
      const deployed = [
        "CheckpointRegistry",
        "FeeSignal",
        "Groth16BatchVerifier",
        "ProverRegistry",
        "RewardVault",
        "StateUpdate"
      ]
      assert.sameMembers(folders.map((name) => name.split("-")[0]), [
        ...deployed,
        "CounterVerifier",
        "StateUpdate",
        "WindDown"
      ])
      const contracts = folders.map((folder) => ({ folder, ...json(`explorer/${folder}/contract.json`) }))
      const search = new CreationSearch(chain)
      for (const { address, compilerVersion, constructorArguments, contractName, folder } of contracts) {
        const input = readFileSync(at(`explorer/${folder}/input.json`), "utf8")
        const [file, name] = contractName.split(":")
        const { data } = await search.from(0, address)
        assert.strictEqual(
          `0x${(await compile(input))[file][name].evm.bytecode.object}${constructorArguments}`,
          data,
          name
        )
        assert.isEmpty(Object.keys(JSON.parse(input).sources).filter((source) => /^[./]/.test(source)))
        assert.include(`v${createRequire(import.meta.url)("solc").version()}`, `${compilerVersion}.`)
      }
    })
)
