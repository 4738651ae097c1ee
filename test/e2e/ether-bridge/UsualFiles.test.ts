import { Effect, Result } from "effect"
import { expect, it } from "vitest"
import { usualFiles } from "../../../examples/ether-bridge/usualFiles.ts"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"
import { unfitKeys } from "../../../src/proofs/keys/DevelopmentKeys.ts"
import { waives } from "../../../src/rollup/config/Stated.ts"
import { refusalsOf } from "../../../src/rollup/deploy/Refusals.ts"

it.each([["its own L1", 31_337], ["Hoodi", 560_048]])(
  "on %s, neither `deploy` nor the node refuses the bridge's files",
  async (_, chainId) => {
    const { prover, rollup } = usualFiles(chainId === 31_337, "keys")
    const { proofSystems: _systems, validators: _validators, ...values } = rollup
    const document = documentOf("rollup.json", { ...values, l1: { chainId } })
    const system = { id: "evm-stand-in", merges: true, maxBlocks: 128 }
    const known = { traffic: Result.succeed({ blockTime: 2_000, gas: [0] }), system: Result.succeed(system), speed: {} }
    const { stated, terms } = await Effect.runPromise(draftOf(document, known))
    const file = { ...stated, ...terms }
    const waivesGovernor = waives(document, "governor")
    const refusals = refusalsOf({ file, waivesGovernor, systems: [system], speed: {}, findings: [], mistakes: [] })
    expect([...refusals]).toEqual([])

    const allowed = rollup.developmentKeys && prover.proving.developmentKeys
    expect(unfitKeys({ isMock: true }, { allowed, chainId, option: "" })).toBeUndefined()
  }
)
