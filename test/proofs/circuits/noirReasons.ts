/**
 * Why the Noir circuit refuses a block that the circom circuit refuses at a line of its source.
 */
const leaf = "the leaf is not in the tree"
const range = "call to assert_max_bit_size"
const path = "Field failed to decompose"
const bit = "does not match the specified type"
const signature = "the signature is invalid"

export const noirReasons: Readonly<Record<string, string>> = {
  "senderUpdate.top <== state;": leaf,
  "recipientUpdate.top <== senderUpdate.newTop;": leaf,
  "parentOpening.blockHash === parentHash;": "the parent header does not match",
  "blockOpening.blockHash === blockHash;": "the header does not match",
  "parentHeader[HEADER_STATE_ROOT()] === stateBefore.out;": "the state before does not match",
  "header[HEADER_STATE_ROOT()] === stateAfter.out;": "the state after does not match",
  "header[HEADER_TRANSACTIONS_ROOT()] === transactions.root;": "the transactions root does not match",
  "header[HEADER_NUMBER()] === parentHeader[HEADER_NUMBER()] + 1;": "the number does not follow",
  "header[HEADER_PARENT_HASH()] === parentHash;": "the header names another parent",
  "header[HEADER_PROVER_GAS_USED()] === proverGas;": "prover gas does not match",
  "header[HEADER_PROVER_FEES()] === proverFees;": "prover fees do not match",
  "proverGas === transferGas * used;": "prover gas does not match",
  "proverFees === proverGas * header[HEADER_PROVER_PRICE()];": "prover fees do not match",
  "priceBits.in <== header[HEADER_PROVER_PRICE()];": range,
  "enabled * (enabled - 1) === 0;": bit,
  "recipientCreated * (recipientCreated - 1) === 0;": bit,
  "recipientCreated * recipientBalance === 0;": "a new account has a balance",
  "recipientCreated * recipientNonce === 0;": "a new account has a nonce",
  "(1 - isz.out)*enabled === 0;": signature,
  "isZero.out*enabled === 0;": signature,
  "compConstant.out*enabled === 0;": range,
  "keyOnCurve.y <== publicKey[1];": "the key is not on the curve",
  "noncePointOnCurve.y <== signatureR8[1];": "R8 is not on the curve",
  "fromBits.in <== from;": path,
  "toBits.in <== to;": path,
  "amountBits.in <== amount;": range,
  "maxProverFeeBits.in <== maxProverFee;": range,
  "nonceBits.in <== nonce;": range,
  "feeWithinCap.in <== maxProverFee - fee;": range,
  "senderBalanceBits.in <== senderBalanceAfter;": range,
  "recipientBalanceBits.in <== recipientBalanceAfter;": range
}
