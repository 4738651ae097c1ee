/** Prints a share from 0 to 1 in percent. Only none and all are printed as 0 % and 100 %. */
export const shareText = (share: number): string => {
  const percent = 100 * share
  if (percent > 0 && percent < 0.01) return "< 0.01 %"
  if (percent < 1) return `${Number(percent.toPrecision(1))} %`
  return `${share < 1 ? Math.min(Math.round(percent), 99) : 100} %`
}
