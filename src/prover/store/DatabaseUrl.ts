import { readSecretText } from "../../platform/config/PrivateFile.ts"

/** Whether a text is the URL of a Postgres database, and not a file name. */
export const isDatabaseUrl = (text: string): boolean => /^postgres(ql)?:\/\//.test(text)

/** Reads the URL of a Postgres database from a private file. */
export const readDatabaseFile = (path: string) => readSecretText("the database's address", path)
