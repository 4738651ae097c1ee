/**
 * Verifiers that accept made-up proofs, so that L1 can tell an update's gas before the rollup has a block to prove, and
 * a front that passes a vault off as an earlier one. They are never deployed: they exist only inside a simulation.
 */
import { bn254 } from "@noble/curves/bn254.js"
import { bytesToHex, concat, encodeDeployData, type Hex, toFunctionSelector } from "viem"
import { groth16BatchVerifierAbi, ultraHonkVerifierAbi } from "../../chains/l1/contracts/abi.ts"
import type { SystemLimits } from "../../domain/BuiltInSystems.ts"
import { type Address, toHex32 } from "../../domain/Hash.ts"
import type { VerifierContract } from "../creation/VerifierCode.ts"

export interface StandIn {
  readonly contracts: ReadonlyArray<VerifierContract>
  readonly merges: boolean
  /** Whether the way to a distant checkpoint takes several proofs. */
  readonly hasSteps: boolean
  readonly prove: (blocks: number, ancestryProofs: number) => Hex
}

const repeated = <A>(value: A, length: number): Array<A> => Array.from({ length }, () => value)

/** Returns a multiple of BN254's G2 generator as four coordinates, in the order of the pairing precompile. */
const inG2 = (scalar: bigint): ReadonlyArray<bigint> => {
  const { x, y } = bn254.G2.Point.BASE.multiplyUnsafe(scalar).toAffine()
  return [x.c1, x.c0, y.c1, y.c0]
}

/** The real verifier, with keys that ignore the public inputs. It does all of its work, and accepts alpha and beta. */
const groth16 = (): StandIn => {
  const { x, y } = bn254.G1.Point.BASE.double().toAffine()
  const pair = [x, y, ...inG2(2n)]
  const keyFor = (inputs: number): Array<bigint> => [...pair, ...inG2(3n), ...inG2(4n), ...repeated(0n, 2 * inputs + 2)]
  const data: VerifierContract["data"] = ({ contracts: { Groth16BatchVerifier: { bytecode } } }) => {
    return encodeDeployData({ abi: groth16BatchVerifierAbi, bytecode, args: [keyFor(5), keyFor(2)] })
  }
  return {
    contracts: [{ name: "Groth16BatchVerifier", data }],
    merges: false,
    hasSteps: true,
    prove: (blocks, steps) => {
      return concat([...repeated(pair, blocks + steps).flat(), ...repeated(0n, steps === 0 ? 2 : 4)].map(toHex32))
    }
  }
}

/** Creates a contract that answers every call with 1. */
const acceptsAll: VerifierContract = { name: "a mock verifier", data: () => "0x6760015f5260205ff35f5260086018f3" }

/** Checks the tree of blocks and merges, as every verifier of merged proofs must, but not the proof. */
const merging: StandIn = {
  contracts: [acceptsAll, {
    name: "UltraHonkVerifier",
    data: ({ contracts: { UltraHonkVerifier: { bytecode } } }, inner) => {
      return encodeDeployData({ abi: ultraHonkVerifierAbi, bytecode, args: [inner!] })
    }
  }],
  merges: true,
  hasSteps: false,
  prove: (blocks) => bytesToHex(Uint8Array.from([0, ...repeated(1, blocks)]))
}

const empty: StandIn = { contracts: [acceptsAll], merges: false, hasSteps: false, prove: () => "0x" }

/**
 * Returns the stand-in verifier of a proof system. Only Groth16's takes the gas of the proof itself, because other
 * verifiers stop early unless a proof is valid.
 */
export const standInFor = ({ id, merges }: SystemLimits): StandIn => {
  if (id === "groth16") return groth16()
  return merges ? merging : empty
}

/**
 * Returns code that states the third revision, and delegates every other call to a vault's code. A `StateUpdate`
 * contract that is created over it has each block paid by itself, as the earlier vaults demand. lignum has their
 * hashes, but not their code.
 */
export const thirdVaultFront = (vaultCode: Address): Hex =>
  concat([
    // Jump to the last part if the selector is that of `revision`.
    "0x5f3560e01c63",
    toFunctionSelector("revision()"),
    "0x14603557",
    // Delegate the call, and return its answer.
    "0x365f5f375f5f365f73",
    vaultCode,
    "0x5af4503d5f5f3e3d5ff3",
    // Return 3.
    "0x5b60035f5260205ff3"
  ])
