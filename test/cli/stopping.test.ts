/** Every command declares here whether a stop is its normal end. `stopped.slow.test.ts` sends real signals. */
import { expect, it } from "vitest"
import { fromNoun, lignum } from "../../src/cli/lignum.ts"
import { runsUntilStopped } from "../../src/cli/support/stopping.ts"

const daemons = ["devnet", "join", "node", "post", "rpc", "status", "up", "validator run", "watch"]

const withResult =
  `authorise, backup, balance, check deployment, check ledger, check prover, check source, claim, config fields,
  config show, configure, crs fetch, decide, deploy, doctor, init, jobs forget, jobs list, jobs replay, jobs retry, jobs show,
  keys beacon, keys build, keys check, keys contribute, keys finish, keys start, keys verify, leave, locate, price,
  propose governor, propose hand-over, propose revert, propose switch-off, propose upgrade, propose wind-down,
  prover-gas calibrate, quote, register, review, rewards, simulate, statement, terms accept, terms change, terms show,
  updates explain, validator approve, validator certify, validator create, withdraw`.split(/,\s+/)

const isDaemon = (line, isTerminal = true) => runsUntilStopped(fromNoun(line.split(" ")), isTerminal)

const leavesOf = ({ name, subcommands }) => {
  const below = subcommands.flatMap(({ commands }) => commands).flatMap(leavesOf)
  return below.length === 0 ? [name] : below.map((each) => `${name} ${each}`)
}

const commands = leavesOf(await lignum(["--wizard"])).map((line) => line.replace("lignum ", "")).toSorted()

it("each command is a daemon, or has a result", () => {
  expect(commands.filter((line) => isDaemon(line))).toEqual(daemons)
  expect(commands.filter((line) => !isDaemon(line))).toEqual(withResult)
})

it.each([
  ["watch --join join.json --once", false],
  ["watch --once=true", false],
  ["watch --once=false --port 4700", true],
  ["--log-level debug node", true],
  ["status --check", false],
  ["status --json", false],
  ["devnet --source http://127.0.0.1:9545", true],
  ["devnet --source http://127.0.0.1:9545 --until-updates 1", false],
  ["devnet --until-updates=2", false],
  ["devnet --tour", false],
  ["devnet --scenario fallback", false],
  ["validator create --key-file run", false],
  ["init --config node", false]
])("lignum %s runs until it is stopped: %s", (line, wanted) => expect(isDaemon(line)).toBe(wanted))

it("`status` has a live view only in a terminal", () => expect(isDaemon("status", false)).toBe(false))
