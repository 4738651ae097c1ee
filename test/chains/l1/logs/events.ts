/** Settlements, credits and claims as the log readers decode them, with only the fields that a proof reads. */
export const account = "the account"

export const tipAt = (number) => ({ number, hash: `hash ${number}` })

export const update = (block, from, to) => ({ _tag: "StateUpdated", at: { block }, from: tipAt(from), to: tipAt(to) })
export const resumption = (block, to) => ({ _tag: "Resumed", at: { block }, to: tipAt(to) })
export const credit = (block, amount, to = account) => ({ _tag: "Credited", at: { block }, account: to, amount })
export const claim = (block, amount, by = account) => ({ _tag: "Claimed", at: { block }, account: by, amount })
export const skipped = (block) => ({ _tag: "LogsSkipped", at: { block } })

export const between = (events, from, to) => events.filter(({ at }) => at.block >= from && at.block <= to)
