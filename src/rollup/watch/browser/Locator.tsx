/**
 * The box in which a visitor asks whether a transaction is settled.
 */
import { useSignal } from "@preact/signals"
import type { VNode } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { plainText } from "../../../platform/errors/PlainText.ts"
import { sentence } from "../../../platform/monitor/browser/Readable.ts"
import { overdueBy } from "../../../platform/monitor/Health.ts"
import type { Status } from "../Status.ts"

/** Asks the validator's `/locate` about a hash or a block number, and returns its answer or an error as text. */
const fetchLocation = async (block: string, cancel: AbortSignal): Promise<string> => {
  try {
    const signal = AbortSignal.any([cancel, AbortSignal.timeout(30_000)])
    const response = await fetch(`locate?${new URLSearchParams({ block })}`, { signal })
    const { reason, text } = await response.json()
    if (response.status === 400) return "That is no hash and no block's number. Copy it again from your wallet."
    return plainText(response.ok ? text.join(" ") : `${sentence(reason)}.`)
  } catch {
    return "The validator has not answered. Try again in a minute."
  }
}

interface Answer {
  readonly question: object
  readonly situation: string
  readonly text: string
}

interface LocatorProps {
  readonly takesHashes: boolean
  readonly status: Status
  /** Fetches the status at once. */
  readonly refresh: () => Promise<void>
}

/** Sums up the parts of a status that an answer could contradict. */
const situationOf = ({ alarms, isStale, rollup }: Status): string =>
  JSON.stringify([
    isStale,
    alarms.map(({ code }) => code),
    rollup?.settling.settledBlock,
    rollup?.settling.checkpointedBlock,
    overdueBy(rollup?.progress.dueIn) !== undefined
  ])

/**
 * Renders the form in which a visitor enters a hash or a block number, and learns whether it is settled. It asks again
 * after each reading of L1, and shows an answer only while the rest of the page is in the same situation.
 */
export const Locator = ({ refresh, status, takesHashes }: LocatorProps): VNode => {
  const typed = useSignal("")
  const question = useSignal<{ readonly block: string } | undefined>(undefined)
  const answer = useSignal<Answer | undefined>(undefined)
  const asked = question.value
  const situation = situationOf(status)
  const isAnswered = answer.value?.question === asked && answer.value?.situation === situation
  /** A further reading does not interrupt the first request, which may take longer than a reading lasts. */
  const answeredReading = useRef<number | null>(null)
  if (isAnswered) answeredReading.current = status.readAt
  useEffect(() => {
    if (asked === undefined) return undefined
    const request = new AbortController()
    void fetchLocation(asked.block, request.signal).then(async (text) => {
      // The validator may have answered from a newer reading than the page has.
      if (!request.signal.aborted) await refresh()
      if (!request.signal.aborted) answer.value = { question: asked, situation, text }
    })
    return () => request.abort()
  }, [asked, situation, answeredReading.current])
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    answeredReading.current = status.readAt
    question.value = { block: typed.value }
  }
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    typed.value = currentTarget.value
    question.value = undefined
  }
  return (
    <section class="panel">
      <h2>Is my transaction settled?</h2>
      <form onSubmit={onSubmit}>
        <label for="block" class="note">
          {takesHashes ? "Its hash, or its block's hash or number" : "The number of its block"}
        </label>
        <div class="field">
          <input id="block" name="block" autocomplete="off" spellcheck={false} required onInput={onInput} />
          <button>Locate</button>
        </div>
      </form>
      <output for="block">{asked && (isAnswered ? answer.value!.text : "Asking the validator …")}</output>
      <p class="note">
        This answer trusts the validator. Before you pay out money, ask L1 and your own node with{" "}
        <code>lignum locate</code>.
      </p>
    </section>
  )
}
