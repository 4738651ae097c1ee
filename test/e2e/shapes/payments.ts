/** Real blocks of the devnet's payments for a rig, whose proofs need Groth16 or UltraHonk. */
import { Schema } from "effect"
import { fullBlocks } from "../../../bench/Blocks.ts"
import { Header } from "../../../src/domain/Block.ts"

/** The fields of `rollup.json`, and the content of each block by its number. */
export const payments = (count: number) => {
  const { blocks, genesis } = fullBlocks("shapes", count)
  return {
    rollup: { genesis: Schema.encodeSync(Header)(genesis) },
    contentOf: (block: number) => {
      const { data, header } = blocks[block - 1]!.witness.sealed
      return { data, header }
    }
  }
}
