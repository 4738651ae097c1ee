/**
 * A rig measures or tests the rules that its `rollup.json` names, and no others. So it has a fund only with a section
 * `market`, and led runs only with `ledRuns`.
 */
export const withStatedMarket = <Fields extends { readonly market?: unknown }>(fields: Fields): object => {
  const { market = "none" } = fields
  return { ...fields, market: typeof market === "object" ? { ledRuns: false, ...market } : market }
}
