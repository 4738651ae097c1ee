/** The variables and the paths that a confined program gets. No program runs here. */
import { realpathSync, symlinkSync } from "node:fs"
import { relative } from "node:path"
import { isMainThread } from "node:worker_threads"
import { expect, it, onTestFinished } from "vitest"
import { chooseVariables } from "../../../src/platform/process/confinement/Environment.ts"
import { listPathRules } from "../../../src/platform/process/confinement/PathRules.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const words = (...lines) => lines.flatMap((line) => line.split(" "))

it("a program gets the documented variables and the allowed ones, and none that may hold a secret", () => {
  const passed = words(
    "PATH LD_LIBRARY_PATH LANG LC_ALL TZ PYENV_VERSION SSL_CERT_FILE SSL_CERT_DIR NODE_EXTRA_CA_CERTS",
    "NODE_USE_ENV_PROXY HTTP_PROXY https_proxy NO_PROXY GOMAXPROCS GOMEMLIMIT GOGC OMP_NUM_THREADS",
    "SP1_KEY_FILE RUST_LOG RAYON_NUM_THREADS CUDA_VISIBLE_DEVICES NVIDIA_VISIBLE_DEVICES SP1_ALLOWED_TOKEN"
  )
  const withheld = words(
    "HOME LIGNUM_L1_URL NODE_OPTIONS LD_PRELOAD KEY_PATH PATH_KEY MY_SSL_CERT_FILE SSL_CERT_FILE_KEY MY_HTTP_PROXY",
    "HTTP_PROXY_KEY MY_GOGC GOGC_KEY MY_SP1_KEY RUSTUP SP1_PRIVATE_KEY SP1_NETWORK_PRIVATE_KEY RUST_SECRET",
    "CUDA_PASSWORD SP1_TOKEN_2 NVIDIA_API_KEY"
  )
  const all = Object.fromEntries([...passed, ...withheld].map((name) => [name, "/value"]))
  expect(Object.keys(chooseVariables(all, ["SP1_ALLOWED_TOKEN"]))).toEqual(passed)
})

it("only the search paths lose their empty and relative entries", () => {
  const value = "/a::.:lib:/b"
  expect(chooseVariables({ PATH: value, LD_LIBRARY_PATH: value, NO_PROXY: value }, []))
    .toEqual({ PATH: "/a:/b", LD_LIBRARY_PATH: "/a:/b", NO_PROXY: value })
})

const rulesFor = ({ allowRead = [], allowWrite = [], program = "gone", secrets = [], variables = {}, ...more }) =>
  listPathRules({
    program: at(program),
    isInstalled: false,
    folder: at("keys"),
    work: "/work-of-the-program",
    exchange: "/exchange",
    variables: Object.fromEntries(Object.entries(variables).map(([name, path]) => [name, at(path)])),
    allowRead: allowRead.map(at),
    allowWrite: allowWrite.map(at),
    secrets: secrets.map(at),
    ...more
  })

/** Keeps the paths in the test's folder, relative to it and sorted. */
const local = (paths) => {
  const root = realpathSync(at("."))
  return paths.filter((path) => path.startsWith(root)).map((path) => relative(root, path)).toSorted()
}

const files = words(
  "keys/key keys/secret node/notes node/sub/l1.key node/sub/params node-2/a home/bin/tool",
  "tool/bin/prove tool/lib/a tool/share/a env/shims/python"
)
const secrets = ["node/sub/l1.key"]
const besideSecret = ["node/notes", "node/sub/params"]

