/**
 * The box in which a visitor asks whether a transaction is settled.
 */
import { useSignal } from "@preact/signals"
import type { VNode } from "preact"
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

/** Renders the form in which a visitor enters a hash or a block number, and learns whether it is settled. */
export const Locator = ({ takesHashes }: { readonly takesHashes: boolean }): VNode => {
  const typed = useSignal("")
  const answer = useSignal("")
  const onSubmit = async (event: Event): Promise<void> => {
    event.preventDefault()
    const asked = typed.value
    answer.value = "Asking the validator …"
    const text = await fetchLocation(asked)
    if (typed.value === asked) answer.value = text
  }
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    typed.value = currentTarget.value
    answer.value = ""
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
      <output for="block">{answer.value}</output>
      <p class="note">
        This answer trusts the validator. Before you pay out money, ask L1 and your own node with{" "}
        <code>lignum locate</code>.
      </p>
    </section>
  )
}
