/** The contracts as revision a59f82e compiled them. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { brotliDecompressSync } from "node:zlib"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { writeDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { decisionsOf } from "../../../src/devnet/scenarios/decisions.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import { deploy as deployContracts, deploySuccessor } from "../../../src/rollup/deploy/Deploy.ts"
import { account, live } from "../../rollup/deploying.ts"
import { lignumHere } from "../lignum.ts"

const stored = new URL("../../vectors/contracts-a59f82e.json.br", import.meta.url)
const contracts = JSON.parse(brotliDecompressSync(readFileSync(stored)).toString())

live("check deployment accepts the first revision's contracts, and names what they lack", ({ at, deploy, url }) =>
  Effect.gen(function*() {
    const rollup = yield* readRollup(at("rollup.json"))
    const deployment = yield* deployContracts({ ...rollup.contracts, contracts, url, chainId: 31_337, account })
    yield* writeDeployment(at("addresses.json"), deployment)
    assert.strictEqual((yield* deploy)?.stateUpdate, deployment.stateUpdate)

    const command = ["check", "deployment", at("join.json"), "--l1", url, "--config", at("rollup.json")]
    const { code, stdout } = yield* Effect.promise(() => lignumHere(command))
    assert.strictEqual(code, 0, stdout)
    assert.match(stdout, /✓ their code: .*first revision.*\(ST-9\).*\(RW-3\)/)
    assert.include(stdout, "✓ their creation")
  }))

live(
  "ST-10: the present state update succeeds the first revision's, and does not take its word that a block is proven",
  ({ at, chain, url }) =>
    Effect.gen(function*() {
      const options = { ...(yield* readRollup(at("rollup.json"))).contracts, url, chainId: 31_337, account }
      const deployment = yield* deployContracts({ ...options, contracts })
      const successor = yield* deploySuccessor({ ...options, contracts: yield* buildContracts(), deployment })
      const decisions = decisionsOf({ config: { ledger: new DevnetLedgerConfig({}) }, deployment, url })
      yield* decisions.name(successor)
      yield* Effect.promise(() => chain.increaseTime({ seconds: options.parameters.successionDelay + 1 }).then(() => chain.mine({ blocks: 1 })))
      yield* decisions.install

      const read = (address, functionName, ...args) => Effect.promise(() => chain.readContract({ address, abi: stateUpdateAbi, functionName, args }))
      const { hash } = options.genesis
      assert.deepStrictEqual(yield* read(successor, "tip"), [hash, 0n])
      assert.isTrue((yield* read(deployment.stateUpdate, "boundary", hash))[0])
      assert.isFalse((yield* read(successor, "boundary", hash))[0])
    })
)
