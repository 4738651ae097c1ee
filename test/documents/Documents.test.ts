/** Documents that are made from the code. `npm run -s units -- test/documents -u` writes them again. */
import { describe, expect, it } from "@effect/vitest"
import { OpenApi } from "effect/http-api"
import { Api } from "../../src/prover/api/Api.ts"
import { alertRules } from "./alerts.ts"
import { conditionsPage } from "./conditions.ts"
import { errorsPage } from "./errors.ts"
import { configurationPage } from "./fields.ts"
import { gasPage } from "./gas.ts"

describe("documents that are made from the code are current", () => {
  it("docs/conditions.md", () => expect(conditionsPage()).toMatchFileSnapshot("../../docs/conditions.md"))
  it("docs/configuration.md", () => expect(configurationPage()).toMatchFileSnapshot("../../docs/configuration.md"))
  it("docs/errors.md", () => expect(errorsPage()).toMatchFileSnapshot("../../docs/errors.md"))
  it("docs/gas.md", () => expect(gasPage()).toMatchFileSnapshot("../../docs/gas.md"))
  it("docs/api.openapi.json", () => expect(`${JSON.stringify(OpenApi.fromApi(Api), undefined, 2)}\n`).toMatchFileSnapshot("../../docs/api.openapi.json"))
  it("ops/alerts.yml", () => expect(alertRules()).toMatchFileSnapshot("../../ops/alerts.yml"))
})
