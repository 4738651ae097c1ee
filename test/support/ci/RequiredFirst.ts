/** Starts the files in `LIGNUM_TEST_REQUIRED` before all others. Within both groups, vitest's own order stays. */
import { relative } from "node:path"
import { BaseSequencer, type TestSpecification } from "vitest/node"

export class RequiredFirst extends BaseSequencer {
  override async sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    const required = process.env["LIGNUM_TEST_REQUIRED"]?.split("\n") ?? []
    const rank = ({ moduleId }: TestSpecification) =>
      required.includes(relative(this.ctx.config.root, moduleId)) ? 0 : 1
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other))
  }
}
