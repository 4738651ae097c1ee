/**
 * Draws a devnet for a terminal. With three provers, it fits into 80 columns and 24 rows. Pure.
 */
import { Option } from "effect"
import sliceAnsi from "slice-ansi"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { bountyAt } from "../../domain/contracts/Turns.ts"
import { shortAmount } from "../../domain/Ether.ts"
import { plainText, withPlainTexts } from "../../platform/errors/PlainText.ts"
import { bold, dim, green, red, section, yellow } from "../../platform/monitor/Terminal.ts"
import type { WorkSection } from "../../prover/api/NodeState.ts"
import { bar, childMark, clock } from "../../prover/api/TerminalParts.ts"
import type { Sentence } from "./Narration.ts"
import { liveState, nameOf, type OperatorPicture, type Picture, transferWay } from "./Picture.ts"

export interface Told extends Sentence {
  readonly at: number
}

/** Times are in milliseconds since 1970. */
export interface Frame {
  /** The address of each operator's page. */
  readonly pages: ReadonlyArray<string>
  readonly parameters: Pick<ProtocolParameters, "fallbackBounty" | "turnLength">
  readonly hasKeys: boolean
  readonly now: number
  readonly since: number
  readonly columns: number
  readonly rows: number
  readonly story: ReadonlyArray<Told>
}

const marks = { waiting: () => "□", proven: () => yellow("▣"), settled: () => green("■") }

const blockLines = (picture: Picture, { columns }: Frame): ReadonlyArray<string> => {
  const { blocks, checkpoints, proven, settled } = picture
  const width = Math.max(String(blocks.at(-1)?.number ?? 0).length, 2) + 4
  const shown = blocks.slice(-Math.max(1, Math.floor((columns - 10) / width))).map(({ number }): number => number)
  const cell = (number: number): string => {
    const mark = marks[number <= settled ? "settled" : proven.has(number) ? "proven" : "waiting"]()
    return `${mark} ${`${number}${checkpoints.includes(number) ? "*" : ""}`.padEnd(width - 2)}`
  }
  const marked = shown.indexOf(transferWay(picture).block ?? -1)
  return section("blocks", [
    shown.map(cell).join("") || dim("the next block comes soon"),
    marked < 0 ? "" : " ".repeat(marked * width) + bold("↑ you"),
    `□ ${dim("needs a proof")}  ${marks.proven()} ${dim("proven")}  ${marks.settled()} ` +
    `${dim("settled on L1")}  * ${dim("signed by validators")}`
  ])
}

const taskOf = ({ block, kind }: typeof WorkSection.Type["running"][number], settled: number): string => {
  if (kind === "block") return block > settled ? `proves block ${block}` : `proves block ${block} again`
  return kind === "merge" ? `merges proofs to ${block}` : "makes a proof for L1"
}

const activityOf = (operator: OperatorPicture, { settled }: Picture): string => {
  const width = 37
  if (operator.isStopped) return red("stopped".padEnd(width))
  const state = liveState(operator)
  if (!state?.work) return dim("starts".padEnd(width))
  const [proof] = state.work.running
  if (proof !== undefined) return taskOf(proof, settled).padEnd(width - 13) + `${bar(proof.fraction, 12)} `
  return state.settling?.sending ? "sends a transaction to L1".padEnd(width) : dim("waits for work".padEnd(width))
}

const proverLines = (picture: Picture): ReadonlyArray<string> =>
  picture.operators.flatMap((operator) => [
    `${operator.name.padEnd(9)} ${activityOf(operator, picture)} ${dim("earned")} ` +
    (operator.earned > 0n ? shortAmount(operator.earned) : dim("nothing yet")),
    ...operator.hosts.length > 1 && !operator.isStopped ? section("", [operator.hosts.map(childMark).join("  ")]) : []
  ])

