/**
 * Formats jobs for the terminal.
 */
import type { Job } from "../../prover/jobs/Jobs.ts"

/** Formats a duration. */
export const seconds = (milliseconds: number): string => `${(milliseconds / 1_000).toFixed(1)} s`

/** Returns the host of a job's latest attempt. */
export const hostOf = ({ attempts }: Pick<Job, "attempts">): string => attempts.at(-1)?.host ?? "-"
