import { concat, zeroAddress } from "viem"

/** A STAND-IN for an L1 reader whose registry has only a validator set: that in `l1.seated`, of `l1.scheme`. */
export const seatsReader = (l1) => ({
  getBlockNumber: async () => 1n,
  readContract: async () => concat(l1.seated),
  multicall: async ({ contracts }) => {
    const views = { validatorSet: [0n, BigInt(l1.seated.length)], signatureScheme: l1.scheme ?? zeroAddress }
    return contracts.map(({ functionName }) => ({ result: views[functionName] }))
  }
})
