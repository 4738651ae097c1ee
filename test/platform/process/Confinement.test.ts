/** The variables and the paths that a confined program gets. No program runs here. */
import { chmodSync, mkdirSync, realpathSync, symlinkSync } from "node:fs"
import { dirname, relative } from "node:path"
import { isMainThread } from "node:worker_threads"
import { expect, it, onTestFinished } from "vitest"
import { adviceFor } from "../../../src/platform/process/confinement/Advice.ts"
import { chooseVariables } from "../../../src/platform/process/confinement/Environment.ts"
import { listExposures } from "../../../src/platform/process/confinement/Exposures.ts"
import { listDevices } from "../../../src/platform/process/confinement/Devices.ts"
import { listPathRules, needsSockets } from "../../../src/platform/process/confinement/PathRules.ts"
import { listPorts } from "../../../src/platform/process/confinement/Ports.ts"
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
    own: ["/work-of-the-program"],
    searchPath: [variables.PATH ?? []].flat().map(at),
    exchange: "/exchange",
    devices: listDevices("/dev").map(({ path }) => path),
    variables: Object.fromEntries(Object.entries(variables).map(([name, path]) => [name, at(String(path))])),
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
  chmodSync(at("tool/bin/prove"), 0o755)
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
  expect(others).toEqual({ overwrite: [], makeFiles: ["/exchange"], makeSockets: [] })
  expect(rulesFor({ variables: { SP1_GPU: "0" } })).toMatchObject({ overwrite: ["/proc"], makeSockets: ["/tmp"] })
  expect(rulesFor({ allowWrite: [relative(at("."), "/tmp")] })).toMatchObject({ overwrite: [], makeSockets: [] })
  expect(write).toContain("/dev/null")
  const isHarmless = /^\/dev\/(null|zero|full|random|urandom|shm|nvidia.*|dri|kfd|dxg)$/
  expect(write.filter((path) => !isHarmless.test(path))).toEqual(["/work-of-the-program"])
})

it("a program gets Unix sockets only for a GPU, or if it may write to the temporary folder", () => {
  const variables = [{ SP1_GPU: "1" }, { CUDA_VISIBLE_DEVICES: "0" }, { CUDA_VISIBLE_DEVICES: "-1" }, { SP1_GPU: "" }]
  expect(variables.map((each) => needsSockets({ variables: each, allowWrite: [] }))).toEqual([true, true, false, false])
  expect(["/tmp", "/usr"].map((path) => needsSockets({ variables: {}, allowWrite: [path] }))).toEqual([true, false])
})

/** Each entry is a link (`->`), a script with its interpreter (`#!`), an executable (`*`), or a plain file. */
const install = (entries) => {
  for (const [name, kind, target] of entries.map((entry) => entry.split(" "))) {
    mkdirSync(dirname(at(name)), { recursive: true })
    if (kind === "->") symlinkSync(at(target), at(name))
    else chmodSync(write(name, kind === "#!" ? `#!${at(target)} -u\n` : ""), kind === undefined ? 0o644 : 0o755)
  }
}

it.each([
  ["a link's folder", ["path/tool -> v3/tool", "v3/tool *"], "path v3"],
  [
    "a link's installation",
    ["path/tool -> v3/bin/tool", "v3/bin/tool *", "v3/lib/a", "v3/other"],
    "path v3/bin v3/lib"
  ],
  [
    "the interpreter of a virtual environment",
    ["path/tool #! env/bin/python", "env/bin/python -> py/bin/python", "env/lib/a", "py/bin/python *", "py/lib/a"],
    "env/lib path py/bin py/lib"
  ],
  ["only the tool beside a key", ["path/tool -> ops/tool", "ops/tool *", "ops/cold.key"], "ops/tool path"],
  [
    "only the tools and libraries of a folder with further folders",
    ["path/tool -> ops/tool", "ops/tool *", "ops/helper *", "ops/a.so.1", "ops/lib/a", "ops/notes", "ops/main/l1.key"],
    "ops/a.so.1 ops/helper ops/lib ops/tool path"
  ],
  ["only the tool in the home folder", ["path/tool -> home/tool", "home/tool *", "home/notes"], "home/tool path"],
  ["only the tools of a folder with a key", ["path/tool *", "path/l1.key *", "path/notes"], "path/tool"],
  ["no plain file or folder", ["path/a -> other/notes", "path/b -> other", "other/notes", "path/c -> gone"], "path"],
  ["nothing for links in a circle", ["path/a -> path/b", "path/b -> path/a"], "path"]
])("a folder of PATH opens %s", (_, entries, readable) => {
  install(entries)
  expect(local(rulesFor({ variables: { PATH: "path" } }).read)).toEqual(["keys", ...words(readable)].toSorted())
})

