/**
 * Reads a visitor's keys from the terminal.
 */
import { Effect, Option, Queue, type Scope, Terminal } from "effect"
import { spawnSync } from "node:child_process"

/** The terminal suspends a background job that reads from it, such as a command under `timeout`. */
export const mayReadKeys = (): boolean => {
  if (!process.stdin.isTTY) return false
  const { stdout } = spawnSync("ps", ["-o", "pgid=", "-o", "tpgid=", "-p", String(process.pid)], { encoding: "utf8" })
  const [own, foreground] = stdout?.match(/\d+/g) ?? []
  return own === foreground
}

/** The end of the input is no wish to quit, because a script's terminal may have no input at all. */
export const readKeys = Effect.fnUntraced(function*(
  press: (key: string) => Effect.Effect<void>
): Effect.fn.Return<"quit" | "ended", never, Terminal.Terminal | Scope.Scope> {
  const keys = yield* (yield* Terminal.Terminal).readInput
  while (true) {
    const typed = yield* Effect.option(Queue.take(keys))
    if (Option.isNone(typed)) return "ended"
    const { ctrl, name } = typed.value.key
    if (ctrl ? name === "c" : name === "q" || name === "escape") return "quit"
    if (!ctrl) yield* press(name)
  }
}, Effect.scoped)
