/**
 * Caches the results of a pure function by a name for its arguments.
 *
 * @param most number of results at which the cache is emptied
 */
export const memoize = <Arguments extends ReadonlyArray<unknown>, A extends {}>(
  run: (...args: Arguments) => A,
  nameOf: (...args: Arguments) => string,
  most = 1_000
): (...args: Arguments) => A => {
  const known = new Map<string, A>()
  return (...args) => {
    const name = nameOf(...args)
    const cached = known.get(name)
    if (cached !== undefined) return cached
    if (known.size >= most) known.clear()
    const result = run(...args)
    known.set(name, result)
    return result
  }
}
