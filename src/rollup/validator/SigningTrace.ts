/**
 * What `batches.db` knows of a key's signing record. It shows when the record alone is lost or restored.
 *
 * Invariant: only the operator's confirmation deletes evidence, and a finding about the record is also stored outside
 * it. Otherwise a backup that replaces the record after the alarm would end that alarm.
 */
import { Schema } from "effect"

/** Why the record is incomplete, and the code with which the operator accepts that. */
export const Gap = Schema.Struct({
  reason: Schema.String,
  code: Schema.String,
  /** Whether the trace is its only evidence. Such a gap closes by itself when the complete record is put back. */
  isTraced: Schema.optionalKey(Schema.Boolean)
})
export type Gap = typeof Gap.Type

export const SigningTrace = Schema.Struct({
  /** How many signatures the record has had. The last number alone would miss a higher one that was signed earlier. */
  signatures: Schema.Int,
  gap: Schema.optionalKey(Gap)
})
export type SigningTrace = typeof SigningTrace.Type

export const noTrace: SigningTrace = { signatures: 0 }

export interface Evidence {
  readonly trace: SigningTrace
  /** The count and the gap that the record itself has. */
  readonly record: SigningTrace
  /** The last signed number, if the record lacks it. */
  readonly lacking: number | undefined
}

export type Finding =
  | { readonly _tag: "Complete" }
  | { readonly _tag: "KnownGap"; readonly gap: Gap }
  | { readonly _tag: "NewGap"; readonly reason: string }

/** Compares a signing record with its trace, and returns whether it is complete, has a known gap, or has a new one. */
export const judgeRecord = ({ lacking, record, trace }: Evidence): Finding => {
  const isShort = lacking !== undefined || record.signatures < trace.signatures
  const isPutBack = trace.gap?.isTraced === true && !isShort
  const gap = isPutBack ? record.gap : trace.gap ?? record.gap
  if (gap !== undefined) return { _tag: "KnownGap", gap }
  if (!isShort) return { _tag: "Complete" }
  const what = lacking === undefined ? "more checkpoints than the record has" : `batch ${lacking}`
  return { _tag: "NewGap", reason: `batches.db says that this key has signed ${what}` }
}
