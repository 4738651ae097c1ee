/**
 * Finds the objections to installing the pending successor, for a watcher.
 *
 * A watcher may run through several upgrades with its first `join.json`. So it records each `StateUpdate` contract's
 * keys while they are on, and uses the file only for a verifier that it has never seen on.
 */
import type { Hex, PublicClient } from "viem"
import type { JoinFile } from "../../chains/JoinFile.ts"
import {
  readEnabledVerifiers,
  noObjections,
  type Objections,
  readObjections,
  type SystemKeys,
  systemsOf
} from "../../chains/l1/contracts/Objections.ts"
import type { Address } from "../../domain/Hash.ts"
import type { WatchedState } from "./WatchedState.ts"

export class SuccessorWatch {
  readonly #client: PublicClient
  readonly #stated: () => JoinFile
  #active: { readonly stateUpdate: Address; readonly keys: ReadonlyMap<number, Hex | null> } | undefined

  constructor(client: PublicClient, stated: () => JoinFile) {
    this.#client = client
    this.#stated = stated
  }

  /** Reads the objections. It calls L1 only the first time, after an installation, and while a successor is pending. */
  async read({ stateUpdate, successor }: WatchedState, block: bigint): Promise<Objections> {
    const at = { registry: this.#stated().registry, block }
    if (this.#active?.stateUpdate !== stateUpdate) {
      const on = await readEnabledVerifiers(this.#client, at, stateUpdate)
      this.#active = { stateUpdate, keys: new Map(on.map(({ id, keys }) => [id, keys])) }
    }
    if (successor === null) return noObjections
    return readObjections(this.#client, { ...at, active: stateUpdate, successor: successor.contract }, this.#systems())
  }

  /** Lists join.json's proof systems, with the keys that were read from the active contract taking precedence. */
  #systems(): ReadonlyArray<SystemKeys> {
    const systems = new Map(systemsOf(this.#stated()).map((each) => [each.id, each]))
    for (const [id, keys] of this.#active!.keys) {
      systems.set(id, { id, keys, system: systems.get(id)?.system ?? String(id) })
    }
    return [...systems.values()]
  }
}
