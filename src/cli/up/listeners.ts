/**
 * Where the servers of `lignum up` listen.
 */

/** For a server that others reach under this name. Only a name for loopback keeps it there. */
export const listenerFor = (name: string): string => {
  const bare = name.replace(/[[\]]/g, "").replace(/^localhost$/, "127.0.0.1")
  if (/^(127\.[\d.]+|::1)$/.test(bare)) return bare
  return bare.includes(":") ? "::" : "0.0.0.0"
}

export const withPort = (host: string, port: number): string => `${host.includes(":") ? `[${host}]` : host}:${port}`
