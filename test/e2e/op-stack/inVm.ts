import { Effect } from "effect"
import { join } from "node:path"
import { temporaryFolder } from "../examples/guideShell.ts"
import { makeKeys } from "../sp1/tools.ts"
import { sourceAt } from "./judge.ts"
import { write } from "./tools.ts"

/** What `executeBlocks` needs to run the program `op-evm` on a chain's final blocks. */
export const opEvmOn = Effect.fnUntraced(function*({ files, urls }) {
  const folder = yield* temporaryFolder
  const flags = Object.entries({ genesis: files.genesis, "op-node-config": files.rollup, "l1-genesis": files.l1 })
    .flatMap(([name, content]) => {
      write(join(folder, name), content)
      return [`--${name}`, join(folder, name)]
    })
  const keys = join(folder, "keys")
  makeKeys(keys, "op-evm", "--quick", ...flags)
  return { keys, kind: "command", source: yield* sourceAt(urls) }
})
