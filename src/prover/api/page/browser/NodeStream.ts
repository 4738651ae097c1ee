/**
 * Follows the node: one event stream, and the state that it adds up to.
 */
import { computed, signal } from "@preact/signals"
import { unitFor } from "../../../../domain/BatchWords.ts"
import { afterChange } from "../../afterChange.ts"
import type { NodeState, StateChange } from "../../NodeState.ts"
import { sceneOf } from "./Scene.ts"
import { withPlainTexts } from "../../../../platform/errors/PlainText.ts"
import { unlessSilent } from "../../../../platform/net/Silence.ts"

/** The state in its JSON form: amounts are decimal strings. */
export type State = typeof NodeState.Encoded
type Change = typeof StateChange.Encoded
type Section = Exclude<Change["event"], "state">

const state = signal<State | undefined>(undefined)

/** When the node last answered, in milliseconds since 1970, or `null` while it does. */
export const goneSince = signal<number | null>(null)

/** Returns a signal for one section, so that a panel is drawn again only when its own section changes. */
const section = <Name extends Section>(name: Name) => computed(() => state.value?.[name])
export const node = section("node")
export const chain = section("chain")
export const work = section("work")
export const settling = section("settling")
export const price = section("price")
export const earnings = section("earnings")
export const peers = section("peers")
const forest = section("forest")
/** The forest's blocks, proofs and updates, arranged for drawing. Undefined until the first state arrives. */
export const scene = computed(() => forest.value && sceneOf(forest.value))

/** Batches if the rollup has a source, and else blocks. */
export const unit = computed(() => unitFor(chain.value?.settledHeight))

/** The delay before a new connection, in milliseconds. */
const retryAfter = 2_000

/** The state with all changes applied. It is published at most once a frame, however many changes come. */
let newest: NodeState | undefined
let isPublishing = false
/** Applies a change to the node's state, and publishes the state within 16 ms, together with later changes. */
const apply = (change: StateChange): void => {
  newest = afterChange(newest, change)
  if (change.event === "state") goneSince.value = null
  if (isPublishing) return
  isPublishing = true
  setTimeout(() => {
    isPublishing = false
    state.value = newest as unknown as State
  }, 16)
}

let lastMessageAt = Date.now()

/** Reads the stream until it ends. `EventSource` would hide the heartbeats, which are comments. */
const follow = async (url: string): Promise<void> => {
  const { body, ok } = await unlessSilent(fetch)(url, { headers: { accept: "text/event-stream" }, cache: "no-store" })
  if (!ok || body === null) return body?.cancel()
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ""
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    lastMessageAt = Date.now()
    const messages = (rest + part.value).split("\n\n")
    rest = messages.pop()!
    for (const message of messages) {
      const [, event, data] = /event: (\w+)\ndata: ([^\n]*)/.exec(message) ?? []
      if (data === undefined) continue
      // Only amounts differ between the state in the node and the state as it travels, and changes do not depend on
      // amounts.
      apply({ event, data: withPlainTexts(JSON.parse(data)) } as unknown as StateChange)
    }
  }
}

/** Connects, and stays connected until the page closes. Each connection begins with the whole state. */
export const connect = async (url: string): Promise<void> => {
  await follow(url).catch(() => {})
  goneSince.value = lastMessageAt
  setTimeout(() => void connect(url), retryAfter)
}
