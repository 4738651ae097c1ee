/**
 * Prepares what a rollup's server tells strangers about itself.
 */
import { urlsOf } from "../../chains/l1/Providers.ts"
import { serversOf } from "../../chains/ledger/Heights.ts"
import { makePublicText } from "../../platform/errors/PublicText.ts"
import type { ShownAlarm } from "../../platform/monitor/Health.ts"
import type { Status } from "./Status.ts"
import type { WatchOptions } from "./Watcher.ts"

export type Redact = (text: string) => string

/** Returns a function that removes this machine's hosts, ports and paths. `post` serves only its operator. */
export const redactionFor = ({ join, program, running, url }: WatchOptions): Redact => (text) => {
  if (program === "post") return text
  return makePublicText({ own: urlsOf(url), published: serversOf(running?.join ?? join) })(text)
}

const redactAlarm = (alarm: ShownAlarm, redact: Redact): ShownAlarm => ({
  ...alarm,
  message: redact(alarm.message),
  cure: redact(alarm.cure)
})

export const redactStatus = (status: Status, redact: Redact): Status => ({
  ...status,
  verdict: { ...status.verdict, text: redact(status.verdict.text) },
  alarms: status.alarms.map((alarm) => redactAlarm(alarm, redact))
})
