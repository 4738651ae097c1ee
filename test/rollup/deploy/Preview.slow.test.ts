// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readDeployable } from "../../../src/rollup/deploy/Deployable.ts"
import { makePreview } from "../../../src/rollup/deploy/Preview.ts"
import { ultraHonkVerifier } from "../../../src/rollup/creation/VerifierCode.ts"
import { live } from "../deploying.ts"

live("`deploy` warns of Barretenberg's fault if any proof system is UltraHonk", ({ at }) =>
  Effect.gen(function*() {
    const rollup = yield* readDeployable(at("rollup.json"))
    // A stand-in, because real keys take minutes to build.
    const verifiers = [...rollup.options.verifiers, ultraHonkVerifier({ blockGates: 1 }, "0x")]
    const shown = []
    for (const options of [rollup.options, { ...rollup.options, verifiers }]) {
      shown.push((yield* makePreview({ ...rollup, options }, [])).warnings.join("\n"))
    }
    assert.notInclude(shown[0], "Barretenberg")
    assert.match(shown[1], /Barretenberg 5\.0\.0.*SECURITY\.md/)
  }))
