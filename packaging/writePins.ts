/** `npm run pin`: copies the versions of indirect dependencies from the lock file to `package.json`. See `pins.ts`. */
import { readFileSync, writeFileSync } from "node:fs"
import { pinsOf } from "./pins.ts"

const [manifest, lock] = ["package.json", "package-lock.json"].map((file) => JSON.parse(readFileSync(file, "utf8")))
const { optionalDependencies, unpinned } = pinsOf(lock.packages)
writeFileSync("package.json", `${JSON.stringify({ ...manifest, optionalDependencies }, null, 2)}\n`)
console.log(`These cannot be pinned, because a newer version has the pin of their name: ${unpinned.join(", ")}`)
