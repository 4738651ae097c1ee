/** News of a devnet with two provers. */
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { narrate } from "../../../src/devnet/demo/Narration.ts"
import { emptyPicture, paint } from "../../../src/devnet/demo/Picture.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { startingState } from "../../prover/api/states.ts"

export const first = toAddress(operatorAccount(0).account.address)
export const second = toAddress(operatorAccount(1).account.address)

export const block = (number, transfers = [], header = {}) => ({
  _tag: "Block",
  block: {
    number,
    header: {
      number,
      proverFees: 0n,
      proverGasUsed: 11_000n,
      proverPrice: 20n * 10n ** 9n,
      signalMultiplier: 10n ** 6n,
      ...header
    },
    transfers
  }
})
export const onL1 = (_tag, facts) => ({ _tag: "OnL1", event: { _tag, ...facts } })
export const stopped = (account, isStopped = true) => ({ _tag: "Switched", account, isStopped })

const node = (account, sections) => ({
  _tag: "Node",
  account,
  change: { event: "state", data: { ...startingState, ...sections } }
})
export const proving = (account, block) =>
  node(account, { work: { running: [{ kind: "block", block, fraction: 0.5 }] } })

/** A proof of the blocks after `from`, one for each prover. */
export const proof = (from, ...provers) => ({ id: `${from} ${provers}`, from, to: from + provers.length, provers })
export const hasForest = (account, proofs, heaviest = []) =>
  node(account, { forest: { proofs, heaviest: heaviest.map(({ id }) => id) } })
export const hasProof = (account, block, prover) => hasForest(account, [proof(block - 1, prover)])
export const merged = (maker, { from, id, to }) => ({ _tag: "Merged", id, proof: { from, to, maker } })

/** Returns the picture after the news, and all that was told. */
export const play = (...news) => {
  let picture = emptyPicture([{ name: "prover-1", account: first }, { name: "prover-2", account: second }])
  const told = news.flatMap((item) => {
    const before = picture
    picture = paint(before, item)
    return narrate(before, item, picture).map(({ text }) => text)
  })
  return { picture, told }
}
