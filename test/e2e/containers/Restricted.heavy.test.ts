// @module-tag realtime
// @module-tag internet
/** Node, `post` and validator as the files in `ops/` run them, under all restrictions of a container together. */
import { it } from "@effect/vitest"
import * as kubernetes from "./kubernetes.ts"
import { settlesOn } from "./settlesOn.ts"

it.live("the pods of ops/kubernetes settle blocks after a kill", () => settlesOn(kubernetes))
