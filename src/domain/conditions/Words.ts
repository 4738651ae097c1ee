/**
 * The words with which each program speaks of itself and of its settings in an alarm.
 * A validator has `--l1` where a prover's node has `l1.url`, and for a validator's operator, "the node" is the L2 node.
 */
import { Schema } from "effect"
import { type Unit, unitOf } from "../BatchWords.ts"

/** The program that writes a message. Without fields, it is a prover's node of a rollup that has a sequencer. */
export const Speaker = Schema.Struct({
  program: Schema.optionalKey(Schema.Literals(["validator", "post", "watch"])),
  hasSource: Schema.optionalKey(Schema.Boolean)
})
export type Speaker = typeof Speaker.Type

export interface Words extends Unit {
  /** The program, as in "The node keeps trying". */
  readonly self: string
  /** The setting that names the L1 providers. */
  readonly l1Setting: string
}

const programs = {
  node: { self: "node", l1Setting: "`l1.url`" },
  post: { self: "poster", l1Setting: "`l1.url` of rollup.json" },
  validator: { self: "validator", l1Setting: "`--l1`" },
  watch: { self: "watcher", l1Setting: "`--l1`" }
} as const

/**
 * Returns the words for a program's alarms: its own name, its L1 setting, and "block" or "batch". The default is a
 * prover's node.
 */
export const wordsOf = ({ hasSource, program }: Speaker): Words => {
  return { ...unitOf(hasSource), ...programs[program ?? "node"] }
}
