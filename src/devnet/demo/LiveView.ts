/**
 * Draws a devnet for a terminal. With three provers, it fits into 80 columns and 24 rows. Pure.
 */
import { Option } from "effect"
import { signalOne } from "../../domain/Block.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { bountyAt } from "../../domain/contracts/Turns.ts"
import { countOf } from "../../domain/CountText.ts"
import { gwei, shortAmount } from "../../domain/Ether.ts"
import { spanText } from "../../domain/SpanText.ts"
import { plainText, withPlainTexts } from "../../platform/errors/PlainText.ts"
import { bold, dim, green, red, section, wrap } from "../../platform/monitor/Terminal.ts"
import type { WorkSection } from "../../prover/api/NodeState.ts"
import { bar, clock } from "../../prover/api/TerminalParts.ts"
import { clusterLines, lacksControl } from "./Cluster.ts"
import { multiplierText, type Sentence } from "./Narration.ts"
import { liveState, nameOf, type OperatorPicture, type Picture, transferWay } from "./Picture.ts"
import { blockMarks, inColourOf, treeLines, type TreeSize } from "./TreeLines.ts"

export interface Told extends Sentence {
  readonly at: number
}

/** Times are in milliseconds since 1970. */
export interface Frame extends TreeSize {
  /** The address of each operator's page. */
  readonly pages: ReadonlyArray<string>
  readonly parameters: Pick<ProtocolParameters, "fallbackBounty" | "turnLength">
  readonly hasKeys: boolean
  readonly hasMockProofs: boolean
  readonly now: number
  readonly since: number
  readonly rows: number
  readonly story: ReadonlyArray<Told>
}

const legend = (): string =>
  `□ ${dim("needs a proof")}  ${blockMarks.proven()} ${dim("proven")}  ${blockMarks.settled()} ` +
  `${dim("settled on L1")}  * ${dim("signed by validators")}`

const taskOf = ({ block, kind }: typeof WorkSection.Type["running"][number], settled: number): string => {
  if (kind === "block") return block > settled ? `proves block ${block}` : `proves block ${block} again`
  return kind === "merge" ? `merges proofs to ${block}` : "makes a final proof"
}

const activityOf = (operator: OperatorPicture, { settled }: Picture): string => {
  const width = 37
  if (operator.isStopped) return red("stopped".padEnd(width))
  if (operator.cluster && lacksControl(operator.cluster)) return red("has no control host".padEnd(width))
  const state = liveState(operator)
  if (!state?.work) return dim("starts".padEnd(width))
  const [proof] = state.work.running
  if (proof !== undefined) return taskOf(proof, settled).padEnd(width - 13) + `${bar(proof.fraction, 12)} `
  if (state.settling?.sending) return "sends a transaction to L1".padEnd(width)
  const yields = state.settling?.phase === "race" && state.settling.until !== null
  return dim((yields ? "lets another prover settle first" : "waits for work").padEnd(width))
}

const hostLines = (operator: OperatorPicture, columns: number): ReadonlyArray<string> => {
  if (operator.cluster === undefined || operator.isStopped) return []
  return clusterLines(operator.cluster, liveState(operator)?.work?.running.map(({ host }) => host) ?? [], columns)
}

const proverLines = (picture: Picture, columns: number): ReadonlyArray<string> =>
  picture.operators.flatMap((operator) => [
    `${inColourOf(operator.account, operator.name.padEnd(9))} ${activityOf(operator, picture)} ${dim("earned")} ` +
    (operator.earned > 0n ? shortAmount(operator.earned) : dim("nothing yet")),
    ...hostLines(operator, columns)
  ])

const hour = 3_600_000

const l1Lines = (picture: Picture, frame: Frame): ReadonlyArray<string> => {
  const { abandoned, l1Ahead, operators, turn } = picture
  const now = frame.now + l1Ahead
  const endsAt = turn && Option.getOrUndefined(turn.endsAt)
  const time = 1_000 * Number(endsAt ?? 0n) - now
  const left = bold(time < hour ? clock(time) : spanText(time))
  const holder = turn && Option.getOrUndefined(turn.holder)
  if (holder !== undefined && endsAt !== undefined) {
    const bounty = shortAmount(bountyAt(frame.parameters, endsAt, BigInt(Math.ceil(now / 1_000))))
    const isPaid = picture.bountyPaidAt > 0n && picture.bountyPaidAt >= endsAt - BigInt(frame.parameters.turnLength)
    const prize = isPaid
      ? "It has earned this turn's bounty."
      : `Its first update in this turn earns a bounty, now ${bounty}.`
    return [`It is the turn of ${nameOf(holder)} for ${left}.`, prize]
  }
  if (operators.every(({ isStopped }) => isStopped) && endsAt !== undefined) {
    return [
      `All provers are stopped. In ${left}, L1 begins to give them turns,`,
      "and pays a bounty to one that settles in its turn."
    ]
  }
  const [block] = abandoned.keys()
  const run = picture.bookings.find(({ lastBlock }) => lastBlock - frame.blocksPerUpdate <= picture.settled)
  return [
    run === undefined
      ? "Any prover may settle the proven blocks. L1 pays each for its proofs."
      : `${nameOf(run.leader)} leads the run up to block ${run.lastBlock}. If it is late, others may settle.`,
    block === undefined ? "" : `The others take over block ${block} once its proof is overdue.`
  ]
}

