/**
 * Makes `docs/reference/conditions.md` from the table of conditions.
 */
import { capitalize } from "effect/String"
import { conditionCodes, conditions, severitiesOf, type Severity, usualCureOf } from "../../../src/domain/Condition.ts"
import { postingConditions } from "../../../src/domain/conditions/Posting.ts"
import { runbookOf } from "../../../src/domain/conditions/Runbooks.ts"
import { validatingConditions } from "../../../src/domain/conditions/Validating.ts"
import { watchingConditions } from "../../../src/domain/conditions/Watching.ts"

const ofRollup = { ...postingConditions, ...validatingConditions, ...watchingConditions }

const meaningOf = ({ after, attempts, expires, meaning }) =>
  [
    meaning,
    after && `*After ${after}${attempts ? ` and ${attempts} attempts` : ""}.*`,
    expires && `*Ends unless it recurs within ${expires}.*`
  ].filter(Boolean)
    .join(" ")

/** Their runbooks have each step of the advice that the alarm prints. */
const inRunbook = new Set([
  "DebtNotAccepted",
  "FinalityStalled",
  "HostLacksKeys",
  "JobQuarantined",
  "L1FinalityStalled",
  "MoneyDiffers",
  "PriceAtCeiling",
  "PriceRaised",
  "ProofsReplaced",
  "RestartIgnored",
  "SigningRecordIncomplete",
  "SourceRestarted",
  "SuccessorNamed",
  "RevisionUnknown",
  "SuccessorPending"
])

const cureOf = (code): string => {
  const link = runbookOf(code)?.replace(/^docs/, "..")
  if (link === undefined) return usualCureOf(code)
  return inRunbook.has(code) ? `Follow [the runbook](${link}).` : `${usualCureOf(code)} [Runbook](${link})`
}

/** A heading gives each alarm an address, and its own result in the site's search. */
const sectionOf = (marks: string, code, lead = ""): string => `${marks} ${code}

${lead}${meaningOf(conditions[code])}

**Do:** ${cureOf(code)}
`

const rollupSections = (kinds): string =>
  Object.keys(kinds).map((code) => sectionOf("####", code, `**${capitalize(severitiesOf(code).join(" or "))}.** `))
    .join("\n")

const sections = (severity: Severity): string =>
  conditionCodes.filter((code) => !(code in ofRollup) && conditions[code].severity === severity)
    .map((code) => sectionOf("###", code))
    .join("\n")

export const conditionsPage = (): string => `# Conditions

A condition is something that needs an operator's attention. Its code stays the same from version to version, while its wording may change.
Words in capitals stand for the values in the real message.

- \`lignum doctor\` finds a node's conditions, whether or not the node runs, and says how to fix them.
- A running node raises an alarm for each condition. The log has a line when the alarm begins, a reminder every hour, and a line when it ends.
- *After* says how long a condition must last before the alarm begins. At a node's start, the alarm begins at once.
- An alarm ends with its condition. The node sees some conditions only during an attempt, so such an alarm also ends when it has not *recurred* for the stated time.

The first three parts are for a prover's node. [A rollup's conditions](#a-rollups-conditions) follow them, and [the glossary](glossary.md) explains lignum's terms.

## Fatal

Waiting does not end these conditions, so the node does not start. It says what to do, and exits with 2.

${sections("fatal")}
## Blocking

The node cannot prove or cannot settle. It goes on by itself once the cause is gone. Some name a case that is only a warning.

${sections("blocking")}
## Warnings

The node works, but you should act. Some of these become blocking, where their text says so.

${sections("warning")}
## A rollup's conditions

\`lignum watch\`, \`lignum post\` and the validators log their alarms as a node does, and [serve them](api.md#a-rollups-programs). For L1, its providers and
failing steps, they use a node's codes.

### The rollup as a whole

All three programs raise these.

${rollupSections(watchingConditions)}
### Posting

${rollupSections(postingConditions)}
### Validators and their chain

${rollupSections(validatingConditions)}`
