/**
 * Recognises the contracts of lignum's first revision, which rollups still run on. The verifiers have not changed.
 */
import { type Hex, hexToBytes, sha256, size, slice } from "viem"
import type { ContractName } from "./ContractBuild.ts"

/** What a state update of the first revision lacks, and what to do. */
export const firstRevisionLacks = "the state update is of lignum's first revision. Nodes work with it, but it lacks two fixes: " +
  "a broken verifier alone can make a bridge open an invented block (ST-9), and an update that overlaps proven blocks " +
  "pays their merges again (RW-3). A successor has both fixes: see docs/rollup/deployment.md"

interface Creation {
  readonly size: number
  readonly sha256: Hex
}

const creations: Partial<Record<ContractName, Creation>> = {
  CheckpointRegistry: { size: 17103, sha256: "0x92c8320c7bdc71cce8d36a4d57d0891bd9f1b262ced491a8222971a0b4665b70" },
  ProverRegistry: { size: 3448, sha256: "0xe6d8152d89895b28078e0e107919226ed2263f493f187b46a6b44687fcaba267" },
  RewardVault: { size: 15007, sha256: "0x0ef931a19ce8dca536831b3e831b37d0e7544b275e9cec8e3c449ea0b921ff7c" },
  StateUpdate: { size: 22145, sha256: "0x9143d3e655e03ad19b81da087790163a9436292ae8e7a3f5eefb0646536f85c0" },
  FeeSignal: { size: 4855, sha256: "0xfdcb7317b2334f4ceb5c484c2a6f9097609e5be07dd1e0c9ed910e87bb939b54" }
}

/** The hash of a contract's code on L1 with zeros for the immutable values, and where these begin. */
interface Deployed {
  readonly sha256: Hex
  readonly immutables: ReadonlyArray<number>
}

// dprint-ignore
const deployed: Partial<Record<ContractName, Deployed>> = {
  CheckpointRegistry: {
    sha256: "0x079995c4b31ebf8e89d07fd94c933294ea384068c01c1154e9e02a5da0025577",
    immutables: [908, 1396, 4020, 4544, 6304, 7692]
  },
  ProverRegistry: {
    sha256: "0x2bd007756e50fd790e817fc599b3bf51256803ac0419ff58da19584711a233a5",
    immutables: [505, 1029, 1212, 1602, 1650]
  },
  RewardVault: {
    sha256: "0x95d5048e975328c1df1cb425cc0482ae5bcf77090f47f6bc664480a82465c502",
    immutables: [
      805, 1208, 2639, 4213, 4280, 4325, 4420, 4555, 4708, 5717, 5773, 5846, 5883, 6226, 6418, 6909, 7642,
      7687, 7729, 7774, 7813, 8007, 9809, 9847, 10930, 10968, 11666, 13400
    ]
  },
  StateUpdate: {
    sha256: "0xdcb351e30198f2b75e1610d6cf3e15cd7a825de72d16ce77eae5354dcd6c6a75",
    immutables: [
      359, 504, 575, 646, 715, 784, 853, 968, 2433, 2481, 3053, 4448, 4587, 4658, 4981, 5910, 5978, 6132,
      6211, 6776, 6835, 6890, 7852, 7985, 9199, 9518, 9641, 10316, 11083, 13584, 13736, 14467, 15005, 15106,
      15433, 15618, 16030, 16145, 16281, 16436, 16691, 16739, 16986, 17186, 17740, 17856, 18230, 18281, 18350,
      18407, 18527
    ]
  },
  FeeSignal: {
    sha256: "0xb7d5c5461e4644fe24ca149e71f4cb03522f393d54a7139c46019a93b72b023c",
    immutables: [
      197, 263, 343, 407, 574, 740, 817, 989, 1209, 1599, 1640, 1890, 2447, 2527, 2591, 2713, 3008, 3238
    ]
  }
}

/** Whether code on L1 is a contract's first revision, and not its present one. */
export const isFirstRevision = (name: ContractName, code: Hex): boolean => {
  const first = deployed[name]
  if (first === undefined) return false
  const bytes = hexToBytes(code)
  for (const start of first.immutables) bytes.fill(0, start, start + 32)
  return sha256(bytes) === first.sha256
}

/** The creation code of a contract's first revision, if a transaction's data begins with that. */
export const firstRevisionCreation = (name: ContractName, data: Hex): Hex | undefined => {
  const first = creations[name]
  if (first === undefined || size(data) < first.size) return undefined
  const code = slice(data, 0, first.size)
  return sha256(code) === first.sha256 ? code : undefined
}
