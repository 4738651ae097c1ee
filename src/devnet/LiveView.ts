/**
 * The devnet's live view for a terminal, which is redrawn in place.
 */
import sliceAnsi from "slice-ansi"
import { bold, dim, green, label, red, yellow } from "../platform/monitor/Terminal.ts"
import { chainLine, childMark, clock, provingLine } from "../prover/api/TerminalParts.ts"
import { ether, shortAmount } from "../domain/Ether.ts"
import { furthestChain, leavesOf, nameOf, type OperatorPicture, type Picture, withNames } from "./Feed.ts"
import { grouped } from "./PlainView.ts"
import { countWorkers } from "../prover/api/Workers.ts"
import { withPlainTexts } from "../platform/errors/PlainText.ts"
import { auditText } from "../prover/api/Verdict.ts"

export interface Frame {
  readonly title: string
  /** Milliseconds since 1970. */
  readonly now: number
  readonly since: number
  readonly columns: number
  /** The newest log lines. */
  readonly log: ReadonlyArray<string>
}

/** The operator's name, if there are several operators. */
const prefixOf = ({ operators }: Picture, { name }: OperatorPicture): string => operators.length > 1 ? `${name.padEnd(9)} ` : ""

const provingLines = (picture: Picture, now: number): ReadonlyArray<string> =>
  picture.operators.flatMap((operator) => {
    const work = operator.state?.work
    if (!work) return [`${prefixOf(picture, operator)}${dim("starting")}`]
    const { hosts, idle, running } = work
    const { all, busy } = countWorkers(work)
    const lines = running.map((proof) => provingLine(proof, hosts.length > 1, now))
    const rest = idle === null ? [] : [dim(`${all - busy} of ${all} workers idle: ${withNames(picture, idle)}`)]
    return [...lines, ...rest].map((line) => `${prefixOf(picture, operator)}${line}`)
  }).map((line, i) => `${label(i === 0 ? "proving" : "")} ${line}`)

const settlerLine = (picture: Picture, { state }: OperatorPicture, now: number): string => {
  const settling = state?.settling
  if (!settling) return dim("starting")
  const { activity, until, waits } = settling
  const text = withNames(picture, activity) + (until === null ? "" : `, for ${Math.max(Math.ceil((until - now) / 1_000), 0)} s at most`)
  return waits ? dim(text) : text
}

const settlerLines = (picture: Picture, now: number): ReadonlyArray<string> =>
  picture.operators.map((operator, i) => `${label(i === 0 ? "settler" : "")} ${prefixOf(picture, operator)}${settlerLine(picture, operator, now)}`)

/** States of redundancy turns and flags, for operators that have any. */
const sideLines = (picture: Picture): ReadonlyArray<string> => {
  const lines = (name: string, textOf: (operator: OperatorPicture) => string | null | undefined) =>
    picture.operators.flatMap((operator) => {
      const text = textOf(operator)
      return text ? [`${prefixOf(picture, operator)}${dim(text)}`] : []
    }).map((line, i) => `${label(i === 0 ? name : "")} ${line}`)
  return [
    ...lines("turns", ({ state }) => state?.settling?.redundancy?.activity),
    ...lines("flags", ({ state }) => state?.price?.flagging)
  ]
}

const updateLines = (picture: Picture): ReadonlyArray<string> =>
  picture.updates.length === 0
    ? [`${label("updates")} ${dim("none yet")}`]
    : picture.updates.slice(-5).map((update, i) =>
      `${label(i === 0 ? "updates" : "")} ${green("■")} ${`${update.from} → ${update.to}`.padEnd(10)} ${grouped(update.gasUsed).padStart(9)} gas  ` +
      (update.endIsCheckpoint ? `END = checkpoint ${update.continuedBy}` : `END ⇢ checkpoint ${update.continuedBy}`).padEnd(22) +
      (picture.operators.length > 1 ? ` leaves ${leavesOf(picture, update)}, by ${nameOf(picture, update.submitter)}` : dim(` ${update.txHash.slice(0, 12)}…`))
    )

const moneyLines = (picture: Picture): ReadonlyArray<string> => {
  const earnings = picture.operators.flatMap(({ account, state }) => state?.earnings ? [{ ...state.earnings, account }] : [])
  const [first] = earnings
  const price = picture.operators[0]?.state?.price
  if (first === undefined) return [`${label("rewards")} ${dim("not known yet")}`]
  const accounts = earnings.filter(({ credited }) => credited > 0n).map(({ account, claimable }) => `${nameOf(picture, account)} ${bold(ether(claimable))}`)
  const { agrees, l1Block } = first.audit
  return [
    `${label("rewards")} ${accounts.join("  ") || dim("none yet")}  ${
      agrees ? green(`audited to L1 block ${l1Block}`) : yellow(`audit ${auditText(first.audit)}`)
    }`,
    ...(price ? [`${label("price")} ${shortAmount(price.price)} per prover gas`] : [])
  ]
}

const alarmLines = (picture: Picture): ReadonlyArray<string> =>
  picture.operators.flatMap((operator) =>
    (operator.state?.node.alarms ?? []).map(({ code, cure, message }) =>
      `${label("alarm")} ${prefixOf(picture, operator)}${red(`${code}: ${message}.`)} ${cure}`
    )
  )

/** The states of processes and roles. With several processes, only those roles are listed that do not run or were restarted. */
const roleLines = ({ operators }: Picture): ReadonlyArray<string> => {
  const [only, ...others] = operators
  if (others.length === 0 && only!.hosts.length < 2) return [`${label("roles")} ${(only!.state?.node.roles ?? []).map(childMark).join("  ")}`]
  return operators.map(({ hosts, name, state }, i) => {
    const roles = state?.node.roles ?? []
    const running = roles.filter(({ state }) => state === "running").length
    const odd = roles.filter(({ restarts, state }) => state !== "running" || restarts > 0)
    const marks = hosts.length === 0 ? childMark({ name, state: "starting", restarts: 0, lastFailure: null }) : hosts.map(childMark).join("  ")
    return `${label(i === 0 ? "nodes" : "")} ${marks} ` +
      `${dim(`${running} of ${roles.length} roles run, ${state?.peers?.connected.length ?? "?"} peers`)}${odd.map((role) => `  ${childMark(role)}`).join("")}`
  })
}

/** Renders one frame of the view. */
export const renderFrame = (reported: Picture, frame: Frame): string => {
  const picture = { ...reported, operators: withPlainTexts(reported.operators) }
  const chain = furthestChain(picture)
  return [
    `${bold("lignum devnet")}  ${frame.title}  ${dim(clock(frame.now - frame.since))}`,
    "",
    chainLine(picture.blocks.map(({ number }) => number), {
      tip: chain?.tip.number ?? 0,
      provenTo: chain?.provenTo.number ?? 0,
      checkpoints: picture.checkpoints
    }, frame.columns),
    ...provingLines(picture, frame.now),
    ...settlerLines(picture, frame.now),
    ...sideLines(picture),
    ...updateLines(picture),
    ...moneyLines(picture),
    ...alarmLines(picture),
    ...roleLines(picture),
    ...frame.log.map((line) => dim(line)),
    "",
    dim("Ctrl-C stops")
  ].map((line) => sliceAnsi(line, 0, frame.columns)).join("\n")
}
