/**
 * Makes `docs/reference/gas.md` from the gas snapshots of the contracts' tests.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const snapshot = (group: string) => (name: string): number => {
  const gas = JSON.parse(readFileSync(join(packageRoot, "contracts", "snapshots", `${group}.json`), "utf8"))[name]
  if (gas === undefined) throw new Error(`contracts/snapshots/${group}.json has no "${name}"`)
  return Number(gas)
}

const update = snapshot("StateUpdate")
const market = snapshot("Market")
const registry = snapshot("CheckpointRegistry")
const unverified = (blocks: number): number => snapshot("Griefing")(`${blocks} blocks without a proof to verify`)

const table = (subject: string, rows: Readonly<Record<string, number>>): string => {
  const lines = Object.entries(rows).map(([what, gas]) => `| ${what} | ${Math.round(gas).toLocaleString("en-US")} |`)
  return [`| ${subject} | gas |`, "| --- | ---: |", ...lines].join("\n")
}

const updates = () => ({
  "8 blocks, ending at a checkpoint": update("8 blocks, END checkpointed"),
  "the same, opening a redundancy turn": update("8 blocks, END checkpointed, redundancy turn"),
  "8 blocks and an ancestry proof": update("8 blocks, one ancestry proof"),
  "1 block and an ancestry proof": update("1 block, one ancestry proof"),
  "a redundant proof of 8 blocks": update("8 blocks, redundant"),
  "a lost race, 1 block": update("1 block, behind the tip"),
  "a lost race, 8 blocks": update("8 blocks, behind the tip")
})

const marketUpdates = () => ({
  "8 blocks, refunded by the settlement fund": market("8 blocks, refunded"),
  "the same, opening a redundancy turn": market("8 blocks, refunded, redundancy turn"),
  "with that turn, filled pots, a rollover and assigned blocks": market("8 blocks, every rule at once"),
  "what led runs add to an update": snapshot("Bookings")("8 blocks, led") - snapshot("Bookings")("8 blocks, open race")
})

const furtherBlocks = () => ({
  "with its Groth16 proof": (update("8 blocks, one ancestry proof") - update("1 block, one ancestry proof")) / 7,
  "only paying its prover, if one proof covers all blocks": (unverified(300) - unverified(100)) / 200
})

const provers = () => ({
  "register": snapshot("ProverRegistry")("register"),
  "leave": snapshot("ProverRegistry")("deregister"),
  "book a run, for the first time": snapshot("Bookings")("first booking"),
  "claim": snapshot("RewardVault")("claim"),
  "flag": snapshot("FeeSignal")("flag"),
  "flag, if only late flags count": market("flag while blocks are late"),
  "announce a revert": snapshot("Revert")("announce a revert"),
  "revert": snapshot("Revert")("revert"),
  "revert after eight missed turns": snapshot("Revert")("revert, eight missed turns")
})

const rollups = () => ({
  "a checkpoint, signed by 3 of 4 validators": registry("register, 3 of 4 validators"),
  "a checkpoint, signed by 43 of 64": registry("register, 43 of 64 validators"),
  "a deposit that pays 16 debts": snapshot("RewardVault")("fund, 16 debts"),
  "a hand-over to 64 validators": registry("hand over to 64 validators"),
  "name a successor": snapshot("Succession")("name a successor"),
  "install it": snapshot("Succession")("install the successor")
})

export const gasPage = (): string => `# Gas

This page is generated from \`contracts/snapshots\`, which \`npm run -s contracts\` measures under the rules of Osaka.
[performance.md](../contributor/performance.md#gas-that-no-snapshot-records) has the gas of merged proofs.

## State updates

These are whole transactions with Groth16 proofs, including their calldata.

${table("update", updates())}

The [rules for expensive gas](../spec/rewards.md#rw-11-the-settlement-fund) are off there. With them:

${table("update", marketUpdates())}

## Each further block

${table("a block adds", furtherBlocks())}

## Other transactions

${table("a prover's", provers())}

${table("a rollup's", rollups())}
`
