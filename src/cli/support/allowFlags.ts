/**
 * Flags that allow a confined proving program more, for commands that can run one without a `prover.json`.
 */
import { type Command, Flag } from "effect/cli"
import { resolve } from "node:path"
import { ProgramPort } from "../../platform/process/confinement/Ports.ts"

type List = Flag.Flag<ReadonlyArray<string>>

/** Makes a repeatable string flag, whose value is the list of all values given. */
const list = (name: string, description: string): List =>
  Flag.String(name).pipe(Flag.withDescription(`${description}; repeatable`), Flag.atLeast(0))

/** Makes a list flag resolve each of its values to an absolute path. */
const paths = (flag: List): List => Flag.map(flag, (given) => given.map((path) => resolve(path)))

export const allowFlags = {
  allowRead: paths(list("allow-read", "Let the proving program read this path")),
  allowWrite: paths(list("allow-write", "Let the proving program write to this path")),
  allowVariables: list("allow-variable", "Pass this variable to the proving program"),
  allowPorts: Flag.Int("allow-port").pipe(
    Flag.withSchema(ProgramPort),
    Flag.withDescription("Let the proving program use this TCP port; repeatable"),
    Flag.atLeast(0)
  )
}

export type Allowed = Command.Command.Config.Infer<typeof allowFlags>
