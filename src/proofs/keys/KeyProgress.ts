/**
 * Tells how far a long command on keys has come.
 */

/** Hears what a long command on keys is doing. */
export type OnKeyProgress = (progress: {
  /** The step at work, counted from 1. */
  readonly step: number
  readonly steps: number
  readonly stage: string
  /** The latest word of circom or snarkjs within the step. */
  readonly detail?: string
}) => void

/** Tells what a command does. */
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
