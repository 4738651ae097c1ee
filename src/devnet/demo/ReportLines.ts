/**
 * A devnet's last report, as text.
 */
import { devnetName } from "../../domain/DevnetNames.ts"
import { ether } from "../../domain/Ether.ts"
import { countOf } from "../../domain/CountText.ts"
import type { DevnetReport } from "../Report.ts"
import { updateLine } from "./Narration.ts"

const totalsLine = (
  { blocksProven, checkpoints, operators, proofsVerified }: DevnetReport,
  provers: number
): string => {
  // A stopped prover cannot tell what it has proven.
  const whose = operators.length < provers ? " by the provers that still run" : ""
  return `${countOf(checkpoints, "checkpoint")}, ${countOf(blocksProven, "block")} proven${whose}, ` +
    `${countOf(proofsVerified, "proof")} verified by L1`
}

const operatorLine = ({ blocksProven, credited, leaves, name, updates }: DevnetReport["operators"][number]): string =>
  `${name} proved ${countOf(blocksProven, "block")}, was paid for ${leaves}, brought ${countOf(updates, "update")}, ` +
  `and was credited ${ether(credited)}`

/** @param provers how many the devnet has, with the stopped ones */
export const reportLines = (report: DevnetReport, provers: number): ReadonlyArray<string> => [
  ...report.updates.map(updateLine),
  totalsLine(report, provers),
  ...report.operators.map(operatorLine),
  ...report.credits
    .filter(({ operator }) => operator === null)
    .map(({ account, credited }) => `${devnetName(account) ?? account} was credited ${ether(credited)}`),
  ...(report.scenario?.seen ?? []).map(({ step, text = step }) => text)
]
