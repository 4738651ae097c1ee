/**
 * The box in which a visitor asks whether a transaction is settled.
 */
import { useSignal } from "@preact/signals"
import type { VNode } from "preact"
import { useEffect } from "preact/hooks"
import { plainText } from "../../../platform/errors/PlainText.ts"
import { sentence } from "../../../platform/monitor/browser/Readable.ts"

/** Asks the validator's `/locate` about a hash or a block number, and returns its answer or an error as text. */
const fetchLocation = async (block: string): Promise<string> => {
  try {
    const response = await fetch(`locate?${new URLSearchParams({ block })}`, { signal: AbortSignal.timeout(30_000) })
    const { reason, text } = await response.json()
    if (response.status === 400) return "That is no hash and no block's number. Copy it again from your wallet."
    return plainText(response.ok ? text.join(" ") : `${sentence(reason)}.`)
  } catch {
    return "The validator has not answered. Try again in a minute."
  }
}

interface Answer {
  readonly question: object
  readonly moment: string
  readonly text: string
}

interface LocatorProps {
  readonly takesHashes: boolean
  /** Changes with each new reading of L1 that the page shows. */
  readonly moment: string
  readonly refresh: () => Promise<void>
}

/**
 * Renders the form in which a visitor enters a hash or a block number, and learns whether it is settled. It shows an
 * answer only beside the reading for which it has asked, and asks again after each new one.
 */
export const Locator = ({ moment, refresh, takesHashes }: LocatorProps): VNode => {
  const typed = useSignal("")
  const question = useSignal<{ readonly block: string } | undefined>(undefined)
  const answer = useSignal<Answer | undefined>(undefined)
  const asked = question.value
  useEffect(() => {
    if (asked === undefined) return undefined
    let isCurrent = true
    void fetchLocation(asked.block).then(async (text) => {
      // The validator may have answered from a newer reading than the page has.
      await refresh()
      if (isCurrent) answer.value = { question: asked, moment, text }
    })
    return () => (isCurrent = false)
  }, [asked, moment])
  const isAnswered = answer.value?.question === asked && answer.value?.moment === moment
  const onSubmit = (event: Event): void => {
    event.preventDefault()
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
