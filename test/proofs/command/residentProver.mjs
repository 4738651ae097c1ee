/** A stand-in of protocol 2 whose proofs are their public values. A witness's data, or a proof's bytes, make it misbehave. */
import fs from "node:fs"
import { createInterface } from "node:readline"

const say = (message) => fs.writeSync(1, `${JSON.stringify(message)}\n`)
const note = (event) => fs.appendFileSync("events", `${JSON.stringify({ ...event, pid: process.pid })}\n`)
const proofOf = ({ from, to, work }) => from + to + work
/** Calls back when the test has made a file of this name. */
const when = (name, then) => fs.existsSync(name) ? then() : setTimeout(when, 5, name, then).unref()

const misdeeds = {
  refuse: ({ id }) => say({ id, invalid: "it breaks a rule" }),
  fail: ({ id }) => say({ id, failed: "out of GPU memory" }),
  cuda: (request) => {
    try {
      for (const device of JSON.parse(fs.readFileSync("devices", "utf8"))) fs.closeSync(fs.openSync(device, "r+"))
      answer(request)
    } catch ({ message }) {
      say({ id: request.id, failed: message })
    }
  },
  crash: () => {
    fs.writeSync(2, "out of luck\n")
    process.exit(3)
  },
  garbage: () => fs.writeSync(1, "Proof generated.\n"),
  endless: () => process.stdout.write("x".repeat(2 ** 21)),
  stranger: () => say({ id: 999, done: true }),
  unfit: ({ id }) => say({ id, valid: true }),
  missing: ({ id }) => say({ id, done: true }),
  close: () => fs.closeSync(1),
  hang: () => {},
  deaf: ({ id }) => deaf.add(id),
  large: ({ id, output }) => {
    fs.writeFileSync(output, "")
    fs.truncateSync(output, 2 ** 32)
    say({ id, done: true })
  },
  wrong: ({ id, output }) => {
    fs.writeFileSync(output, "another proof")
    say({ id, done: true })
  },
  down: ({ id }) => say({ id, failed: "the balance is empty", unavailable: true }),
  costly: (request) => answer(request, { cost: "7" }),
  odd: (request) => answer(request, { cost: 1.5 }),
  late: ({ id }) => when("finish", () => say({ id, failed: "GPU 2 hangs" })),
  buy: (request) => {
    const { id, purchase } = request
    if (purchase !== undefined) return answer(request, { cost: "3" })
    say({ id, buy: "an order", cost: "5" })
    stored.set(id, () => when("finish", () => answer(request, { cost: "3" })))
  },
  slow: (request) => {
    when("progress", () => say({ id: request.id, progress: 0.5, stage: "halfway" }))
    when("finish", () => answer(request))
  }
}
const deaf = new Set()
const stored = new Map()

const answer = ({ id, output, parts, proof, request, statement }, more) => {
  if (request === "verify") return say(fs.readFileSync(proof, "utf8") === proofOf(statement) ? { id, valid: true } : { id, invalid: "it is wrong" })
  fs.writeFileSync(output, request === "encode" ? Buffer.from([parts.length]) : proofOf(statement))
  say({ id, done: true, ...more })
}

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line)
  const { id, proof, request, witness } = message
  note(message)
  if (request === "start") {
    if (fs.existsSync("broken")) misdeeds.crash()
    if (fs.existsSync("chatty")) fs.writeSync(1, `{"ready":true}\nWelcome!\n`)
    when("ready", () => say({ ready: true, ...JSON.parse(fs.readFileSync("ready", "utf8") || "{}") }))
  } else if (request === "cancel") {
    if (!deaf.has(id)) say({ id, cancelled: true, ...message.reason === "unneeded" && stored.has(id) && { cost: "0" } })
  } else if (request === "stored") stored.get(id)()
  else (misdeeds[request === "verify" ? fs.readFileSync(proof, "utf8") : witness?.data] ?? answer)(message)
}
