// @module-tag realtime
/**
 * A rollup whose own chain activates Amsterdam. The real program runs in SP1's VM, under the quick mode's STAND-IN
 * proofs.
 */
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { lignum, until } from "../../../bench/chain/Programs.ts"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { buildGeth } from "../evm/builds.ts"
import { staticCall } from "../evm/costlyWork.ts"
import { limitAccounts, nextBlock, usualTerms } from "../evm/limits.ts"
import { buildBlock } from "../evm/randomBlocks.ts"
import { signed } from "../evm/signing.ts"
import { assemble } from "../evm/transactions.ts"
import { withRollup } from "./Rollup.ts"
import { publishedSchedule } from "./schedules.ts"
import { buildSp1, makeKeys } from "./tools.ts"

/** A block's timestamp is its height, and a batch has 12 seconds. */
const amsterdamTime = 42

/** Each block creates an account with a slot, and calls SHA-256, which has a surcharge. */
const growTo = async (geth, height) => {
  const data = assemble(staticCall(0x02, 64), "NUMBER", 0, "SSTORE")
  while (await geth.client.getBlockNumber() < height) {
    await buildBlock(geth, [await signed({ ...usualTerms(await nextBlock(geth.client)), data, value: 1n })])
  }
}

const crossFork = async (rollup) => {
  const { geth, l1, programs, url } = rollup
  const read = (file) => JSON.parse(programs.read(file))
  const edit = (file, changes) => programs.write(file, { ...read(file), ...changes })
  const settleTo = (height) => growTo(geth, height + 1).then(() => rollup.awaitSettled(height))

  programs.write("osaka.json", { config: { ...geth.genesis.config, amsterdamTime: undefined } })
  makeKeys(programs.at("keys"), "evm", "--quick", "--genesis", programs.at("osaka.json"))
  await growTo(geth, 2)
  await rollup.deploy({ source: { kind: "evm", finality: "latest", schedule: read("keys/schedule.json").surcharges } })
  await rollup.start({ l1BlockSeconds: 1, settling: { patience: "2 seconds" } })
  await settleTo(11)

  // A STAND-IN for the program of 0.6.0, with the message of its `block.rs`, by which `keys` recognises it.
  writeFileSync(programs.at("old.elf"), "the program knows only the forks from Cancun to Osaka")
  const withOld = [
    "keys",
    programs.at("next"),
    "--program",
    programs.at("old.elf"),
    "--quick",
    "--genesis",
    programs.at("genesis.json")
  ]
  assert.include(spawnSync("lignum-sp1", withOld, { encoding: "utf8" }).stderr, "would refuse every block of Amsterdam")

  makeKeys(programs.at("next"), "evm", "--quick", "--genesis", programs.at("genesis.json"))
  assert.deepInclude(read("keys/schedule.json"), publishedSchedule("evm/schedule.json"))
  assert.deepInclude(read("next/schedule.json"), publishedSchedule("evm/schedule-amsterdam.json"))
  edit("rollup.json", { proofSystems: [{ keys: "next" }] })
  await programs.run(lignum("propose upgrade --config rollup.json --out proposal.json"))
  const approve =
    `validator approve proposal.json --key-file validator.key --join join.json --l1 ${url} --keys next --yes`
  programs.write("approval.json", await programs.run(lignum(approve)))
  await programs.run(lignum("decide approval.json --config rollup.json"))
  await programs.kill("node-1")
  edit("node-1.json", { proving: { keys: ["keys", "next"] } })
  programs.start("node-1", lignum("node --config node-1.json --json"))
  await settleTo(23)

  await l1.mine({ blocks: 1, interval: 7 * 86_400 + 100 })
  await programs.run(lignum("decide approval.json --config rollup.json"))
  await until(
    "the successor",
    async () => (await rollup.stateUpdate()).toLowerCase() !== rollup.join.stateUpdate.toLowerCase()
  )
  await settleTo(59)

  const [, ...batches] = await (await fetch(`${rollup.ledger}/batches?from=0`)).json()
  assert.notInclude(batches.map(({ height }) => height), amsterdamTime - 1, "no batch has blocks of both forks")
  assert.isTrue(batches.every(({ surcharge }) => surcharge > 0))
  assert.property(await geth.client.getBlock({ blockNumber: BigInt(amsterdamTime) }), "blockAccessListHash")
}

it.skipIf(!hasGo || !canBuildSp1())(
  "a rollup installs a new proving-key folder, and settles through its chain's fork",
  {
    timeout: 2 * 3_600_000
  },
  () => {
    buildSp1()
    return withRollup(1, crossFork, { program: buildGeth(), alloc: limitAccounts, forks: { amsterdamTime } })
  }
)
