/**
 * Tells a devnet's news in sentences. Every node sees each event, so the devnet tells it in their place, and only once.
 */
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import { signalOne } from "../../domain/Block.ts"
import { shortAmount } from "../../domain/Ether.ts"
import type { SettledUpdate } from "../Report.ts"
import { clusterSentence } from "./Cluster.ts"
import { clusterOf, nameOf, type News, type Picture, transferWay } from "./Picture.ts"
import { countOf } from "../../domain/CountText.ts"

/**
 * A live view draws what is `routine` in its row of blocks, and keeps a `highlight` longer than the rest. It shows a
 * `detail` only if the sentence before has room, too.
 */
export interface Sentence {
  readonly weight: "routine" | "detail" | "usual" | "highlight"
  readonly text: string
}

const routine = (text: string): Sentence => ({ weight: "routine", text })
const detail = (text: string): Sentence => ({ weight: "detail", text })
const usual = (text: string): Sentence => ({ weight: "usual", text })
const highlight = (text: string): Sentence => ({ weight: "highlight", text })

export const updateLine = ({ from, gasUsed, submitter, to }: SettledUpdate): string =>
  `${nameOf(submitter)} settled ${to === from + 1 ? `block ${to}` : `blocks ${from + 1} to ${to}`} on L1, ` +
  `in an update of ${gasUsed.toLocaleString("en")} gas`

/** @param multiplier in millionths */
export const multiplierText = (multiplier: bigint): string => `${Number(100n * multiplier / signalOne) / 100}`

const aboutEvent = (event: L1Event): ReadonlyArray<Sentence> => {
  switch (event._tag) {
    case "CheckpointRegistered": {
      const signers = event.certificate.signers.toString(2).replaceAll("0", "").length
      // The deployment registers the first block without a certificate.
      if (signers === 0) return []
      return [routine(`checkpoint ${event.checkpoint.number} is on L1, certified by ${countOf(signers, "validator")}`)]
    }
    case "CheckpointsReverted":
      return [highlight(`the checkpoints after ${event.headNumber} are reverted: they were not proven in time`)]
    case "UpdatedInTurn":
      return event.bounty > 0n || event.holder === event.submitter
        ? []
        : [highlight(`${nameOf(event.submitter)} gets no bounty, because it is the turn of ${nameOf(event.holder)}`)]
    case "RunBooked": {
      const { deputy, lastBlock, leader } = event.booking
      const second = deputy === null ? "" : `, with ${nameOf(deputy)} as its deputy`
      return [usual(`${nameOf(leader)} booked the run up to block ${lastBlock}, and leads it${second}`)]
    }
    case "Credited":
      if (event.kind === "refund")
        return [detail(`the settlement fund refunded ${shortAmount(event.amount)} of gas to ${nameOf(event.account)}`)]
      if (event.kind !== "bounty") return []
      return [
        highlight(`${nameOf(event.account)} settled in its turn, and earned a bounty of ${shortAmount(event.amount)}`)
      ]
    case "RedundancyProven":
      return [
        usual(`${nameOf(event.holder)} earned ${shortAmount(event.earned)} for a redundant proof of settled blocks`)
      ]
    case "Flagged":
      return [usual(`${nameOf(event.prover)} voted on L1 for a higher price`)]
    case "MultiplierRaised":
      return [highlight(`the vote has passed: L1 multiplies the price by ${multiplierText(event.multiplier)}`)]
    default:
      return []
  }
}

const aboutNews = (before: Picture, news: News, after: Picture): ReadonlyArray<Sentence> => {
  switch (news._tag) {
    case "Block": {
      const { header: { number, proverFees }, transfers } = news.block
      const newest = before.blocks.at(-1)?.number ?? 0
      const made = routine(
        `block ${number}: ${countOf(transfers.length, "transfer")}, prover fees ${shortAmount(proverFees)}`
      )
      if (newest < number) return [made]
      return [highlight(`blocks ${number} to ${newest} are dropped: the ledger resumes from block ${number - 1}`), made]
    }
    case "OnL1":
      return aboutEvent(news.event)
    case "Update":
      return [usual(updateLine(news.update))]
    case "Turn": {
      const begins = news.turn.inFallback && before.turn?.inFallback !== true
      return begins ? [highlight("no prover has settled in time, so L1 gives them turns with a bounty")] : []
    }
    case "Node": {
      const taken = [...before.abandoned].filter(([block, from]) =>
        !after.abandoned.has(block) && from !== news.account
      )
      const proven = [...after.proven].filter(([block]) => !before.proven.has(block))
      return [
        ...taken.map(([block, from]) =>
          highlight(`${nameOf(news.account)} took over block ${block} from ${nameOf(from)}`)
        ),
        ...proven.map(([block, prover]) => usual(`${nameOf(prover)} proved block ${block}`))
      ]
    }
    case "Hosts": {
      const text = clusterSentence(clusterOf(before, news.account), news.change)
      return text === undefined ? [] : [highlight(text)]
    }
    case "Switched": {
      if (!news.isStopped) return [highlight(`${nameOf(news.account)} starts again`)]
      const left = [...after.abandoned.keys()].filter((block) => !before.abandoned.has(block))
      const work = left.length === 0 ? "" : `, and leaves block ${left.join(" and ")} unproven`
      return [highlight(`${nameOf(news.account)} has stopped${work}`)]
    }
    default:
      return []
  }
}

export const narrate = (before: Picture, news: News, after: Picture): ReadonlyArray<Sentence> => {
  if (news._tag === "Act") return ["", news.caption.title, "", news.caption.text, ""].map(routine)
  // The tour has its own words.
  if (after.caption !== undefined) return []
  const way = transferWay(after)
  const hasArrived = way.isSettled && !transferWay(before).isSettled
  return [
    ...aboutNews(before, news, after),
    ...hasArrived ? [highlight(`your transfer in block ${way.block} is settled on L1`)] : []
  ]
}
