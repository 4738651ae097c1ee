/**
 * Fetches the parts that a witness lacks from the rollup's ledger.
 */
import { Effect } from "effect"
import { keccak256 } from "viem/utils"
import { askAny } from "../../chains/ledger/Failover.ts"
import { type Ledger, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { hashesPerRequest } from "../../domain/WitnessParts.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import type { FetchParts } from "../../proofs/command/MissingParts.ts"
import { ProvingFailed } from "../../proofs/ProofSystem.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

/** Fetches witness parts from one server, and returns by hash those that match a requested hash. Fails if none does. */
const askServer = Effect.fnUntraced(function*(
  { name = "the ledger", witnessParts }: Ledger,
  number: BlockNumber,
  hashes: ReadonlyArray<Bytes32>
): Effect.fn.Return<ReadonlyMap<Bytes32, HexBytes>, LedgerUnavailable> {
  const sent = witnessParts === undefined ? [] : yield* witnessParts(number, hashes)
  const named = sent.slice(0, hashes.length).map((part) => [keccak256(part), part] as const)
  const wanted = new Map(named.filter(([hash]) => hashes.includes(hash)))
  if (wanted.size > 0) return wanted
  return yield* new LedgerUnavailable({ number, reason: `${name}: it does not have that part` })
})

/** Fetches parts from the first server that has any. One that sends only some goes last, or it could send one at a time. */
const askServers = Effect.fnUntraced(function*(
  ledger: Ledger,
  number: BlockNumber,
  hashes: ReadonlyArray<Bytes32>
): Effect.fn.Return<ReadonlyMap<Bytes32, HexBytes>, LedgerUnavailable> {
  const ask = (server: Ledger) => Effect.map(askServer(server, number, hashes), (parts) => ({ parts, server }))
  const { parts, server } = yield* askAny(ledger, ask)
  if (hashes.some((hash) => !parts.has(hash))) ledger.servers?.putLast(server)
  return parts
})

/**
 * Creates a fetcher of a witness's missing parts. It retries through a restart of the ledger, and then fails the
 * attempt, because the next one may get a better witness.
 */
export const partsFrom = (ledger: Ledger): FetchParts => ({ number }, hashes) =>
  Effect.flatMap(
    currentBlockNoun,
    ({ one }) =>
      askServers(ledger, number, hashes.slice(0, hashesPerRequest)).pipe(
        retry({ what: `complete the witness of ${one} ${number}`, pause: "3 seconds", times: 5 }),
        Effect.mapError((failure) => {
          const reason = `its witness lacks the part ${hashes[0]}, and no validator sends it (${failure.reason}). ` +
            "Ask the validators to run `lignum check source`"
          return new ProvingFailed({ subject: `${one} ${number}`, reason, retry: true, byLedger: true })
        })
      )
  )
