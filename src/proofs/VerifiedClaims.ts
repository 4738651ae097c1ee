/**
 * The maximum number of cached claims.
 */
const remembered = 4_096

/** Remembers the newest verified claims, so that they are not verified again. Equal texts are equal claims. */
export class VerifiedClaims {
  readonly #texts = new Set<string>()

  has(text: string): boolean {
    return this.#texts.has(text)
  }

  add(text: string): void {
    this.#texts.delete(text)
    this.#texts.add(text)
    if (this.#texts.size > remembered) this.#texts.delete(this.#texts.values().next().value!)
  }

  clear(): void {
    this.#texts.clear()
  }
}
