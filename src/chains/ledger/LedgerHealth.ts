/**
 * Asks a ledger's servers whether they and the L2 are alive. The answer is a server's word, so it is only for display.
 */
import { Effect, Schema } from "effect"
import type { HttpClient } from "effect/http"
import { Header } from "../../domain/Block.ts"
import { askJson, layerHttp } from "./RemoteLedger.ts"

/** What a validator adds to its sign of life. A sequencer's ledger tells none of it. */
export interface LedgerHealth {
  /** Whether the validator cannot read its L2 node. */
  readonly isSourceDown?: boolean
  readonly newestBatch?: number
  /** The milliseconds until the oldest unsettled batch should settle. Negative if it is overdue. */
  readonly dueIn?: number
}

/** The part of a validator's `/status` that is needed here. */
const ValidatorStatus = Schema.Struct({
  alarms: Schema.Array(Schema.Struct({ code: Schema.String })),
  isStale: Schema.Boolean,
  rollup: Schema.NullOr(Schema.Struct({ progress: Schema.Struct({ dueIn: Schema.optionalKey(Schema.Finite) }) })),
  validator: Schema.optionalKey(Schema.Struct({ newestBatch: Schema.Int }))
})

type Asked = Effect.Effect<LedgerHealth, unknown, HttpClient.HttpClient>

/**
 * Fetches a validator's `/status`, and returns whether its L2 node is down, its newest batch and when settlement is
 * due.
 */
const askStatus = (server: string): Asked =>
  Effect.map(askJson(server, "status", ValidatorStatus), ({ alarms, isStale, rollup, validator }) => ({
    isSourceDown: alarms.some(({ code }) => code === "SourceDown"),
    ...validator,
    ...!isStale && rollup?.progress
  }))

/** Checks that a server answers `/genesis` with a header, and returns a health report without details. */
const askGenesis = (server: string): Asked => Effect.as(askJson(server, "genesis", Header), {})

/** The milliseconds after which the next server is asked, too. All are asked within `maxSpread`. */
const stagger = { usual: 500, maxSpread: 2_000 }

/** Returns the first answer of a server that can read the L2, or else of any server. Fails if none answers. */
export const fetchLedgerHealth = (
  servers: ReadonlyArray<string>,
  hasSource: boolean
): Effect.Effect<LedgerHealth, unknown> =>
  Effect.suspend(() => {
    let withoutSource: LedgerHealth | undefined
    const ask = Effect.fnUntraced(function*(server: string, index: number) {
      yield* Effect.sleep(index * Math.min(stagger.usual, stagger.maxSpread / servers.length))
      const asking = hasSource ? Effect.catch(askStatus(server), () => askGenesis(server)) : askGenesis(server)
      const health = yield* Effect.timeout(asking, "5 seconds")
      return health.isSourceDown ? yield* Effect.fail(withoutSource = health) : health
    })
    return Effect.catch(Effect.raceAll(servers.map(ask)), (error) => {
      return withoutSource === undefined ? Effect.fail(error) : Effect.succeed(withoutSource)
    })
  }).pipe(Effect.provide(layerHttp))
