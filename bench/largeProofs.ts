/**
 * Proofs of an SP1 proof's size, and large witnesses, on real nodes. The proofs are STAND-INS: hashes that are
 * padded to that size, and prove nothing.
 */
import { Effect, References } from "effect"
import { measureSettling } from "./large-proofs/settling.ts"
import { measureSharing } from "./large-proofs/sharing.ts"
import { slowProverBars } from "./large-proofs/slowProver.ts"
import { measureWithholding } from "./large-proofs/withholding.ts"
import { measureWitnesses } from "./large-proofs/witnesses.ts"
import { BadInput, type Bench, type BenchOptions, type Measurements } from "./Report.ts"

/** The size of a compressed SP1 proof. */
const proofBytes = 1_272_621

const parts: Readonly<Record<string, (options: BenchOptions) => Effect.Effect<Measurements>>> = {
  settling: (options) => measureSettling(options, proofBytes),
  sharing: () => measureSharing(proofBytes),
  withholding: () => measureWithholding(proofBytes),
  witnesses: (options) => measureWitnesses(options),
  "slow-prover": () => Effect.map(slowProverBars({ proofBytes }), (bars) => ({ bars, details: {} }))
}

const measure = async (options: BenchOptions): Promise<Measurements> => {
  const names = options.flags["only"]?.split(",") ?? Object.keys(parts)
  const unknown = names.find((name) => !Object.hasOwn(parts, name))
  if (unknown !== undefined)
    throw new BadInput(`--only knows no part "${unknown}": choose from ${Object.keys(parts).join(", ")}`)
  const all = await Effect.forEach(names, (name) => {
    options.progress(`${name}, with stand-in proofs`)
    return parts[name]!(options)
  }).pipe(Effect.provideService(References.MinimumLogLevel, "Error"), Effect.runPromise)
  const label = { proofs: `stand-ins of ${proofBytes} bytes, which prove nothing` }
  return { bars: all.flatMap(({ bars }) => bars), details: Object.assign(label, ...all.map(({ details }) => details)) }
}

export const bench: Bench = {
  runs: 1,
  flags: { only: `Measure only these parts: ${Object.keys(parts).join(",")}` },
  measure
}