it("a link in the team's folder opens nothing, even if that folder is on PATH", () => {
  install(["keys/bin/tool -> project/tool", "project/tool *"])
  expect(local(rulesFor({ variables: { PATH: "keys/bin" } }).read)).toEqual(["keys"])
})

it.each([
  [{ PATH: "/bin:/usr/bin", LANG: "C", NO_PROXY: "localhost:9000", TZ: "Europe/Berlin", HTTP_PROXY: "" }, []],
  [{ SP1_NETWORK_URL: "https://rpc.example" }, [443]],
  [{ SP1_CLUSTER_URL: "http://[::1]:50051/a", MY_SERVICE: "grpc://prover:7000" }, [50_051, 7_000]],
  [{ https_proxy: "proxy:3128", HTTP_PROXY: "http://user:word@proxy" }, [3_128, 80]]
])("the variables %j open the ports %j", (variables, ports) => {
  expect(listPorts(variables, [])).toEqual(ports)
  expect(listPorts(variables, [8_080])).toEqual([8_080, ...ports])
})

const gpu = { SP1_GPU: "0" }
const service = { SP1_NETWORK_URL: "https://rpc.example" }
const session = ["/run/user/1000"]
const tmux = ["/tmp/tmux-1000"]
const signers = ["http://127.0.0.1:9000"]

it.each([
  ["nothing by default, on any kernel", { version: 1, signers, commandSockets: [...session, ...tmux] }, undefined],
  ["root's files", { userId: 0 }, /as root/],
  ["nothing with a GPU under the shipped units", { version: 5, variables: gpu }, undefined],
  ["the session with a GPU before Linux 7.1", { version: 8, variables: gpu, commandSockets: session }, /run\/user/],
  ["no session with a GPU from Linux 7.1 on", { variables: gpu, commandSockets: session }, undefined],
  ["tmux with a GPU", { variables: gpu, commandSockets: tmux }, /tmux/],
  ["an allowed socket of Docker", { allowWrite: ["/run/a.sock"], commandSockets: ["/run/a.sock"] }, /a\.sock/],
  ["all ports with a service before Linux 6.7", { version: 3, variables: service }, /cannot close/],
  ["no signer at another port", { version: 4, variables: service, signers }, undefined],
  ["a signer at the service's port", { variables: service, signers: ["https://signer.internal"] }, /port 443/],
  ["a signer at an allowed port", { allowPorts: [9_000], signers }, /port 9000/],
  ["a signer through a proxy", { variables: { https_proxy: "proxy:3128" }, signers }, /https_proxy/],
  ["nothing through a proxy without a signer", { variables: { https_proxy: "proxy:3128" } }, undefined]
])("a confined program can reach %s", (_, changes, problem) => {
  const usual = { version: 9, userId: 1_000, variables: {}, allowWrite: [], allowPorts: [], commandSockets: [] }
  const [gravest] = listExposures({ ...usual, signers: [], ...changes })
  expect(gravest?.problem).toEqual(problem && expect.stringMatching(problem))
})

it.each([
  ["sh: 1: cannot open /srv/params: Permission denied", ["allowRead", "allowWrite", "allowPorts"]],
  ["Error: connect EACCES 127.0.0.1:9000", ["allowPorts"]],
  ["the service fails to take a file: Permission denied (os error 13)", ["allowPorts"]],
  ["Error: connect EACCES /run/prover.sock", ["allowWrite"]],
  ["KeyError: 'PROVER_TOKEN'", ["allowVariables"]],
  ["EACCES: permission denied, open '/srv/node/l1.key'", []],
  ["KeyError: 'UNSET_TOKEN'", []],
  ["cannot create /dev/stderr: No such device or address", []],
  ["OSError: AF_UNIX path too long", []],
  ["it was killed, maybe because memory ran out", []]
])("the advice for %j names %j", (reason, fields) => {
  const advice = adviceFor(reason, { variables: ["PROVER_TOKEN"], secrets: ["/srv/node/l1.key"] })
  expect(advice?.match(/allow[A-Z]\w+/g) ?? []).toEqual(fields)
})
