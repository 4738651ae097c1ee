/** Plays runbooks one after another on one rollup. */
import { hash } from "node:crypto"
import { rmSync } from "node:fs"
import * as Decisions from "./decisions.ts"
import * as Recoveries from "./recoveries.ts"
import { Rollup } from "./Rollup.ts"
import * as Routines from "./routines.ts"

export { windDown } from "./decisions.ts"

/** By their headings. They include those that they refer to. Validators and governors are replaced inside timelocks. */
export const runbooks = {
  "Install a new program": Decisions.upgrade,
  "Withdraw a successor": Decisions.withdrawSuccessor,
  "Recover from stolen keys": Decisions.stolenKeys,
  "Recover from a false block": Decisions.skipProofs,
  "A batch is too large": Recoveries.tooLarge,
  "The proof program is wrong": Recoveries.wrongProgram,
  "The chain's finality stops": Recoveries.stalledFinality,
  "The chain rolls back": Recoveries.rollback,
  "The last batch gets no checkpoint": Recoveries.lastBatch,
  "Restart the ledger": Recoveries.restartLedger,
  "A lost signing record": Recoveries.lostRecord,
  "A wrong join.json": Recoveries.wrongJoinFile,
  "A block that cannot be read": Recoveries.unreadableBlock,
  "Change the price and the size of batches": Routines.changeTerms,
  "Replace the paying account": Routines.replacePayer,
  "Changed files": Routines.moveValidator
}

/** The sections of the two pages of runbooks whose commands do not run here, and why. */
export const leftOut = {
  "Without a governor": "the rollup has one. test/rollup/decisions/Decisions.slow.test.ts decides without",
  "Install a contract of your own": "the manual has no such contract. The tests in test/rollup/decisions deploy one",
  "L1's finality stops":
    "anvil finalizes each block at a fixed depth. test/rollup/watch/Standstill.slow.test.ts stops a model of L1",
  "A witness is faulty": "the stand-in L2 has no witnesses"
}

const draw = (...words) => hash("sha256", words.join(), "buffer").readUInt32BE()

export const shuffled = (names, seed) => names.toSorted((one, other) => draw(seed, one) - draw(seed, other))

/** A failure keeps the parties' folders and logs. */
export const live = async (seed, names, end = async (_rollup) => {}) => {
  const rollup = new Rollup()
  const play = async (name, runbook) => {
    let draws = 0
    rollup.pick = (choices) => choices[draw(seed, name, draws++) % choices.length]
    rollup.note(`## ${name}`)
    await runbook(rollup).catch((error) => {
      error.message = `in "${name}", with the logs in ${rollup.root}: ${error.message}`
      throw error
    })
  }
  try {
    await play("Go live", () => rollup.deploy().then(() => rollup.expectHealth()))
    for (const name of names) await play(name, () => runbooks[name](rollup).then(() => rollup.expectHealth()))
    await play("the end", end)
  } finally {
    await rollup.close()
  }
  rmSync(rollup.root, { recursive: true, maxRetries: 5 })
}
