/** News of a devnet with two provers. */
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { narrate } from "../../../src/devnet/demo/Narration.ts"
import { emptyPicture, paint } from "../../../src/devnet/demo/Picture.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { startingState } from "../../prover/api/states.ts"

export const first = toAddress(operatorAccount(0).account.address)
export const second = toAddress(operatorAccount(1).account.address)

export const block = (number, transfers = []) => ({ _tag: "Block", block: { number, header: { number, proverFees: 0n }, transfers } })
export const onL1 = (_tag, facts) => ({ _tag: "OnL1", event: { _tag, ...facts } })
export const stopped = (account, isStopped = true) => ({ _tag: "Switched", account, isStopped })

const node = (account, sections) => ({ _tag: "Node", account, change: { event: "state", data: { ...startingState, ...sections } } })
export const proving = (account, block) => node(account, { work: { running: [{ kind: "block", block, fraction: 0.5 }] } })
export const hasProof = (account, block, prover) => node(account, { forest: { proofs: [{ from: block - 1, provers: [prover] }] } })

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
