/**
 * Makes `docs/reference/gas.md` from the receipts of `Receipts.long.test.ts`, and the snapshots of the contracts'
 * tests.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import receipts from "./receipts.json" with { type: "json" }

const snapshot = (group: string) => (name: string): number => {
  const gas = JSON.parse(readFileSync(join(packageRoot, "contracts", "snapshots", `${group}.json`), "utf8"))[name]
  if (gas === undefined) throw new Error(`contracts/snapshots/${group}.json has no "${name}"`)
  return Number(gas)
}

const registry = snapshot("CheckpointRegistry")
const { others } = receipts

const rounded = (gas: number | bigint): string => (100 * Math.round(Number(gas) / 100)).toLocaleString("en-US")

const table = (
  heads: ReadonlyArray<string>,
  rows: Readonly<Record<string, number | ReadonlyArray<number>>>
): string => {
  const lines = Object.entries(rows).map(([what, gas]) => [what, ...[gas].flat().map(rounded)])
  const alignments = heads.map((_, column) => column === 0 ? "---" : "---:")
  return [heads, alignments, ...lines].map((cells) => `| ${cells.join(" | ")} |`).join("\n")
}

const bySystem = (gasOf) => ["Groth16", "merged"].map((name) => gasOf(receipts[`${name}, 8`], receipts[`${name}, 64`]))

const updates = {
  "8 blocks": bySystem((small) => small.update),
  "the same, ending 4 blocks before a checkpoint": bySystem((small) => small.withAncestry),
  "64 blocks": bySystem((_, large) => large.update),
  "each further block": bySystem((small, large) => (large.update - small.update) / (64 - 8)),
  "64 blocks that three provers have proven and merged in turn": bySystem((_, large) => large.shared),
  "a redundant proof of 8 blocks": bySystem((small) => small.redundant),
  "a lost race of 8 blocks": bySystem((small) => small.lost),
  "a lost race of 64 blocks": bySystem((_, large) => large.lost)
}

const provers = {
  "register": others.register,
  "book a run, if none was ever booked": others.book,
  "flag, for the first time": others.flag,
  "claim": others.claim,
  "leave": others.leave,
  "withdraw the bond": others.withdraw
}

const rollups = {
  "a checkpoint, signed by 3 of 4 validators": others.checkpoint,
  "pay its prover fees": others.payment,
  "a deposit in the settlement fund": others.deposit,
  "a hand-over to 64 validators": others.handOver
}

const rare = () => ({
  "a checkpoint, signed by 43 of 64 validators": registry("register, 43 of 64 validators"),
  "a deposit that pays 16 debts": snapshot("RewardVault")("fund, 16 debts"),
  "announce a revert": snapshot("Revert")("announce a revert"),
  "revert": snapshot("Revert")("revert"),
  "name a successor": snapshot("Succession")("name a successor"),
  "install it": snapshot("Succession")("install the successor")
})

export const gasPage = (): string => `# Gas

This page is generated from receipts on geth under Ethereum's fork Amsterdam
(\`test/e2e/documents/Receipts.long.test.ts\`). The rollup has led runs, a refund, and three provers that it has paid before.

## State updates

${table(["transaction", "Groth16", "merged, without its proof"], updates)}

The leader has proven and merged all blocks, but in the row that says otherwise. Each change of the prover adds ${
  rounded(forkGas.Amsterdam.stretch.each)
},
and each merge ${
  rounded(forkGas.Amsterdam.mergeCredit)
} once a second prover has merged. The fund refunds nearly all of both.

The merged proofs are UltraHonk's. A verifier that inherits WorkVerifier saves ${
  rounded(forkGas.Amsterdam.plainTree)
} for each block. For a merged proof, add
[its verifier's gas](measurements.md#the-gas-of-verifiers).

In an open race, and in a rollup from before version 0.13.0, the vault pays each block by itself, which adds ${
  rounded(forkGas.Amsterdam.stretch.savedBlock)
} to it.
An open race saves the ${
  rounded(forkGas.Amsterdam.booking)
} of a booking. [New storage](../spec/limits.md#new-storage) costs extra.

## Other transactions

${table(["a prover's", "gas"], provers)}

${table(["a rollup's", "gas"], rollups)}

A checkpoint takes about 5,500 more for each further signature. With the BLS validators of a rollup from before version 0.13.0,
it takes ${rounded(forkGas.Amsterdam.earlier.checkpoint)}, and hardly depends on their number.

## Rare transactions

These come from \`contracts/snapshots\`. forge measures them under Osaka, because it lacks Amsterdam.
Expect about 80,000 more for each storage slot that they create.

${table(["transaction", "gas under Osaka"], rare())}
`