it.each([
  ["only its folder by default", {}, [], []],
  ["what the operator allows, if it exists", { allowRead: ["node", "gone"], allowWrite: ["tool"] }, ["node"], ["tool"]],
  [
    "all of an allowed folder but its secrets and links",
    { allowRead: ["node"], allowWrite: ["node"], secrets },
    besideSecret,
    besideSecret
  ],
  [
    "no secret that is allowed by name or by a link",
    { allowRead: secrets, allowWrite: ["node/link"], secrets },
    [],
    []
  ],
  ["no secret that is named by a link", { allowRead: ["node"], secrets: ["node/link"] }, besideSecret, []],
  ["all of a folder whose name begins a secret's path", { allowRead: ["node"], secrets: ["node-2/a"] }, ["node"], []],
  ["only its own file if a manifest names it", { program: "tool/bin/prove" }, ["tool/bin/prove"], []],
  [
    "its libraries if PATH has led to it",
    { program: "tool/bin/prove", isInstalled: true },
    ["tool/bin", "tool/bin/prove", "tool/lib"],
    []
  ],
  ["the libraries beside a folder of PATH", { variables: { PATH: "tool/bin" } }, ["tool/bin", "tool/lib"], []],
  ["the tool behind its shims", { variables: { PATH: "env/shims" } }, ["env", "env/shims"], []],
  ["the path in a usual variable", { variables: { SP1_CIRCUIT: "tool", OTHER: "node" } }, ["tool"], []],
  ["SP1's cache", { variables: { SP1_CACHE: "tool" } }, ["tool"], ["tool"]],
  ["no variable's path with a secret below it", { variables: { SP1_CACHE: "node" }, secrets }, [], []],
  ["no variable's path that is a secret", { variables: { SP1_CACHE: secrets[0] }, secrets }, [], []],
  ["no variable's path that is the home folder", { variables: { SP1_CACHE: "home" } }, [], []]
])("a program may use %s", (_, needs, readable, writable) => {
  for (const name of files) write(name, "")
  symlinkSync(at(secrets[0]), at("node/link"))
  const rules = rulesFor(needs)
  expect([new Set(local(rules.read)), local(rules.write)]).toEqual([new Set(["keys", ...readable]), writable])
})

it("a program may read the packages above its folder unless they are links, and no secret inside its folder", () => {
  for (const name of ["team/keys/key", "team/keys/secret", "node_modules/a", "package.json", "other/a"]) write(name, "")
  symlinkSync(at("other"), at("team/node_modules"))
  const { read } = rulesFor({ folder: at("team/keys"), secrets: ["team/keys/secret"] })
  expect(local(read)).toEqual(["node_modules", "package.json", "team/keys/key"])
})

// A worker thread cannot change its working directory.
it.runIf(isMainThread)("lignum's secret files in the working directory stay closed, even if it is allowed", () => {
  const closed = words("prover.json rollup.json .env l1.key validator.key account.key prover.key my-password.txt")
  for (const name of [...closed, "join.json", "proving.key"]) write(`here/${name}`, "")
  const before = process.cwd()
  process.chdir(at("here"))
  onTestFinished(() => process.chdir(before))
  expect(local(rulesFor({ allowWrite: ["here"] }).write)).toEqual(["here/join.json", "here/proving.key"])
})

it("a program may read the system, and write only to its own folders and to harmless devices", () => {
  const { read, write, ...others } = rulesFor({})
  expect(read).toContain(realpathSync("/bin"))
  expect(others).toEqual({ needsSockets: false, overwrite: ["/proc"], makeFiles: ["/exchange"], makeSockets: ["/tmp"] })
  expect(write).toContain("/dev/null")
  const isHarmless = /^\/dev\/(null|zero|full|random|urandom|shm|nvidia.*|dri|kfd|dxg)$/
  expect(write.filter((path) => !isHarmless.test(path))).toEqual(["/work-of-the-program"])
})

it("a program gets Unix sockets only for a GPU, or if it may write to the temporary folder", () => {
  write("cache/a", "")
  const toTemporary = { allowWrite: ["cache", relative(at("."), "/tmp")] }
  const cases = [{ variables: { SP1_GPU: "1" } }, { variables: { CUDA_VISIBLE_DEVICES: "0" } }, toTemporary]
  expect([...cases, { allowWrite: ["cache"] }].map((needs) => rulesFor(needs).needsSockets))
    .toEqual([true, true, true, false])
})
