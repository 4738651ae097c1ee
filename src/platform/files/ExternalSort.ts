/**
 * Sorts more strings than fit in memory, in the order of `Array.prototype.sort`, and keeps duplicates.
 *
 * It is an external merge sort. Whenever it holds enough strings, it writes them to a file as a sorted run. In the end
 * it merges the runs, and holds one page of each. With the default sizes, that is about 1 % of the strings.
 */
import { Effect, Order, type Scope, Stream } from "effect"
import { deserialize, serialize } from "node:v8"
import TinyQueue from "tinyqueue"
import type { WriteFailed } from "./HashedFile.ts"
import { ScratchFile } from "./ScratchFile.ts"

/** The sizes of a sorted run and of one page of it, in bytes. */
export interface SortSizes {
  readonly run: number
  readonly page: number
}

type Page = ReadonlyArray<string>
type Step<A = void> = Effect.fn.Return<A, WriteFailed>

interface Run {
  /** The page in memory, and the place of its next string. */
  page: Page
  at: number
  /** Where the file has the further pages, the last one first. */
  readonly stored: Array<{ readonly start: number; readonly length: number }>
}

const defaultSizes: SortSizes = { run: 2 ** 24, page: 2 ** 17 }

/** Estimates the bytes that a string takes in memory. */
const bytesOf = (text: string): number => text.length + 32

/** Splits strings into consecutive pages, each of which ends once it reaches `pageBytes`. */
function* pagesOf(texts: Page, pageBytes: number): Generator<Page> {
  for (let start = 0, end = 0; start < texts.length; start = end) {
    for (let bytes = 0; end < texts.length && bytes < pageBytes; end++) bytes += bytesOf(texts[end]!)
    yield texts.slice(start, end)
  }
}

export class ExternalSort {
  readonly #file: ScratchFile
  readonly #sizes: SortSizes
  readonly #runs = new TinyQueue<Run>([], (one, other) => Order.String(one.page[one.at]!, other.page[other.at]!))
  #held: Array<string> = []
  #heldBytes = 0

  private constructor(file: ScratchFile, sizes: SortSizes) {
    this.#file = file
    this.#sizes = sizes
  }

  /** Creates an empty sort that spills to a scratch file in `folder`. The file is freed when the scope closes. */
  static in(folder: string, sizes: SortSizes = defaultSizes): Effect.Effect<ExternalSort, never, Scope.Scope> {
    return Effect.map(ScratchFile.in(folder), (file) => new ExternalSort(file, sizes))
  }

  /**
   * Adds strings. If the strings from earlier calls fill a run, it first writes those to disk. So a sort with only one
   * call never writes.
   */
  readonly add = Effect.fnUntraced(function*(this: ExternalSort, texts: Page): Step {
    if (this.#heldBytes >= this.#sizes.run) yield* this.#storeRun()
    for (const text of texts) {
      this.#held.push(text)
      this.#heldBytes += bytesOf(text)
    }
  })

  /** All strings in order, in pages that are never empty. It can be read once, after the last `add`. */
  readonly sorted: Stream.Stream<Page, WriteFailed> = Stream.suspend(() => {
    const page = this.#takeHeld()
    if (page.length > 0) this.#runs.push({ page, at: 0, stored: [] })
    return Stream.unfold(undefined, () => {
      if (this.#runs.length === 0) return Effect.as(this.#file.clear, undefined)
      return Effect.map(this.#mergePage(), (merged) => [merged, undefined] as const)
    })
  })

  /** Empties the in-memory buffer, and returns its strings sorted. */
  #takeHeld(): Page {
    const held = this.#held
    this.#held = []
    this.#heldBytes = 0
    return held.sort()
  }

  /** Sorts the held strings, and writes them to the file as one run. Its first page stays in memory. */
  readonly #storeRun = Effect.fnUntraced(function*(this: ExternalSort): Step {
    const [first = [], ...others] = pagesOf(this.#takeHeld(), this.#sizes.page)
    const stored: Run["stored"] = []
    for (const page of others) {
      const bytes = serialize(page)
      stored.unshift({ start: this.#file.size, length: bytes.length })
      yield* this.#file.append(bytes)
    }
    this.#runs.push({ page: first, at: 0, stored })
  })

  /** Takes the next page of strings, in order, from all runs. */
  readonly #mergePage = Effect.fnUntraced(function*(this: ExternalSort): Step<Page> {
    const merged: Array<string> = []
    for (let bytes = 0; bytes < this.#sizes.page && this.#runs.length > 0;) {
      const run = this.#runs.pop()!
      const text = run.page[run.at++]!
      merged.push(text)
      bytes += bytesOf(text)
      if (run.at === run.page.length) {
        const next = run.stored.pop()
        if (next === undefined) continue
        run.page = deserialize(yield* this.#file.read(next.start, next.length)) as Page
        run.at = 0
      }
      this.#runs.push(run)
    }
    return merged
  })
}
