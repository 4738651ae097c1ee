import { expect, it } from "vitest"
import { copyPathAt, listCopies } from "../../../src/platform/sql/backup/Copies.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

it("names a copy after its database and its time in UTC, in the folder beside the database", () => {
  const path = copyPathAt("rollup/ledger.db", Date.UTC(2027, 0, 8, 11, 20, 3, 45))
  expect(path).toBe("rollup/backups/ledger-2027-01-08T11-20-03.045Z.db")
})

it("lists only a database's own finished copies, oldest first", async () => {
  expect(await listCopies(at("a.b.db"))).toEqual([])
  const stamp = "2027-01-08T11-20-00.000Z"
  const strangers = [`aXb-${stamp}.db`, `old-a.b-${stamp}.db`, `a.b-old-${stamp}.db`, `a.b-${stamp}.db.kept.db`]
  for (const name of [...strangers, `a.b-${stamp}.db.partial`, "a.b.db"]) write(`backups/${name}`, "")
  const [middle, oldest, newest] = [stamp, "2026-12-31T23-59-59.999Z", "2027-01-08T11-20-00.001Z"]
    .map((each) => write(`backups/a.b-${each}.db`, ""))
  expect(await listCopies(at("a.b.db"))).toEqual([oldest, middle, newest])
})
