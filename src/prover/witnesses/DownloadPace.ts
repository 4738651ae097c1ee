/**
 * Tells when a server is late with a witness file. It judges by the bytes that have arrived, because the file's stated
 * size may come from the same server.
 */
import { Effect, Stream } from "effect"
import type { Ledger } from "../../chains/ledger/LedgerSource.ts"

/** A download is on time for `startMillis`, plus the time that its bytes so far take at `bytesPerMilli`. */
const pace = { startMillis: 10_000, bytesPerMilli: 500 }

export class DownloadPace {
  /** The bytes from each server that have not yet extended its time. */
  readonly #uncredited = new Map<Ledger, number>()

  /** Returns a server that counts the bytes of its files. */
  measure(server: Ledger): Ledger {
    const { witnessFile } = server
    if (witnessFile === undefined) return server
    const count = ({ length }: Uint8Array): Effect.Effect<unknown> =>
      Effect.sync(() => this.#uncredited.set(server, (this.#uncredited.get(server) ?? 0) + length))
    return { ...server, witnessFile: (number) => Stream.tap(witnessFile(number), count) }
  }

  /** Waits until a server's download has fallen behind. */
  readonly untilLate = (server: Ledger): Effect.Effect<void> =>
    Effect.gen({ self: this }, function*() {
      for (let millis = pace.startMillis; millis >= 1; millis = this.#takeBytes(server) / pace.bytesPerMilli)
        yield* Effect.sleep(millis)
    })

  /** Returns the bytes from a server since the last call. */
  #takeBytes(server: Ledger): number {
    const bytes = this.#uncredited.get(server) ?? 0
    this.#uncredited.delete(server)
    return bytes
  }
}
