/**
 * With a source, a block of lignum's ledger is a batch of the chain's blocks, and "block 32" would name the wrong one.
 * The parts that write a sentence do not know of the source, so the views change the word. This file imports nothing,
 * so that the pages stay small.
 */

const codeOrBlock = /`[^`]*`|(?<!L1 |L1's |EVM |chain's |finalized |[/.-])\b([Bb])lock(s?)\b(?![/.:-]\w)/g

/** Leaves commands, fields, paths, hosts, and the blocks of L1 and of the chain as they are. */
export const inBatches = (text: string): string =>
  text.replace(codeOrBlock, (whole, first?: string, plural?: string) => {
    return first === undefined ? whole : `${first}atch${plural ? "es" : ""}`
  })

/** The words for a view. It has a settled height, if only an unknown one, exactly if the rollup has a source. */
export const wordsFor = (settledHeight: number | null | undefined): (text: string) => string => {
  return settledHeight === undefined ? (text) => text : inBatches
}

/** Follows the number of the settled batch. */
export const heightText = (settledHeight: number | null | undefined): string => {
  return typeof settledHeight === "number" ? `, which ends with the chain's block ${settledHeight}` : ""
}

/** The alarms in which each block is the ledger's. Others quote L1 or the chain's node. */
export const alarmsOfBatches: ReadonlyArray<string> = [
  "BacklogGrowing",
  "FeesUnpaid",
  "RevertNear",
  "SuccessorPending",
  "TurnsNear",
  "VerifiersOff",
  "CheckpointTooFar",
  "LedgerContradicted",
  "NoBlocksAssigned",
  "ProofRefused",
  "ProofsReplaced",
  "SettlingStalled",
  "WitnessFileDiffers",
  "WitnessFileTooLarge",
  "WitnessTooLarge"
]

export const alarmInBatches = <Alarm extends Record<"code" | "cure" | "message", string>>(alarm: Alarm): Alarm => {
  if (!alarmsOfBatches.includes(alarm.code)) return alarm
  return { ...alarm, message: inBatches(alarm.message), cure: inBatches(alarm.cure) }
}

/** The same for the events in a node's log. */
const eventsOfBatches: ReadonlyArray<string> = ["BlocksSettled", "CheckpointRegistered", "ProofMade", "RaceLost"]

/** How a node names its work, as in "the update to block 7". */
const workOnBlocks = /\b(prove|proving|(ancestry|file|merge|proof|update|witness) (of|to|up to)) blocks? \d+( up to block)?/g

/** Any other line may also quote L1, so only the names of the node's work change in it. */
export const logInBatches = (line: string, code = ""): string => {
  const isOfLedger = eventsOfBatches.includes(code) || alarmsOfBatches.includes(code)
  return isOfLedger ? inBatches(line) : line.replace(workOnBlocks, inBatches)
}
