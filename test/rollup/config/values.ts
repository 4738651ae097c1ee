/** Builds a rollup's values for tables of cases. */
export const gwei = 10n ** 9n
export const ether = 10n ** 18n

const isSection = (value): boolean => value?.constructor === Object && Object.getPrototypeOf(value) === Object.prototype

const withField = (section, [name, ...below], value) => {
  const { [name]: before, ...others } = section ?? {}
  const after = below.length === 0 ? value : withField(before, below, value)
  return after === undefined ? others : { ...others, [name]: after }
}

/** Returns a copy with changes by dotted names. Undefined removes a field. */
export const changed = (values, changes) =>
  Object.entries(changes).reduce((all, [path, value]) => withField(all, path.split("."), value), values)

/** Returns each field that is no section, with its dotted name. */
export const leavesOf = (values, prefix = "") =>
  Object.entries(values).flatMap(([name, value]) => {
    return isSection(value) ? leavesOf(value, `${prefix}${name}.`) : [[prefix + name, value]]
  })
