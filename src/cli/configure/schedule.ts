/**
 * Decides whether `lignum configure` writes the proving-key folder's gas schedule. Validators must agree on every
 * count, so it does only if the team's node counts as geth does.
 */
import { Effect, Struct } from "effect"
import { readCommandManifest } from "../../proofs/command/CommandManifest.ts"
import { readScheduleFile } from "../../proofs/command/ScheduleFile.ts"
import type { Fact } from "../../rollup/config/Fact.ts"
import { faultOfEvmSchedule } from "../../rollup/sources/CallCounter.ts"
import { cappedRates, rateCap } from "../../rollup/sources/RateCap.ts"
import type { SourceFinding } from "../../rollup/sources/SourceCheck.ts"
import type { SourceSection } from "../../rollup/sources/SourceSection.ts"
import { InitStopped, type Step } from "../init/questions.ts"

/** Reads the fields of `source` that follow from the proving-key folder. */
export const sourceOfKeys = Effect.fnUntraced(
  function*(folder: string, { kind }: { readonly kind?: string }): Step<Pick<SourceSection, "schedule" | "witnesses">> {
    const readsNone = yield* Effect.match(readCommandManifest(folder), {
      onSuccess: ({ witnesses }) => witnesses === false,
      onFailure: () => false
    })
    const schedule = (yield* readScheduleFile(folder))?.surcharges
    const fault = kind === "evm" && schedule !== undefined ? faultOfEvmSchedule(schedule) : undefined
    if (fault !== undefined)
      return yield* new InitStopped({ reason: `correct ${folder}/schedule.json, because ${fault}` })
    return { ...readsNone && { witnesses: false }, ...schedule && { schedule: cappedRates(schedule) } }
  }
)

interface ScheduleDecision {
  /** The section `source` of the file. */
  readonly source: object
  readonly facts: ReadonlyArray<Fact>
  readonly warnings: ReadonlyArray<string>
}

const written: Fact = [
  "gas schedule",
  "on",
  `with precompile rates of at most ${rateCap}. Every validator needs a node that counts as geth does: ` +
  "have each run `lignum check source`"
]

const omitted = "rollup.json has no gas schedule, because validators with such a node could not agree on surcharges. " +
  "So one cheap batch can stall settlement for hours. Fix the node, and configure again"

/** Whether a finding reports a problem with the node's surcharges or tracers. */
const miscounts = (finding: SourceFinding): boolean =>
  "cure" in finding && /^(surcharges|tracers)$/.test(finding.subject)

/**
 * Returns the `source` section to write, and what to print about it. Drops the gas schedule with a warning if the node
 * miscounts surcharges.
 */
export const decideSchedule = (
  source: Partial<SourceSection>,
  findings: ReadonlyArray<SourceFinding>
): ScheduleDecision => {
  if (source.schedule === undefined) return { source, facts: [], warnings: [] }
  if (findings.some(miscounts)) return { source: Struct.omit(source, ["schedule"]), facts: [], warnings: [omitted] }
  return { source, facts: [written], warnings: [] }
}
