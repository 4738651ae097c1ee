/**
 * Keeps SIGUSR1 from opening this process's debugger, which shows all of its memory. Before Linux 6.12, Landlock lets a
 * confined program send that signal to any process of its user, such as a validator.
 */
export const closeDebugger = (): void => {
  if (process.listenerCount("SIGUSR1") === 0) process.on("SIGUSR1", () => {})
}
