/**
 * Measures lengths of time. The wall clock cannot: NTP, an operator or a virtual machine's host may set it by hours, in
 * either direction. A deadline on the wall clock then passes at once, or not for hours.
 *
 * The wall clock (`Clock.currentTimeMillis`) is only for times that are shown, stored, or compared with another
 * machine's.
 */
import { Clock, Effect } from "effect"

/** Milliseconds since some moment before this process began. Only the difference of two readings has a meaning. */
export const uptime: Effect.Effect<number> = Effect.map(Clock.monotonicTimeNanos, (nanos) => Number(nanos / 1_000_000n))
