/** The version of Landlock that added each ability. The comments have the release of Linux. */
export const addedIn = {
  /** 5.19: files move between folders. */
  moves: 2,
  /** 6.2 */
  truncation: 3,
  /** 6.7: single TCP ports. */
  ports: 4,
  /** 6.10 */
  deviceControl: 5,
  /** 6.12: abstract Unix sockets, and signals to other processes. */
  scopes: 6,
  /** 7.1: single Unix sockets with a path. */
  sockets: 9
} as const
