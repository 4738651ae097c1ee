/**
 * Ticks once a second, but only while the page is visible and something counts.
 */
import { signal } from "@preact/signals"
import { useEffect } from "preact/hooks"

const now = signal(Date.now())
let counting = 0
let timer: ReturnType<typeof setTimeout> | undefined

/** Updates the time signal, and schedules the next update for the next full second. Stops while hidden or unused. */
const tick = (): void => {
  clearTimeout(timer)
  timer = undefined
  if (counting === 0 || document.hidden) return
  now.value = Date.now()
  timer = setTimeout(tick, 1_000 - now.value % 1_000)
}
document.addEventListener("visibilitychange", tick)

/** Returns the time. The caller is drawn again each second until a later time. */
const useNow = (until: number): number => {
  const isOver = now.value >= until
  useEffect(() => {
    if (isOver) return
    counting++
    tick()
    return () => {
      counting--
    }
  }, [until, isOver])
  return now.value
}

/** Milliseconds until a time. The caller is drawn again each second until then. */
export const useRemaining = (until: number): number => Math.max(0, until - useNow(until))

/** Milliseconds since a time. The caller is drawn again each second. */
export const useAge = (at: number): number => Math.max(0, useNow(Infinity) - at)
