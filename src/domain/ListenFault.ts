/**
 * Explains why a program cannot listen on a port, and decides whether its service manager should start it again.
 *
 * An address that the machine lacks has two causes, which look the same: a typing mistake, and a network that comes up
 * after the program, as a VPN does at a boot. The second ends by itself, so the program exits with 1, and its message
 * names both. All other causes need the operator.
 */

/** The system's error codes for an IP address that the machine lacks, and for a host name that does not resolve. */
const missingAddress = /EADDRNOTAVAIL|ENODEV|ENOTFOUND|EAI_AGAIN/

/**
 * Returns the exit code after a failure to listen: 1 if the address may still come up, and 2 if the operator must act.
 *
 * @param reason the system's error, with its code
 */
export const listenExitCode = (reason: string): 1 | 2 => missingAddress.test(reason) ? 1 : 2

/**
 * Says why the program cannot listen on a port.
 *
 * @param port such as "port 7710 of 127.0.0.1"
 */
export const listenProblem = (port: string, reason: string): string => {
  if (reason.includes("EADDRINUSE")) return `${port} is in use`
  if (missingAddress.test(reason))
    return `cannot listen on ${port}, because this machine does not have that address (${reason})`
  if (reason.includes("EACCES")) return `cannot listen on ${port}, because this user lacks the permission`
  if (reason.includes("EAFNOSUPPORT")) return `cannot listen on ${port}, because this machine has no IPv6`
  return `cannot listen on ${port} (${reason})`
}

/**
 * Says what to do about a failure to listen, as a clause.
 *
 * @param setting where the operator chooses the port, such as "in `api.port`"
 */
export const listenCure = (reason: string, setting?: string): string => {
  const forPort = setting === undefined ? "" : ` ${setting}`
  const forHost = forPort.replace(".port`", ".host`")
  if (reason.includes("EADDRINUSE"))
    return `stop the process that uses it, or choose another port${forPort} (0 picks a free one)`
  if (missingAddress.test(reason)) {
    return `check the address${forHost} for a typing mistake. If it belongs to a network that comes up late, such as a VPN, ` +
      "start the program again then. The shipped systemd units do that by themselves"
  }
  if (reason.includes("EACCES")) return `choose a port from 1024 on${forPort}`
  if (reason.includes("EAFNOSUPPORT")) return `choose an IPv4 address${forHost}`
  return `choose another address or port${forPort} (port 0 picks a free one)`
}
