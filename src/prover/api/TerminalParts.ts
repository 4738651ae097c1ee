/**
 * The parts of which the terminal views of a node and of the devnet are made.
 */
import { dim, green, label, yellow } from "../../platform/monitor/Terminal.ts"
import type { ChildStatus } from "../../platform/process/Supervisor.ts"
import type { NodeState } from "./NodeState.ts"

/** Formats a duration as `MM:SS`. A negative duration gives `00:00`. */
export const clock = (milliseconds: number): string => {
  const seconds = Math.max(Math.floor(milliseconds / 1000), 0)
  return `${Math.floor(seconds / 60).toString().padStart(2, "0")}:${(seconds % 60).toString().padStart(2, "0")}`
}

interface ChainMarks {
  /** The last settled block. */
  readonly tip: number
  readonly provenTo: number
  /** The blocks with a checkpoint. */
  readonly checkpoints: { readonly has: (block: number) => boolean }
}

/** The newest blocks: □ waits for a proof, ▣ is proven, ■ is settled, and ☑ marks checkpoints. */
export const chainLine = (
  blocks: ReadonlyArray<number>,
  { checkpoints, provenTo, tip }: ChainMarks,
  columns: number
): string => {
  const cell = (number: number) => {
    const square = number <= tip ? green("■") : number <= provenTo ? yellow("▣") : "□"
    return `${square}${checkpoints.has(number) ? "☑" : " "}${dim(String(number).padEnd(4))}`
  }
  const fit = Math.max(1, Math.floor((columns - 11) / 7))
  return `${label("chain")} ${blocks.slice(-fit).map(cell).join(" ")}`
}

/** Draws a progress bar of `width` characters for a fraction from 0 to 1. */
export const bar = (fraction: number, width = 24): string => {
  const full = Math.round(fraction * width)
  return green("█".repeat(full)) + dim("░".repeat(width - full))
}

type ProofInProgress = NonNullable<NodeState["work"]>["running"][number]

/**
 * The progress of a proof.
 *
 * @param onHost whether to show the host, because there are several
 */
export const provingLine = (proof: ProofInProgress, onHost: boolean, now: number): string =>
  `${onHost ? `${proof.host.padEnd(12)} ` : ""}${`${proof.kind} ${proof.block}`.padEnd(13)} ${bar(proof.fraction)} ${
    `${Math.floor(proof.fraction * 100)}`.padStart(3)
  } %  ` +
  `${proof.stage.padEnd(22).slice(0, 22)} ${((now - proof.since) / 1000).toFixed(1).padStart(5)} s`

/** The state of a role or a process, and how often it was restarted. */
export const childMark = ({ name, restarts, state }: ChildStatus): string =>
  `${state === "running" ? green("●") : yellow("○")} ${name}${restarts > 0 ? yellow(` ↻${restarts}`) : ""}`
