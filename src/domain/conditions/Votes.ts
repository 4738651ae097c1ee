/**
 * Conditions of a standing price vote. Every prover gains from a raise, so only the rollup's team has a reason to
 * check one. Amounts are in wei.
 */
import { Schema } from "effect"
import { ether, exactAmount, shortAmount } from "../Ether.ts"
import { shellCommand } from "../ShellCommand.ts"
import { kind } from "./Kind.ts"

const Vote = Schema.Struct({
  multiplier: Schema.Finite,
  floor: Schema.optionalKey(Schema.BigIntFromString),
  ceiling: Schema.optionalKey(Schema.BigIntFromString),
  /** What the vote adds to a day's prover fees. Absent while the traffic is unknown. */
  dailyCost: Schema.optionalKey(Schema.BigIntFromString),
  /** A rollup with its own sequencer has no `terms.json`. */
  hasSequencer: Schema.optionalKey(Schema.Boolean)
})
type Vote = typeof Vote.Type

export const raisePrice: string = "raise the floor and the ceiling: for an existing L2, with " +
  "`lignum terms change --price PRICE --ceiling PRICE`. Older blocks keep their price, so if they still wait, " +
  "start a prover without `work.reservationPrice`"

/** Whether the price ceiling equals the floor, so that the provers' vote cannot raise the price. */
const isWithoutEffect = ({ ceiling, floor }: Partial<Vote>): boolean => floor !== undefined && ceiling === floor

/** Returns the clause that says for what multiple of the floor price the provers have voted. It shows at least 1.01. */
const voteText = ({ multiplier }: Vote): string => {
  return `provers have voted for ${Math.max(Number(multiplier.toFixed(2)), 1.01)} times the floor`
}

/** Returns the clause that says what the price vote adds to a day's prover fees, or that this is nothing or unknown. */
const costText = (vote: Vote): string => {
  if (isWithoutEffect(vote)) return "that is the floor, so the vote costs nothing"
  if (vote.dailyCost === undefined) return "its daily cost is unknown until L1 shows two recent checkpoints"
  return `the vote adds about ${ether(vote.dailyCost)} a day to the prover fees`
}

/**
 * Returns the instruction that cancels a vote's effect by lowering the ceiling to the floor, or says to keep it there.
 */
const endVote = (vote: Partial<Vote>): string => {
  if (isWithoutEffect(vote)) return "restore the ceiling only after this alarm has ended"
  const floor = vote.floor === undefined ? "FLOOR" : exactAmount(vote.floor)
  const how = vote.hasSequencer
    ? `set \`price.ceiling\` to "${floor}" in rollup.json, run \`lignum deploy\`, ` +
      "restart the sequencer or `lignum post`, and publish the new link or join.json"
    : `run ${shellCommand("lignum", "terms", "change", "--ceiling", floor)}, and give terms.json to the validators`
  return `lower the ceiling to the floor at once, because provers can renew the vote: ${how}`
}

/**
 * Returns the remedy for a price vote: cancel its effect if proving costs no more, and otherwise raise the floor and
 * the ceiling.
 */
const cure = (vote: Partial<Vote>): string => {
  return `The team must check what proving costs now. If that has not risen, ${
    endVote(vote)
  }. If it has, ${raisePrice}. ` +
    "The vote also multiplies the new floor, so keep the ceiling at that floor until this alarm has ended."
}

const causes = "Either proving costs more, or a cartel has used a delay. The message says what the vote costs a day."

export const voteConditions = {
  PriceRaised: kind({
    severity: "warning",
    meaning: `The provers' price votes have raised the price. ${causes}`,
    facts: Vote.fields,
    message: (vote) => `${voteText(vote)}; ${costText(vote)}`,
    cure,
    usualCure: cure({})
  }),
  PriceAtCeiling: kind({
    severity: "warning",
    meaning: `The provers' price votes ask for more than \`price.ceiling\`. ${causes}`,
    facts: { ...Vote.fields, ceiling: Schema.BigIntFromString },
    message: (vote) => {
      return `${voteText(vote)}, and the price stops at its ceiling of ${shortAmount(vote.ceiling)}; ${costText(vote)}`
    },
    cure,
    usualCure: cure({})
  })
}
