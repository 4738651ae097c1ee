import { execFileSync } from "node:child_process"
import { assert, it } from "vitest"
import { shellCommand } from "../../src/domain/ShellCommand.ts"

it("a shell reads each word of a printed command unchanged", () => {
  const words = ["prover.json", "my prover.json", "Bob's", "$HOME", "~", "*", "a;b", ""]
  const command = shellCommand("printf", "%s|", ...words).slice(1, -1)
  assert.strictEqual(execFileSync("sh", ["-c", command], { encoding: "utf8" }), `${words.join("|")}|`)
})