const l1Lines = ({ abandoned, operators, turn }: Picture, { now, parameters }: Frame): ReadonlyArray<string> => {
  const endsAt = turn && Option.getOrUndefined(turn.endsAt)
  const left = bold(clock(Math.max(1_000 * Number(endsAt ?? 0n) - now, 0)))
  const holder = turn && Option.getOrUndefined(turn.holder)
  if (holder !== undefined && endsAt !== undefined) {
    const bounty = shortAmount(bountyAt(parameters, endsAt, BigInt(Math.ceil(now / 1_000))))
    return [`It is the turn of ${nameOf(holder)} for ${left}.`, `Its first update in this turn earns a bounty, now ${bounty}.`]
  }
  if (operators.every(({ isStopped }) => isStopped) && endsAt !== undefined) {
    return [`All provers are stopped. In ${left}, L1 begins to give them turns,`, "and pays a bounty to one that settles in its turn."]
  }
  const [block] = abandoned.keys()
  return [
    "Any prover may settle the proven blocks. L1 pays each for its proofs.",
    block === undefined ? "" : `The others take over block ${block} once its proof is overdue.`
  ]
}

const transferLine = (picture: Picture): string => {
  if (picture.transfer === undefined) return dim("Press t to send one, and follow it to L1.")
  const { block, isProven, isSettled } = transferWay(picture)
  const step = (isDone: boolean, text: string): string => isDone ? `${green("✓")} ${text}` : dim(`· ${text}`)
  return [
    step(true, "sent"),
    step(block !== undefined, block === undefined ? "in a block" : `in block ${block}`),
    step(isProven, "proven"),
    step(isSettled, "settled on L1")
  ].join("   ")
}

const alarmLines = ({ operators }: Picture): ReadonlyArray<string> =>
  operators.flatMap((operator) =>
    withPlainTexts(liveState(operator)?.node.alarms ?? []).flatMap(({ cure, message }) => {
      return section("alarm", [`${operator.name}: ${red(`${message}.`)} ${cure}`])
    })
  )

/** How long newer sentences do not push a highlight out of the view, in milliseconds. */
const highlightLife = 60_000

const storyLines = ({ now, since, story }: Frame, room: number): ReadonlyArray<string> => {
  const isKept = ({ at, weight }: Told): boolean => weight === "highlight" && now - at < highlightLife
  const kept = story.filter(isKept).slice(-Math.ceil(room / 2))
  const shown = [...story.filter((told) => !kept.includes(told)), ...kept].slice(-room)
  return story.filter((told) => shown.includes(told)).map(({ at, text, weight }) => {
    return `${dim(clock(at - since))}  ${weight === "highlight" ? bold(plainText(text)) : plainText(text)}`
  })
}

const keysLine = ({ operators: { length } }: Picture): string =>
  `${bold(length === 1 ? "1" : `1-${length}`)} stop or start a prover    ${bold("t")} send a transfer    ${bold("q")} quit`

export const renderFrame = (picture: Picture, frame: Frame): string => {
  const { columns, hasKeys, now, pages, rows, since } = frame
  const cut = (line: string): string => sliceAnsi(line, 0, columns)
  // A stopped prover serves no page.
  const page = pages[picture.operators.findIndex(({ isStopped }) => !isStopped)]
  const top = [
    `${bold("lignum devnet")}  ${dim(clock(now - since))}${page === undefined ? "" : `  watch it at ${page}`}`,
    "",
    ...blockLines(picture, frame),
    "",
    ...proverLines(picture),
    "",
    ...section("L1", l1Lines(picture, frame)),
    ...hasKeys ? section("transfer", [transferLine(picture)]) : [],
    ""
  ]
  const room = Math.min(Math.max(rows - top.length - 3, 2), 12)
  const bottom = [...storyLines(frame, room), "", hasKeys ? keysLine(picture) : dim("Ctrl-C stops")]
  // An alarm ends with its cure, so it is wrapped and not cut.
  return [...top.map(cut), ...alarmLines(picture), ...bottom.map(cut)].join("\n")
}
