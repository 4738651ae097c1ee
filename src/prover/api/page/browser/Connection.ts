/**
 * Follows the node: one event stream, and the state that it adds up to.
 */
import { computed, signal } from "@preact/signals"
import { unitFor } from "../../../../domain/BatchWords.ts"
import { afterChange } from "../../afterChange.ts"
import type { NodeState, StateChange } from "../../NodeState.ts"
import { sceneOf } from "./Scene.ts"
import { withPlainTexts } from "../../../../platform/errors/PlainText.ts"

/** The state as it travels: amounts are decimal strings. */
export type State = typeof NodeState.Encoded
type Change = typeof StateChange.Encoded
type Section = Exclude<Change["event"], "state">

const state = signal<State | undefined>(undefined)

/** Since when the node does not answer, in milliseconds since 1970, or `null` while it does. */
export const goneSince = signal<number | null>(null)

/** Each section by itself, so that a panel is drawn again only when its own section changes. */
const section = <Name extends Section>(name: Name) => computed(() => state.value?.[name])
export const node = section("node")
export const chain = section("chain")
export const work = section("work")
export const settling = section("settling")
export const price = section("price")
export const earnings = section("earnings")
export const peers = section("peers")
const forest = section("forest")
export const scene = computed(() => forest.value && sceneOf(forest.value))

/** Batches if the rollup has a source, and else blocks. */
export const unit = computed(() => unitFor(chain.value?.settledHeight))

const events: ReadonlyArray<Change["event"]> = ["state", "node", "chain", "work", "settling", "price", "earnings", "peers", "forest"]

/** The delay before a new connection, in milliseconds, if the browser has given up the last one. */
const retryAfter = 2_000

/** Applies a change. What reads the state sees it at most once a frame, however many changes come. */
let newest: NodeState | undefined
let isPublishing = false
const apply = (change: StateChange): void => {
  newest = afterChange(newest, change)
  if (isPublishing) return
  isPublishing = true
  setTimeout(() => {
    isPublishing = false
    state.value = newest as unknown as State
  }, 16)
}

/** Connects, and stays connected until the page closes. The browser resumes a broken stream after the last event by itself. */
export const connect = (url: string): void => {
  const stream = new EventSource(url)
  const isAnswering = () => {
    goneSince.value = null
  }
  stream.addEventListener("open", isAnswering)
  for (const event of events) {
    stream.addEventListener(event, ({ data }: MessageEvent<string>) => {
      // Only amounts differ between the state in the node and the state as it travels, and changes do not depend on amounts.
      apply({ event, data: withPlainTexts(JSON.parse(data)) } as unknown as StateChange)
    })
  }
  stream.addEventListener("error", () => {
    goneSince.value ??= Date.now()
    if (stream.readyState === EventSource.CLOSED) setTimeout(() => connect(url), retryAfter)
  })
}