/** The price of the newest block. */
const priceLine = ({ blocks, flags }: Picture): string => {
  const header = blocks.at(-1)?.header
  if (header === undefined) return ""
  const raise = header.signalMultiplier > signalOne
    ? `, raised by votes to ${multiplierText(header.signalMultiplier)} times`
    : ""
  const votes = flags.length === 0 ? "" : `; ${countOf(flags.length, "vote")} for more`
  return `${gwei(header.proverPrice, 3)} per prover gas${raise}${votes}`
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
    withPlainTexts(liveState(operator)?.node.alarms ?? []).flatMap(({ code, cure, message }) => {
      return section("alarm", [`${operator.name}: ${red(`${code}: ${message}.`)} ${cure}`])
    })
  )

/** How long newer sentences do not push a highlight out of the view, in milliseconds. */
const highlightLife = 60_000

/**
 * The newest sentences that fit into `room` lines. Highlights may take half of it first, and the newest one always
 * stays.
 */
const storyLines = ({ columns, now, since, story }: Frame, room: number): ReadonlyArray<string> => {
  const linesOf = ({ at, text, weight }: Told): ReadonlyArray<string> =>
    wrap(`${dim(clock(at - since))}  ${weight === "highlight" ? bold(plainText(text)) : plainText(text)}`, columns)
  const shown = new Map<Told, ReadonlyArray<string>>()
  const take = (sentences: ReadonlyArray<Told>, most: number): void => {
    for (const told of sentences.filter((each) => !shown.has(each)).reverse()) {
      const lines = linesOf(told)
      if (shown.size > 0 && [...shown.values(), lines].flat().length > most) return
      shown.set(told, lines)
    }
  }
  take(story.filter(({ at, weight }) => weight === "highlight" && now - at < highlightLife), Math.ceil(room / 2))
  take(story.filter(({ weight }) => weight !== "detail").slice(-1), room)
  take(story, room)
  return story.flatMap((told) => shown.get(told) ?? [])
}

const keysLines = ({ operators, operators: { length } }: Picture): ReadonlyArray<string> => [
  ...operators[0]?.cluster === undefined ? [] : [`${bold("k")} kill the settler's host    ${bold("b")} bring it back`],
  `${bold(length === 1 ? "1" : `1-${length}`)} stop or start a prover    ${bold("t")} send a transfer    ${
    bold("q")
  } quit`
]

const titleLine = ({ caption, operators }: Picture, { hasMockProofs, now, pages, since }: Frame): string => {
  // A stopped prover serves no page.
  const page = pages[operators.findIndex(({ isStopped }) => !isStopped)]
  return [
    bold(caption === undefined ? "lignum devnet" : "lignum tour"),
    dim(clock(now - since)),
    ...hasMockProofs ? ["MOCK proofs"] : [],
    ...page === undefined ? [] : [`watch it at ${page}`]
  ].join("  ")
}

const minute = 60_000

const captionLines = ({ caption, l1Ahead }: Picture): ReadonlyArray<string> => {
  if (caption === undefined) return []
  const ahead = Math.round(l1Ahead / minute) * minute
  return [bold(caption.title) + (ahead > 0 ? dim(` (L1's clock: +${spanText(ahead)})`) : ""), caption.text, gap]
}

/** An empty line that a low terminal leaves out. */
const gap = "\n"

/** The fewest and the most lines for sentences. */
const storyRoom = { fewest: 4, most: 12 }

export const renderFrame = (picture: Picture, frame: Frame): string => {
  const { columns, hasKeys, rows } = frame
  const marked = hasKeys ? transferWay(picture).block ?? 0 : undefined
  const spaced = [
    titleLine(picture, frame),
    gap,
    ...captionLines(picture),
    ...treeLines(picture, frame, marked),
    ...section("", [legend()]),
    gap,
    ...proverLines(picture, columns),
    gap,
    ...section("price", [priceLine(picture)]),
    ...section("L1", l1Lines(picture, frame)),
    ...hasKeys ? section("transfer", [transferLine(picture)]) : [],
    ""
  ].flatMap((line) => wrap(line, columns))
  const footer = hasKeys ? ["", ...keysLines(picture)] : picture.caption === undefined ? ["", dim("Ctrl-C stops")] : []
  // The cursor takes the last row.
  const roomBelow = (top: ReadonlyArray<string>): number => rows - 1 - top.length - footer.length
  const isRoomy = roomBelow(spaced) >= storyRoom.fewest
  const top = spaced.flatMap((line) => line !== gap ? [line] : isRoomy ? [""] : [])
  const story = storyLines(frame, Math.min(Math.max(roomBelow(top), 2), storyRoom.most))
  return [...top, ...alarmLines(picture).flatMap((line) => wrap(line, columns)), ...story, ...footer].join("\n")
}
