// @module-tag realtime
// @module-tag internet
// @module-tag compose
/** Node, `post` and validator as the files in `ops/` run them, under all restrictions of a container together. */
import { it } from "@effect/vitest"
import * as compose from "./compose.ts"
import { settlesOn } from "./settlesOn.ts"

it.live("the services of ops/compose settle blocks after a kill", () => settlesOn(compose))
