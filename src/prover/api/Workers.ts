interface Work {
  readonly hosts: ReadonlyArray<{ readonly slots: number; readonly forUpdates?: number }>
  readonly running: ReadonlyArray<{ readonly kind: string }>
}

/** Counts the configured workers and the busy ones. The slots that are reserved for final proofs do not count. */
export const countWorkers = ({ hosts, running }: Work): { readonly all: number; readonly busy: number } => {
  const all = hosts.reduce((sum, { forUpdates = 0, slots }) => sum + slots - forUpdates, 0)
  return { all, busy: Math.min(all, running.filter(({ kind }) => kind !== "submission").length) }
}
