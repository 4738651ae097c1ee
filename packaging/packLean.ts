/** The end of `npm run tarballs`: writes the lean tarball beside the one of `npm pack`. */
import manifest from "../package.json" with { type: "json" }
import { writeLean } from "./lean.ts"

const lean = `lignum-lean-${manifest.version}.tgz`
writeLean(`lignum-${manifest.version}.tgz`, lean)
console.log(lean)
