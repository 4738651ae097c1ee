// @module-tag realtime
/** geth, anvil, a validator, `post` and a node, each a process. SP1's program runs natively, under STAND-IN proofs. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync } from "node:fs"
import { join } from "node:path"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { traffic } from "../sp1/Geth.ts"
import { evmExample, runEffect, withRollup } from "../sp1/Rollup.ts"
import { buildGeth, buildGo, buildJudge } from "./builds.ts"
import { changingWitnesses, omitOne } from "./chain.ts"
import { failingDestructions, genesisAccounts, makeAwkwardBlocks } from "./transactions.ts"

const bystanders = 10_000

/** Makes so many blocks, and returns the height before them. Only a block of a later period ends a batch. */
const moveOn = async (geth, blocks) => {
  const height = Number(await geth.client.getBlockNumber())
  for (let i = 0; i < blocks; i++) await geth.makeBlock(traffic(height + i).slice(0, 1))
  return height
}

const settle = async (rollup, source) => {
  const { geth, programs } = rollup
  cpSync(join(evmExample, "keys"), programs.at("keys"), { recursive: true })
  programs.write("keys/genesis.json", { config: geth.genesis.config })
  const command = [
    process.execPath,
    join(import.meta.dirname, "nativeProver.ts"),
    buildJudge(),
    buildGo("prover", "./prover"),
    "genesis.json"
  ]
  programs.write("keys/manifest.json", { ...JSON.parse(programs.read("keys/manifest.json")), command })
  await moveOn(geth, 1)
  await rollup.deploy({})
  await makeAwkwardBlocks(geth)
  await moveOn(geth, 200)
  const last = await moveOn(geth, 12)
  await rollup.start({
    allowRead: [import.meta.dirname, ...command.slice(2, 4)],
    l1BlockSeconds: 1,
    settling: { patience: "2 seconds" },
    source
  })
  await rollup.awaitSettled(last)

  const { gasLimit } = await geth.client.getBlock()
  // On a slow machine, geth would spread several transactions over two blocks.
  const [{ blockNumber }] = await geth.makeBlock([failingDestructions(gasLimit * 99n / 100n)])
  const full = await geth.client.getBlock({ blockNumber })
  assert.isTrue(full.gasUsed > full.gasLimit * 98n / 100n)
  const began = Date.now()
  await rollup.awaitSettled(await moveOn(geth, 12))
  console.log(
    `${full.gasUsed} gas of failing SELFDESTRUCTs, over ${bystanders} accounts, settled in ${
      (Date.now() - began) / 1_000
    } s`
  )
  assert.deepStrictEqual((await rollup.audit()).provers.map(({ error }) => error), [0])
}

it.skipIf(!hasGo || !hasRust)(
  "blocks settle although every witness lacks parts, and proving starts 200 blocks late",
  () =>
    withRollup(
      1,
      (rollup) =>
        runEffect(
          Effect.flatMap(
            changingWitnesses(rollup.geth, omitOne),
            (source) => Effect.promise(() => settle(rollup, source))
          )
        ),
      { program: buildGeth(), alloc: genesisAccounts(bystanders) }
    )
)
