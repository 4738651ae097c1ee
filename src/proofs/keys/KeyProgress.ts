/**
 * Reports the progress of a long `lignum keys` command.
 */

/** Receives the progress of a long `lignum keys` command. */
export type OnKeyProgress = (progress: {
  /** The step at work, counted from 1. */
  readonly step: number
  readonly steps: number
  readonly stage: string
  /** The latest message of circom or snarkjs within the step. */
  readonly detail?: string
}) => void

/** The functions with which a command reports its steps. */
export interface KeyProgress {
  /** Starts the next step. */
  readonly begin: (stage: string) => void
  /** Adds a detail to it. */
  readonly tell: (detail: string) => void
}

/** Counts the steps of a command. */
export const countSteps = (steps: number, onProgress: OnKeyProgress = () => undefined): KeyProgress => {
  let step = 0
  let stage = ""
  return {
    begin: (name: string) => {
      step++
      stage = name
      onProgress({ step, steps, stage })
    },
    tell: (detail: string) => onProgress({ step, steps, stage, detail })
  }
}
