// @module-tag realtime
/** The guides for the devnet, for operators and for the simulator, by their own commands. Proofs are stand-ins. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { copyFileSync, existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { readFunds } from "../../../src/chains/l1/account/ProverFunds.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { stepByStep, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "./guideShell.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const small = `--operators 1 --workers 1 --block-time "5 seconds" --blocks-per-update 1 --checkpoint-interval 1`

const operate = Effect.fnUntraced(function*(joinFile, keys) {
  const folder = yield* temporaryFolder
  copyFileSync(joinFile, join(folder, "join.json"))
  const deployment = yield* readJoinFile(joinFile)
  const { url } = deployment.l1
  // A new program needs a link, which a devnet lacks. test/cli/join/Keys.heavy.test.ts runs that section.
  const maintenance = textOf("docs/prover/maintenance.md").replace(/^## A new program$[^]*?(?=^## )/m, "")
  const guide = [stepByStep(), maintenance].join("\n")
    .replaceAll("https://l1-spare.example", url.replace("127.0.0.1", "localhost")).replaceAll("https://l1.example", url)
  const { init, price, register, node, watch, jobs, money } = blocksOf("docs/prover/join.md", guide)
  const { backUp, leave, withdraw } = blocksOf("docs/prover/maintenance.md", guide)
  const { run, said, start } = yield* guideShell(guide, folder)
  const prints = (commands, expected) => Effect.map(run(commands), ({ stdout }) => assert.match(stdout, expected))

  const address = toAddress(/account is (0x\w{40})/.exec((yield* run(`${init} --proving-keys "${keys}"`)).stdout)[1])
  const anvil = createTestClient({ mode: "anvil", transport: http(url) })
  yield* Effect.promise(() => anvil.setBalance({ address, value: parseEther("1000") }))
  const funds = readFunds({ deployment, url }, address)
  yield* prints(price, /A day beside 1 other prover[^]*expect a (profit|loss) of .* a day\.\n$/)
  // Neither a stated speed nor a service needs the keys.
  for (const flags of [
    `--cost-per-hour 6 --ether-price 3000 --proof-time "2 s"`,
    `--cost-per-proof "1 ETH" --other-provers 0`
  ]) {
    yield* prints(
      `lignum price ${flags} --proving-keys absent`,
      flags.includes("hour") ? /1800 an hour/ : /only prover[^]*does not pay/
    )
  }
  yield* prints(register, /is registered with a bond/)

  yield* Effect.gen(function*() {
    yield* start(`${node} --gossip-listen /ip4/127.0.0.1/tcp/0`)
    yield* until("the prover has a credit", funds, { holds: ({ claimable }) => claimable > 0n, every: "1 second" })
    // On a busy machine, `doctor` may find a warning that ends by itself.
    yield* Effect.retry(Effect.sandbox(prints(watch, /^earnings /m)), {
      schedule: Schedule.spaced("5 seconds"),
      times: 12
    })
    yield* prints(money, /was credited 0\.\d+ ETH[^]*has claimed 0\.\d+ ETH/)
    yield* run(jobs)
  }).pipe(Effect.scoped, Effect.onError(() => Effect.sync(() => console.error(said()))))
  assert.include(readFileSync(join(folder, "prover.json"), "utf8"), "provingCost")

  yield* run(backUp)
  yield* prints(leave, /has left/)
  yield* until("the bond is free", funds, { holds: ({ bond }) => bond.state === "free", every: "1 second" })
  yield* prints(withdraw, /got 1 ETH back/)
})

it.live("by docs/start/devnet.md and docs/prover/join.md, an operator joins a devnet, earns and leaves", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const { devnet, report } = blocksOf("docs/start/devnet.md")
    const { run, start } = yield* guideShell(textOf("docs/start/devnet.md"), folder)
    const keys = yield* temporaryFolder
    writeStandIn(keys)
    const pace = `${small} --keys "${keys}"`
    const joinFile = join(folder, "devnet", "join.json")
    yield* Effect.scoped(Effect.gen(function*() {
      yield* start(`${devnet} ${pace}`)
      yield* until("join.json is written", () => existsSync(joinFile), { every: "1 second" })
      yield* operate(joinFile, keys)
    }))

    const updatesOf = ({ stdout }) => JSON.parse(stdout.trimEnd().split("\n").at(-1)).updates.length
    assert.isAtLeast(updatesOf(yield* run(`${report} ${pace}`)), 2)
    // The README's command resumes the same devnet.
    const again = `--data "${join(folder, "devnet")}" --until-updates 2 --json ${pace}`
    assert.isAtLeast(updatesOf(yield* run(`cd "${packageRoot}" && npm start -- ${again}`)), 2)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
