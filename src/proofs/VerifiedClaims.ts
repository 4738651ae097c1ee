/**
 * The maximum number of cached claims.
 */
const remembered = 4_096

/** Remembers the newest verified claims, so that they are not verified again. Equal texts are equal claims. */
export class VerifiedClaims {
  readonly #texts = new Set<string>()

  /** Whether a claim is among the cached verified ones. */
  has(text: string): boolean {
    return this.#texts.has(text)
  }

  /** Caches a claim as verified, and evicts the oldest one beyond 4,096. */
  add(text: string): void {
    this.#texts.delete(text)
    this.#texts.add(text)
    if (this.#texts.size > remembered) this.#texts.delete(this.#texts.values().next().value!)
  }

  /** Forgets all cached claims, so that they are verified again. */
  clear(): void {
    this.#texts.clear()
  }
}
