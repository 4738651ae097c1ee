/**
 * Something that reads what comes from outside, with what the node does with it first.
 */
import { Cause, Effect, Exit, Logger, type Scope } from "effect"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import type { Json } from "./Json.ts"

export interface Decoder {
  /** For the command line. */
  readonly name: string
  /** Who can write what it reads, and where. */
  readonly source: string
  /** Whether it waits for sockets or files of this machine; if not, its time is virtual. */
  readonly real?: boolean
  readonly open: Effect.Effect<Target, never, Scope.Scope>
}

export interface Target {
  /** Valid messages. Cases are made by changing them. Where a message counts once, there are many, all alike. */
  readonly samples: ReadonlyArray<unknown>
  /** Messages that were defects once. They are the first cases. */
  readonly mended?: ReadonlyArray<unknown>
  /** Values that mean something to this decoder and are in no sample. */
  readonly words?: ReadonlyArray<unknown>
  /** The bytes of a message; JSON in UTF-8 unless told. */
  readonly write?: (message: Json) => Uint8Array
  /** Bytes that a case may have, roughly; 128 KiB unless told. */
  readonly longest?: number
  /**
   * Decodes a message, and does with it what the node does first. It fails with an error that is declared when it
   * refuses the message. Everything else that is not a success is a defect.
   */
  readonly use: (bytes: Uint8Array) => Effect.Effect<unknown, unknown>
}

const awaited: Array<Promise<void>> = []

const outside = async (): Promise<void> => {
  while (awaited.length > 0) await awaited.shift()
}

/** Waits for work of the real event loop. Virtual time stands still meanwhile. */
export const inRealTime = <A>(work: () => Promise<A>): Effect.Effect<A> =>
  Effect.callback((resume) => {
    awaited.push(work().then((value) => resume(Effect.succeed(value)), (error) => resume(Effect.die(error))))
  })

/** Opens a decoder for a program. What it logs is not what is looked at. */
export const withTarget = async <A>(
  { name, open, real = false }: Decoder,
  program: (target: Target) => Effect.Effect<A>
): Promise<A> => {
  const whole = Effect.scoped(Effect.flatMap(open, program)).pipe(Effect.provide(Logger.layer([])))
  const exit = await (real ? Effect.runPromiseExit(whole) : runVirtual(whole, { seed: name, outside }))
  if (Exit.isSuccess(exit)) return exit.value
  throw Cause.squash(exit.cause)
}
