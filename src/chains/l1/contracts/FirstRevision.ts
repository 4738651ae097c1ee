/**
 * Recognises the first revision of `StateUpdate`, which rollups still run on. All other contracts have had only one revision.
 */
import { type Hex, hexToBytes, sha256, size, slice } from "viem"

/** What a state update of the first revision lacks, and what to do. */
export const firstRevisionLacks = "the state update is of lignum's first revision. Nodes work with it, but it lacks two fixes: " +
  "a broken verifier alone can make a bridge open an invented block (ST-9), and an update that overlaps proven blocks " +
  "pays their merges again (RW-3). A successor has both fixes: see docs/deployment.md"

const creation = { size: 22145, sha256: "0x9143d3e655e03ad19b81da087790163a9436292ae8e7a3f5eefb0646536f85c0" }

/** The hash of its code on L1 with zeros for the immutable values, and where these begin. */
const deployed = {
  sha256: "0xdcb351e30198f2b75e1610d6cf3e15cd7a825de72d16ce77eae5354dcd6c6a75",
  // dprint-ignore
  immutables: [
    359, 504, 575, 646, 715, 784, 853, 968, 2433, 2481, 3053, 4448, 4587, 4658, 4981, 5910, 5978, 6132,
    6211, 6776, 6835, 6890, 7852, 7985, 9199, 9518, 9641, 10316, 11083, 13584, 13736, 14467, 15005,
    15106, 15433, 15618, 16030, 16145, 16281, 16436, 16691, 16739, 16986, 17186, 17740, 17856, 18230,
    18281, 18350, 18407, 18527
  ]
}

/** Whether a contract on L1 has this code. */
export const isFirstRevision = (code: Hex): boolean => {
  const bytes = hexToBytes(code)
  for (const start of deployed.immutables) bytes.fill(0, start, start + 32)
  return sha256(bytes) === deployed.sha256
}

/** Its creation code, if a transaction's data begins with that. */
export const firstRevisionCreation = (data: Hex): Hex | undefined => {
  const code = size(data) < creation.size ? undefined : slice(data, 0, creation.size)
  return code !== undefined && sha256(code) === creation.sha256 ? code : undefined
}
