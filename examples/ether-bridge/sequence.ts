/**
 * The sequencer: `node sequence.ts ENGINE_URL FEE_RECIPIENT` makes a block from geth's pool every two seconds.
 */
import { repeat } from "./bridge.ts"
import { engineAt, makeBlock } from "./engine.ts"

const [url, feeRecipient] = process.argv.slice(2)
const engine = engineAt(url!)

await repeat(async () => {
  const { number, transactions } = await makeBlock(engine, "blocks", feeRecipient!, 1_500)
  return transactions > 0 && `made block ${number}. Transactions: ${transactions}`
})
