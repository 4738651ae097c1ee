/**
 * The environment variables that a person has set.
 *
 * Kubernetes gives each pod variables for every Service of its namespace, which begin with the Service's name. A
 * Service that is called after lignum would so cause unknown variables, and `lignum-api` would even set
 * `LIGNUM_API_PORT` to `tcp://…`.
 */
const serviceLink = /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?$/

/** Whether an environment variable has the form of those that Kubernetes injects for a Service. */
const isServiceLink = ([name, value = ""]: readonly [string, string | undefined]): boolean =>
  serviceLink.test(name) || (name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(value))

/** Removes the quotes around a value. A shell removes them itself, but Docker's `--env-file` does not. */
const unquoted = (value: string): string => /^\s*(["'])((?:(?!\1).)*)\1\s*$/s.exec(value)?.[2] ?? value

/** A variable's value, without quotes or spaces around it. An empty one counts as not set. */
export const readVariable = (name: string): string | undefined => unquoted(process.env[name] ?? "").trim() || undefined

/** This process's variables, without those of Kubernetes' Services. */
export const ownVariables = (): NodeJS.ProcessEnv => {
  const own = Object.entries(process.env).filter((each) => !isServiceLink(each))
  return Object.fromEntries(own.map(([name, value = ""]) => [name, unquoted(value)]))
}
