/**
 * Mutants of the code that has no check to leave out: sums, the ring of bookings, and assembly.
 */

/** By file: a text that occurs once, and what replaces it. */
export type Edits = Readonly<Record<string, ReadonlyArray<readonly [text: string, mutated: string]>>>

/** Expressions of Solidity. */
export const expressionEdits: Edits = {
  "Bookings.sol": [
    ["_ring[run % RING].run < current", "true"],
    ["_ring[run % RING].run < current", "false"],
    ["_ring[run % RING].run < current", "_ring[run % RING].run <= current"],
    ["entry.run != run || run == 0", "run == 0"],
    ["entry.run != run || run == 0", "entry.run != run"],
    ["deputy == address(0) || deputy == leader", "deputy == address(0)"],
    ["_placeOf[_entry(run).leader].deputy", "_placeOf[leader].deputy"]
  ],
  "RedundancyTurns.sol": [["stretchShares[i]", "stretchShares[0]"]],
  "Refunds.sol": [
    ["stretches <= 1", "stretches == 0"],
    ["opensTurn ? STRETCH_GAS + LISTING_GAS : STRETCH_GAS", "STRETCH_GAS + LISTING_GAS"],
    ["own.leadTime != 0 && vaultRevision >= VAULT_TAKES_STRETCHES", "vaultRevision >= VAULT_TAKES_STRETCHES"],
    ["own.leadTime != 0 && vaultRevision >= VAULT_TAKES_STRETCHES", "own.leadTime != 0"]
  ],
  "RewardVault.sol": [
    ["Math.min(stretch.shortfall, uint256(_minPot) * blocks)", "uint256(stretch.shortfall)"],
    ["Math.min(stretch.proverFees, MAX_POT_FEES)", "uint256(stretch.proverFees)"],
    ["bonuses[start:totals.blocks]", "bonuses[:blocks]"],
    ["Math.min(sum, _protocolReserve - totals.bonuses)", "Math.min(sum, _protocolReserve)"],
    ["each * blocks", "each * redundancyShares.length"],
    ["Math.saturatingMul(totals.submissionCost, blocks)", "totals.submissionCost"],
    ["joined && earned == 0", "false"]
  ],
  "StateUpdate.sol": [
    ["stretchesOf(leaves, _minPot)", "stretchesOf(leaves, 0)"],
    ["stretches[i].proverGas", "uint128(0)"],
    ["stretches[i].proverFees", "uint128(0)"]
  ]
}

/** The tests that should notice those. */
export const expressionTests = ["Bookings.t.sol", "LedRuns.t.sol", "Stretches.t.sol"]

/** Assembly, which cannot read the switch. Each of these is compiled by itself, and judged by `assemblyTests`. */
export const assemblyEdits: Edits = {
  "Stretches.sol": [
    ["shr(160, mload(0))", "0"],
    ["shr(96, fees)", "shr(97, fees)"],
    ["shr(64, calldataload", "shr(65, calldataload"],
    ["mstore(32, 0)", ""],
    ["and(lt(leaf, end), eq(", "and(1, eq("]
  ],
  "Unpack.sol": [
    ["slt(proverAt, firstWord)", "slt(add(proverAt, 32), firstWord)"],
    ["slt(proverAt, firstWord)", "lt(proverAt, firstWord)"],
    ["eq(out, firstWord)", "0"],
    ["eq(cursor, end)", "iszero(lt(cursor, end))"],
    ["mstore(0x40, add(out, sub(32, SELECTOR_BYTES)))", ""]
  ],
  "VerifyCall.sol": [["(32 - data.length % 32) % 32", "0"]]
}

export const assemblyTests = "contracts/test/viaIr/PlainUpdates.t.sol"
