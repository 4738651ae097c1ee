/**
 * A real proof of two merged blocks, and what replaces the verifier where more blocks would take hours of merging.
 */
import { Effect } from "effect"
import { bytesToHex, concat, keccak256, slice } from "viem"
import { defaultDevnet } from "../src/devnet/DevnetConfig.ts"
import { prepareUltraHonk } from "../src/devnet/DevnetProofs.ts"
import { type Address, type Bytes32, type HexBytes, toAddress } from "../src/domain/Hash.ts"
import { readVerifierCode, type VerifierCode } from "../src/rollup/creation/VerifierCode.ts"
import * as UltraHonk from "../src/proofs/honk/UltraHonk.ts"
import { ProofSystem } from "../src/proofs/ProofSystem.ts"
import { fullBlocks } from "./Blocks.ts"

/** The first of anvil's accounts. */
export const prover = toAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266")

/** Proves two blocks, merges the proofs, and makes the final proof. */
export const mergeTwo = Effect.fnUntraced(function*(seed: number) {
  const { keys, setup } = yield* prepareUltraHonk(defaultDevnet.ledger)
  const { blocks: [first, second], genesis } = fullBlocks(`bench/${seed}`, 2)
  const made = yield* Effect.gen(function*() {
    const system = yield* ProofSystem
    const quiet = () => Effect.void
    const parts = yield* Effect.forEach(
      [first!, second!],
      ({ witness }) => system.proveBlock(witness.sealed, prover, quiet)
    )
    const proof = yield* system.merge(parts[0]!, parts[1]!, prover, quiet)
    const bytes = yield* system.proveForL1({ submitter: prover, proof, ancestry: undefined }, quiet)
    return { bytes, mergers: system.mergersOf(proof), statement: proof.statement }
  }).pipe(Effect.provide(UltraHonk.layer({ keys, setup, workers: 1 })))
  return {
    ...made,
    genesis,
    headers: [first!.block.header, second!.block.header],
    verifier: yield* readVerifierCode(keys)
  }
})

/** The code of a contract that returns 1, and the code that creates it. */
const returnsOne = "0x600160005260206000f3"
const createsIt = concat(["0x600a600c600039600a6000f3", returnsOne])

/**
 * The verifier of merged proofs without the generated contract: it checks all that lignum's own part checks, and takes
 * any proof.
 */
export const acceptingAll = (code: VerifierCode): VerifierCode => ({
  ...code,
  verifyingKeys: keccak256(returnsOne) as Bytes32,
  contracts: [{ name: "any", data: () => createsIt }, ...code.contracts.slice(1)]
})

/**
 * The bytes and the mergers of an update of so many blocks that were merged one by one from the left, with the proof of
 * another update.
 */
export const asIfMerged = (
  count: number,
  { bytes }: { readonly bytes: HexBytes },
  mergers: ReadonlyArray<Address>
) => ({
  bytes: concat([bytesToHex(Uint8Array.from({ length: count }, (_, i) => Math.min(i, 1))), slice(bytes, 2)]),
  mergers: Array.from({ length: count - 1 }, (_, i) => mergers[i % mergers.length]!)
})
