/**
 * The flags that a rollup's servers share: where they listen, and how they log.
 */
import { Flag } from "effect/cli"
import * as Shared from "./sharedFlags.ts"

export const hostFlag: Flag.Flag<string> = Flag.String("host").pipe(
  Flag.withDescription("Listen at this address (default: 127.0.0.1)"),
  // Node takes an empty host for all addresses, and an unset variable of the shell gives one.
  Flag.filter((host) => host.trim() !== "", () => "an address, such as 127.0.0.1 or 0.0.0.0")
)

export const portFlag: Flag.Flag<number> = Flag.Int("port").pipe(
  Flag.filter((port) => port >= 0 && port <= 65_535, () => "a port from 0 to 65535")
)

export const hostNamesFlag: Flag.Flag<ReadonlyArray<string>> = Flag.String("host-name").pipe(
  Flag.withDescription("Also answer to this name, such as a proxy's. Repeat it for more"),
  Flag.atLeast(0)
)

interface ServerFlags {
  readonly host: Flag.Flag<string>
  readonly port: Flag.Flag<number>
  readonly json: Flag.Flag<boolean>
}

/** Makes a server's `--host` (default 127.0.0.1), `--port` (default `port`) and `--json` flags. */
export const serverFlags = (port: number): ServerFlags => ({
  host: Flag.withDefault(hostFlag, "127.0.0.1"),
  port: portFlag.pipe(
    Flag.withDescription(`Listen at this port; 0 picks a free one (default: ${port})`),
    Flag.withDefault(port)
  ),
  json: Shared.json("Log as JSON lines to standard output")
})
