/**
 * Makes the alert rules for Prometheus, `ops/alerts.yml`: one for each condition of the table, and some that a node
 * cannot see itself.
 */
import { conditionCodes, conditions, severitiesOf, type Severity, usualCureOf } from "../../../src/domain/Condition.ts"
import { withRunbook } from "../../../src/domain/conditions/Runbooks.ts"

interface Rule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly severity: Exclude<Severity, "fatal">
  readonly summary: string
  readonly description: string
}

/**
 * A condition has lasted when the node raises it. With a fatal one, the node does not run, and there is nothing to
 * read.
 */
const ofConditions = conditionCodes.flatMap((code): ReadonlyArray<Rule> => {
  const severities = severitiesOf(code).filter((severity) => severity !== "fatal")
  return severities.map((severity) => ({
    alert: `Lignum${code}`,
    expr: `lignum_condition{code="${code}"${severities.length > 1 ? `,severity="${severity}"` : ""}} == 1`,
    severity,
    summary: conditions[code].meaning,
    description: withRunbook(code, usualCureOf(code))
  }))
})

const others: ReadonlyArray<Rule> = [
  {
    alert: "LignumDown",
    expr: "up{job=\"lignum\"} == 0",
    for: "5m",
    severity: "blocking",
    summary: "Prometheus cannot read the node's metrics.",
    description:
      "See whether the node runs: `systemctl status 'lignum*'`. If it ended with code 2, the last line of its log says what to do."
  },
  {
    alert: "RollupProgramDown",
    expr: "up{job=~\"lignum-(watch|post|validator|rpc)\"} == 0",
    for: "5m",
    severity: "blocking",
    summary: "Prometheus cannot read the metrics of {{ $labels.job }}.",
    description: "See whether the program runs: `systemctl status {{ $labels.job }}`."
  },
  {
    alert: "RpcTagNotCurrent",
    expr: "lignum_rpc_tag_current == 0",
    for: "5m",
    severity: "blocking",
    summary:
      "The tag {{ $labels.tag }} of `lignum rpc` fails or stands still, so its clients see no new settled block.",
    description: "Read the reason at `/readyz`. Check the L2 node, L1's providers and the rollup's validators."
  },
  {
    alert: "RpcRequestsFailing",
    expr: "sum without (outcome) (rate(lignum_rpc_requests_total{outcome=~\"node_failed|refused\"}[5m])) > " +
      "0.1 * sum without (outcome) (rate(lignum_rpc_requests_total[5m]))",
    for: "10m",
    severity: "warning",
    summary: "More than 10 % of the requests to `lignum rpc` are refused, or get no answer from the L2 node.",
    description: "Read the error that the clients get. Check that the L2 node keeps up with them."
  },
  {
    alert: "RollupUnwatched",
    expr: "time() - lignum_rollup_read_time_seconds > 600",
    severity: "warning",
    summary: "The program has not read the rollup's state for ten minutes, so alarms may be missing.",
    description: "Check its L1 provider. The log says what fails."
  },
  {
    alert: "RollupReverted",
    expr: "delta(lignum_rollup_reverts_total[1h]) > 0",
    severity: "warning",
    summary: "L1 has reverted the rollup's unsettled checkpoints within the last hour.",
    description: "The clock starts again with the next checkpoint. Find out why no prover settled."
  },
  {
    alert: "ProvingLate",
    // A block's age begins long before it is final. And late finality brings many blocks at once, which take a while.
    expr: "prover_proven_block < prover_head_block offset 3h or " +
      "(prover_proven_block < prover_head_block offset 30m and prover_proven_block == prover_proven_block offset 30m)",
    for: "10m",
    severity: "warning",
    summary: "Blocks have waited for half an hour in which none was proven, or one has waited for three hours.",
    description:
      "The provers together are too slow, or the price is below their cost. `lignum jobs list` shows what this node's hosts do."
  },
  {
    alert: "SettlingLate",
    expr: "prover_settled_block < prover_head_block offset 6h",
    for: "10m",
    severity: "blocking",
    summary:
      "A block has not been settled within six hours of reaching the node. L1 reverts blocks that are not settled in time.",
    description: "The node's page says what the settler waits for: proofs, checkpoints, or cheaper gas."
  },
  {
    alert: "ProvingWasted",
    expr: "sum without (kind, outcome) (rate(prover_proving_seconds_total{outcome!=\"made\"}[6h])) > " +
      "0.3 * sum without (kind, outcome) (rate(prover_proving_seconds_total[6h]))",
    for: "1h",
    severity: "warning",
    summary: "More than 30 % of the time spent on proofs was wasted.",
    description:
      "If proofs failed, the log says why. If they were stopped, other provers were faster: see whether this node has peers and a right clock."
  },
  {
    alert: "LignumAlone",
    expr: "sum without (direction) (lignum_peers) == 0 and lignum_registered_provers > 1",
    for: "30m",
    severity: "warning",
    summary: "No other prover is connected, although others are registered.",
    description: "Check `gossip.bootstrap` and the firewall. Alone, the node proves what others prove, too."
  }
]

/** The rules as YAML, in which JSON's strings are valid. */
export const alertRules = (): string =>
  [
    "# Alert rules for lignum. Capitals stand for what the program's page names.",
    "groups:",
    "  - name: lignum",
    "    rules:",
    ...[...ofConditions, ...others].flatMap((rule) => [
      `      - alert: ${rule.alert}`,
      `        expr: ${JSON.stringify(rule.expr)}`,
      ...(rule.for === undefined ? [] : [`        for: ${rule.for}`]),
      "        labels:",
      `          severity: ${rule.severity}`,
      "        annotations:",
      `          summary: ${JSON.stringify(rule.summary)}`,
      `          description: ${JSON.stringify(rule.description)}`,
      // The node's page shows the alarm with all its facts.
      "          runbook_url: \"http://{{ $labels.instance }}/\""
    ]),
    ""
  ].join("\n")
