/**
 * Everything that reads what comes from outside. To add a decoder, write it beside the others and name it here.
 */
import type { Decoder } from "./Decoder.ts"
import { ceremonyFile } from "./decoders/ceremony.ts"
import { configurationDecoders } from "./decoders/configuration.ts"
import { databaseDecoders } from "./decoders/database.ts"
import { gossipDecoders } from "./decoders/gossip.ts"
import { l1Decoders } from "./decoders/l1.ts"
import { ledgerDecoders } from "./decoders/ledger.ts"
import { commandLine, proofFile } from "./decoders/prover.ts"
import { socketDecoders } from "./decoders/sockets.ts"
import { roleDecoders } from "./decoders/roles.ts"

export const decoders: ReadonlyArray<Decoder> = [
  ...gossipDecoders,
  ...l1Decoders,
  ...ledgerDecoders,
  ...roleDecoders,
  ...socketDecoders,
  ...configurationDecoders,
  ...databaseDecoders,
  proofFile,
  commandLine,
  ceremonyFile
]
