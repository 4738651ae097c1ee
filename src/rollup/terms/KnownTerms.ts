/**
 * The terms as a running program knows them. It follows `terms.json` without a restart.
 *
 * Invariant: the list only grows. A file that is half written, deleted, older or edited changes nothing, and raises
 * `TermsUnusable`. Otherwise a restored backup would take a validator out of the quorum.
 */
import { Duration, Effect, type Scope } from "effect"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { rulesAt, startsWith, type TermChanges } from "../../domain/source/Terms.ts"
import { followFile } from "../../platform/config/FollowedFile.ts"
import type { TermsReader } from "./TermsFile.ts"

export interface FollowOptions {
  /** What the program knew before its start. */
  readonly stored?: TermChanges
  /** Whether the program also learns changes elsewhere, so that its file may be older. */
  readonly mayLag?: boolean
}

export class KnownTerms {
  readonly first: RollupConfig
  /** The known changes of terms. Each change replaces the array. */
  changes: TermChanges
  /** Whether `terms.json` has had all of `changes`, so that none of them is only learnt. */
  isAccepted: boolean

  private constructor(first: RollupConfig, changes: TermChanges) {
    this.first = first
    this.changes = changes
    this.isAccepted = changes.length === 0
  }

  /** Reads now, and then every few seconds until the scope closes. */
  static readonly follow = Effect.fnUntraced(function*(
    first: RollupConfig,
    read: TermsReader,
    { mayLag = false, stored = [] }: FollowOptions = {}
  ): Effect.fn.Return<KnownTerms, never, Scope.Scope> {
    const terms = new KnownTerms(first, stored)
    const take = (file: TermChanges): Effect.Effect<string | undefined> => Effect.sync(() => terms.#take(file, mayLag))
    yield* followFile({ name: "the terms", read, take, alarm: (reason) => ({ _tag: "TermsUnusable", reason }) })
    return terms
  })

  /** Adopts a list of changes if it extends the known one. */
  learn(changes: TermChanges): void {
    if (changes.length <= this.changes.length || !startsWith(changes, this.changes)) return
    this.changes = changes
    this.isAccepted = false
  }

  /** The rollup's values after a checkpoint. If `blockTime` changes before the next one, the longer time counts. */
  after(checkpoint: number): RollupConfig {
    const next = rulesAt(this.first, this.changes, checkpoint + 1)
    const last = rulesAt(this.first, this.changes, checkpoint + next.checkpointInterval)
    return { ...next, blockTime: Duration.max(next.blockTime, last.blockTime) }
  }

  /** Adopts the file's changes if they extend the known ones, and returns what is wrong with the file, if anything. */
  #take(file: TermChanges, mayLag: boolean): string | undefined {
    this.learn(file)
    this.isAccepted ||= startsWith(file, this.changes)
    if (!startsWith(this.changes, file)) return "terms.json alters an earlier change, but its list may only grow"
    const lacking = mayLag ? undefined : this.changes[file.length]
    return lacking && `terms.json is missing, or no longer has the change from batch ${lacking.fromBatch} on`
  }
}
