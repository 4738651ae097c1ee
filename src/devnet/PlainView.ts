/**
 * The devnet's plain view for logs and pipes: one line per event.
 */
import { ether } from "../domain/Ether.ts"
import type { NodeState, StateChange } from "../prover/api/NodeState.ts"
import { furthestChain, leavesOf, nameOf, type News, type OperatorPicture, type Picture } from "./Feed.ts"
import type { SettledUpdate } from "./Report.ts"

/** Formats a number with thousands separators. */
export const grouped = (value: number | bigint): string => value.toString().replace(/\B(?=(\d{3})+$)/g, ",")

/** Describes an update in one line. */
export const updateLine = (update: SettledUpdate): string =>
  `update ${update.from} → ${update.to} settled: ${update.blocks} blocks, ${grouped(update.gasUsed)} gas, ` +
  (update.endIsCheckpoint ? `END is checkpoint ${update.continuedBy}` : `END is an ancestor of checkpoint ${update.continuedBy}`)

const signerCount = (signers: bigint): number => [...signers.toString(2)].filter((bit) => bit === "1").length

/** The sections that a change brings. */
const sectionsOf = (change: StateChange): Partial<NodeState> => change.event === "state" ? change.data : { [change.event]: change.data }

const nodeLines = (before: Picture, { account, name, state }: OperatorPicture, change: StateChange): ReadonlyArray<string> => {
  const { chain, earnings, node } = sectionsOf(change)
  const roles = new Map(state?.node.roles.map(({ name, restarts }) => [name, restarts]))
  const on = new Set(state?.node.alarms.map(({ code, since }) => `${code} ${since}`))
  return [
    ...(chain && chain.provenTo.number > (furthestChain(before)?.provenTo.number ?? chain.tip.number) ? [`proven to block ${chain.provenTo.number}`] : []),
    ...(earnings && earnings.credited > (state?.earnings?.credited ?? 0n) ? [`${nameOf(before, account)} can claim ${ether(earnings.claimable)}`] : []),
    ...(node?.roles ?? []).flatMap((role) =>
      role.restarts > (roles.get(role.name) ?? 0) ? [`the ${role.name} of ${name} was restarted: ${role.lastFailure}`] : []
    ),
    ...(node?.alarms ?? []).flatMap(({ code, cure, message, since }) => on.has(`${code} ${since}`) ? [] : [`alarm ${code} of ${name}: ${message}. ${cure}`])
  ]
}

/** The lines for an event. `before` is the summary before it. */
export const plainLines = (before: Picture, news: News): ReadonlyArray<string> => {
  switch (news._tag) {
    case "Block": {
      const { header, transfers } = news.block
      const newest = before.blocks[before.blocks.length - 1]?.number ?? 0
      return [
        ...(newest >= header.number ? [`blocks ${header.number} to ${newest} are dropped: the ledger resumes from block ${header.number - 1}`] : []),
        `block ${header.number}: ${transfers.length} transfers, prover fees ${ether(header.proverFees)}`
      ]
    }
    case "Checkpoint": {
      const { certificate, checkpoint } = news
      return [`checkpoint ${checkpoint.number} is on L1, certified by ${signerCount(certificate.signers)} validators`]
    }
    case "Revert":
      return [`the checkpoints after ${news.event.headNumber} are reverted: they were not proven in time`]
    case "Update":
      return [`${updateLine(news.update)}; by ${nameOf(before, news.update.submitter)}, leaves of ${leavesOf(before, news.update)}`]
    case "Node":
      return nodeLines(before, before.operators.find(({ account }) => account === news.account)!, news.change)
    case "Hosts":
      return []
  }
}
