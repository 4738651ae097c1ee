/**
 * The lines of `lignum status` about led runs (ST-12).
 */
import type { Unit } from "../../domain/BatchWords.ts"
import { countOf } from "../../domain/CountText.ts"
import type { Address } from "../../domain/Hash.ts"
import type { TooSlow } from "../../domain/planning/sharing/LeaderPace.ts"
import type { Leading } from "../../domain/settling/Leading.ts"
import { secondsText } from "../../domain/SpanText.ts"
import { dim, section, yellow } from "../../platform/monitor/Terminal.ts"
import { moment } from "./output.ts"

const shownMisses = 3

/**
 * Returns the status line that says why this node books no run: it has not yet proven a block within a leader's time
 * limit, or is too slow.
 */
const paceLine = ({ bound, pace }: TooSlow, one: string): string => {
  if (pace === null) return dim(`this node books once it has proven a ${one} within ${secondsText(bound)}`)
  const times = `it needs ${secondsText(pace)} for a ${one}, and a leader may need ${secondsText(bound)}`
  return yellow(`this node does not book: ${times}. It needs faster workers, not more of them`)
}

/** Returns the status line on this node's booking: the run that it has booked, or why it has none. */
const ownLine = ({ own, restsUntil, tooSlow }: Leading, { one }: Unit): string => {
  if (own !== null) return `this node has booked the run up to ${one} ${own.lastBlock}`
  if (tooSlow !== undefined) return paceLine(tooSlow, one)
  if (restsUntil === null) return dim("this node has no booking")
  return yellow(
    `this node rests after its missed runs, and books again at ${
      moment(restsUntil)
    } UTC, or after \`lignum jobs retry --all\``
  )
}

/**
 * Yields the status lines on led runs: the next leader and deputy, this node's booking, and up to three provers' missed
 * runs.
 */
function* linesOf(leading: Leading, me: Address, unit: Unit): Generator<string> {
  const { missed, next, rotates } = leading
  const name = (prover: Address): string => prover === me ? "this node" : prover
  yield next === null
    ? dim("no prover leads a run, so any may settle")
    : `${name(next.leader)} leads the run up to ${unit.one} ${next.lastBlock}`
  if (next?.deputy) yield dim(`its deputy is ${name(next.deputy)}`)
  if (!rotates) yield ownLine(leading, unit)
  for (const { lastBlock, prover, runs } of missed.slice(-shownMisses)) {
    const text = `${name(prover)} has missed ${countOf(runs, "run")}, the last up to ${unit.one} ${lastBlock}`
    yield prover === me ? yellow(text) : dim(text)
  }
  if (missed.length > shownMisses) yield dim(`and ${missed.length - shownMisses} more: lignum status --json`)
}

/**
 * Returns the "runs" section of `lignum status`, on leaders, bookings and missed runs. Empty if `leading` is undefined.
 */
export const leadingLines = (leading: Leading | undefined, me: Address, unit: Unit): ReadonlyArray<string> => {
  return leading === undefined ? [] : section("runs", [...linesOf(leading, me, unit)])
}
