/** Follows the page "Deploy to a testnet". Only its placeholders, ports, addresses and typed consents change. */
import { assert } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { createPublicClient, http, isAddressEqual, parseEther } from "viem"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { until } from "../../support/until.ts"
import { commandsOf } from "../documents/pages.ts"
import { epochSlots, slotTime } from "./Consensus.ts"
import type { Pace } from "./Pace.ts"
import { readerIn } from "./Reader.ts"
import { startQuietL2, startTestnet } from "./Testnet.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const hour = 3_600
const warning = "anyone can forge this rollup's proofs"

const lastLine = (text: string): string => text.trim().split("\n").at(-1)
const inOneLine = (text: string): string => text.replaceAll(/\s+/g, " ")

/** The amount in a row of the page's table, or of the one that `configure` prints. */
const etherFor = (who: string, text: string): bigint => parseEther(new RegExp(`${who}[ |]+([\\d.]+) ETH`).exec(text)[1])

/** @param programs the folders in which a user's shell finds `lignum` and `node` */
export const followPage = Effect.fnUntraced(
  function*(page: string, folder: string, programs: ReadonlyArray<string>, pace: Pace) {
    const broken = yield* Deferred.make<never>()
    const watchOver = (part: Effect.Effect<unknown>) =>
      Effect.forkScoped(Effect.catchDefect(part, (defect) => Deferred.die(broken, defect)))
    const l1 = yield* startTestnet(folder, pace)
    const l2 = yield* startQuietL2(pace)
    yield* Effect.forEach([l1.running, l2.running], (fiber) => watchOver(Fiber.join(fiber)))
    const [ledgerPort, peerPort] = yield* freePorts(2)

    let link = ""
    const readerAt = (name: string, provider: string) => {
      const amend = (command: string): string => {
        const values = {
          "http://127.0.0.1:9545": l2.url,
          "https://l1.example": provider,
          "WALLET": `0x${"7".repeat(40)}`,
          "LINK": `'${link}'`,
          "team.example:4600": `127.0.0.1:${ledgerPort} --first-peer 127.0.0.1:${peerPort}`,
          "lignum up": `lignum up --yes --accept-unused 0x${"7".repeat(40)}`,
          "lignum join": "lignum join --yes --gossip-listen /ip4/127.0.0.1/tcp/0"
        }
        const amended = command.replace(
          new RegExp(Object.keys(values).map(RegExp.escape).join("|"), "g"),
          (text) => values[text]
        )
        assert.notMatch(amended, /\.example/, "the page has a placeholder that this test does not know")
        return amended
      }
      const env = { ...pace.variables, ...name === "stranger" && { LIGNUM_API_PORT: "0" } }
      return readerIn({ folder: join(folder, name), programs, env, amend })
    }
    const team = readerAt("team", l1.urls[0])
    const stranger = readerAt("stranger", l1.urls.toReversed().join(","))

    const client = createPublicClient({ transport: http(l1.urls[0], { timeout: 60_000 }) })
    /** Waits until both providers have an update of this prover, so that no reorganisation drops it. */
    const settledBy = (prover, fromBlock = 0n) => {
      const { stateUpdate: address } = JSON.parse(readFileSync(join(team.folder, "join.json"), "utf8"))
      const updates = async () => {
        const toBlock = await client.getBlockNumber() - 1n
        return toBlock < fromBlock
          ? []
          : client.getContractEvents({ address, abi: stateUpdateAbi, eventName: "StateUpdated", fromBlock, toBlock })
      }
      return until(`${prover} has settled a batch`, updates, {
        holds: (events) => events.some(({ args }) => isAddressEqual(args.submitter, prover)),
        every: pace.realTime(slotTime),
        within: pace.realTime(hour)
      })
    }

    const blocks = blocksOf("docs/rollup/testnet.md", page)
    const [configure, up, joining] = [blocks.configure, blocks.up, blocks.joining].flatMap(commandsOf)
    const watch = "lignum watch --join LINK --l1 https://l1.example --once"
    const [forRollup, forProver] = ["the rollup", "each prover"].map((who) => etherFor(who, page))

    const story = Effect.gen(function*() {
      yield* until("both chains have their history", () => l1.consensus.isLive && l2.isLive())
      const history = { ...l1.consensus.seen }
      const configured = yield* team.run(configure)
      const [, payer] = /account is (0x\w{40})/.exec(configured)
      assert.include(inOneLine(configured), warning)
      assert.isTrue(etherFor("and send", configured) <= forRollup + forProver, `the page has less:\n${configured}`)
      yield* l1.fund(payer, forRollup + forProver)
      yield* watchOver(team.keepRunning(up))
      link = (yield* team.printedBy("up", /its page: (\S+)/))[1]
      const [, first] = yield* team.printedBy("up", /prover (0x\w{40}) is registered/)
      yield* settledBy(first)
      const shown = inOneLine(yield* team.run(watch))
      assert.match(shown, /L1 has settled up to batch [1-9]/)
      assert.include(shown, warning)

      yield* watchOver(stranger.keepRunning(joining))
      const [, amount, second] = yield* stranger.printedBy("join", /send ([\d.]+) ETH to (0x\w{40})/)
      assert.isTrue(parseEther(amount) <= forProver, `the page names less than ${amount} ETH for a prover`)
      yield* l1.fund(second, forProver)
      yield* settledBy(second)
      const { alarms, rollup } = JSON.parse(lastLine(yield* team.run(`${watch} --json`)))
      assert.deepStrictEqual(
        alarms.filter(({ code }) => !page.includes(`\`${code}\``)),
        [],
        "the page announces no such alarm"
      )
      assert.sameMembers(
        rollup.provers.filter(({ earnedWei }) => BigInt(earnedWei) > 0n).map(({ address }) => address),
        [first, second]
      )

      for (const reader of [team, stranger]) {
        const { peers } = JSON.parse(lastLine(yield* reader.run("lignum status --check --json")))
        assert.isNotEmpty(peers.connected, "the provers are connected")
      }

      // The first prover is the next leader. `up` restarts it after a kill or a long silence, so each run freezes.
      const freeze = () => process.kill(Number(readFileSync(join(team.folder, "logs/prover.pid"), "utf8")), "SIGSTOP")
      freeze()
      yield* Effect.forkScoped(Effect.forever(Effect.delay(Effect.ignore(Effect.try(freeze)), "200 millis")))
      yield* settledBy(second, yield* Effect.promise(() => client.getBlockNumber()))

      const before = yield* Effect.promise(() => l1.balanceOf(second))
      yield* stranger.run("lignum claim")
      yield* until("the second prover has its pay", () => l1.balanceOf(second), {
        holds: (balance) => balance > before
      })

      // All that has happened on a chain with Sepolia's habits.
      const { fullBlocks, missedSlots, reorged } = l1.consensus.seen
      assert.isAbove(Math.min(fullBlocks - history.fullBlocks, missedSlots - history.missedSlots), 0)
      assert.includeMembers(reorged, [payer, first, second].map((account) => account.toLowerCase()))
      const [head, final] = yield* Effect.promise(() =>
        Promise.all(["latest", "finalized"].map((blockTag) => client.getBlock({ blockTag })))
      )
      assert.isAbove(Number(final.number), 0)
      assert.isAtLeast(Number(head.timestamp - final.timestamp), 2 * epochSlots * slotTime)
    })
    yield* Effect.raceFirst(story, Deferred.await(broken))
  }
)
