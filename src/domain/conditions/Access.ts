/**
 * Explains the HTTP refusals of a JSON-RPC server, be it a provider of L1 or a node of the L2.
 */

/**
 * The cure if a server refuses all requests of this caller. Undefined for any other failure.
 *
 * @param url names the setting, like "the provider's URL"
 */
export const accessCure = (reason: string, url: string): string | undefined => {
  if (/status 403\b.*(invalid host|host not authori)/i.test(reason)) {
    return `Allow the host name of ${url} in its client, as with geth's --http.vhosts`
  }
  if (/status 40[13]\b.*(missing token|\bJWT\b|authorization header is missing)/i.test(reason)) {
    return `This port seems to be that of the Engine API. Put the client's port for JSON-RPC, usually 8545, into ${url}`
  }
  if (/status (401|407)\b/.test(reason)) return `Check the password or API key in ${url}`
  if (/status 403\b/.test(reason)) return "Check the provider's API key, its plan, and which callers it allows"
  const isOtherService = /status (40[45]|426)\b|not with JSON-RPC|status (200|400), and no JSON-RPC/.test(reason)
  return isOtherService ? `Check the port and the path in ${url}` : undefined
}
