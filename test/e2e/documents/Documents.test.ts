/** Documents that are made from the code. `npm run -s units -- test/e2e/documents -u` writes them again. */
import { describe, expect, it } from "@effect/vitest"
import { OpenApi } from "effect/http-api"
import { Api } from "../../../src/prover/api/Api.ts"
import { alertRules } from "./alerts.ts"
import { conditionsPage } from "./conditions.ts"
import { errorsPage } from "./errors.ts"
import { configurationPage, fieldsPage } from "./fields.ts"
import { gasPage } from "./gas.ts"
import { metricsPage } from "./metrics.ts"

describe("documents that are made from the code are current", () => {
  it("docs/reference/conditions.md", () =>
    expect(conditionsPage()).toMatchFileSnapshot("../../../docs/reference/conditions.md"))
  it("docs/reference/configuration.md", () =>
    expect(configurationPage()).toMatchFileSnapshot("../../../docs/reference/configuration.md"))
  it("docs/reference/errors.md", () => expect(errorsPage()).toMatchFileSnapshot("../../../docs/reference/errors.md"))
  it("docs/reference/gas.md", () => expect(gasPage()).toMatchFileSnapshot("../../../docs/reference/gas.md"))
  it("docs/reference/metrics.md", () => expect(metricsPage()).toMatchFileSnapshot("../../../docs/reference/metrics.md"))
  it("docs/rollup/fields.md", () => expect(fieldsPage()).toMatchFileSnapshot("../../../docs/rollup/fields.md"))
  it("docs/reference/api.openapi.json", () =>
    expect(`${JSON.stringify(OpenApi.fromApi(Api), undefined, 2)}\n`).toMatchFileSnapshot(
      "../../../docs/reference/api.openapi.json"
    ))
  it("ops/alerts.yml", () => expect(alertRules()).toMatchFileSnapshot("../../../ops/alerts.yml"))
})
