/**
 * Scans a stream of frames, each preceded by its length as an unsigned varint, without buffering. It checks the
 * announced lengths and whether a frame is incomplete.
 */

/** A frame announces more than the allowed length. */
export class FrameTooLong extends Error {
  override readonly name = "FrameTooLong"
}

export class FrameScanner {
  readonly #longest: number
  /** Remaining bytes of the current frame. Undefined while its length is being read. */
  #left: number | undefined
  #length = 0
  #shift = 0

  /** @param longest the largest frame, in bytes */
  constructor(longest: number) {
    this.#longest = longest
  }

  /** Whether a frame is incomplete. */
  get inside(): boolean {
    return this.#left !== undefined || this.#shift > 0
  }

  /**
   * Scans the next bytes. Throws `FrameTooLong` as soon as a frame announces too much. Returns the number of frames
   * that these bytes complete.
   */
  push(bytes: Uint8Array): number {
    let ended = 0
    for (let at = 0; at < bytes.length;) {
      if (this.#left === undefined) {
        const byte = bytes[at++]!
        this.#length += (byte & 0x7f) * 2 ** this.#shift
        this.#shift += 7
        if (this.#length > this.#longest || this.#shift > 35)
          throw new FrameTooLong(`a frame of at least ${this.#length} bytes`)
        if ((byte & 0x80) !== 0) continue
        this.#left = this.#length
        this.#length = 0
        this.#shift = 0
      }
      const taken = Math.min(this.#left, bytes.length - at)
      at += taken
      this.#left -= taken
      if (this.#left > 0) continue
      this.#left = undefined
      ended++
    }
    return ended
  }
}
