/**
 * Makes `docs/conditions.md` from the table of conditions.
 */
import { conditionCodes, conditions, type Severity, usualCureOf } from "../../src/domain/Condition.ts"

const table = (severity: Severity): string => `| code | means | do |
| --- | --- | --- |
${
  conditionCodes.filter((code) => conditions[code].severity === severity)
    .map((code) => `| \`${code}\` | ${conditions[code].meaning} | ${usualCureOf(code)} |\n`)
    .join("")
}`

export const conditionsPage = (): string => `# Conditions

A node names each condition that needs you by a code, which stays the same while the wording may change. Capitals stand for what the message names.

- \`lignum doctor --config FILE\` finds the conditions of a node that runs or not, and says how to fix them.
- A running node raises an alarm for each condition. The log has a line when it begins, a line when it ends, and a reminder every hour in between.

## Fatal

Waiting does not end these conditions, so the node does not start. It says what to do, and exits with 2.

${table("fatal")}
## Blocking

The node cannot prove or cannot settle. It goes on by itself once the cause is gone.

${table("blocking")}
## Warnings

The node works, but you should act.

${table("warning")}`
