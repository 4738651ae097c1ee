/** STAND-INS for a client's request and for the response to it, without sockets. */
import { EventEmitter } from "node:events"
import { Exchange, Load } from "../../../src/rollup/rpc/Load.ts"

/** Records what is sent. Like Node's response, it refuses headers once they are sent. */
export class ModelResponse extends EventEmitter {
  status
  headers = {}
  chunks = []
  headersSent = false
  isEnded = false
  destroyed = false
  timeoutMillis

  constructor(request = {}) {
    super()
    this.req = Object.assign(new EventEmitter(), { method: "POST", headers: {} }, request)
  }

  get text() {
    return this.chunks.join("")
  }

  hasHeader = (name) => name in this.headers
  setHeader = (name, value) => this.headers[name] = value
  flushHeaders = () => this.writeHead(200)
  setTimeout = (millis) => Object.assign(this, { timeoutMillis: millis })
  destroy = () => this.destroyed = true
  write = (chunk) => this.chunks.push(chunk) > 0

  writeHead(status, headers) {
    if (this.headersSent) throw new Error("the headers are already sent")
    return Object.assign(this, { status, headers: { ...this.headers, ...headers }, headersSent: true })
  }

  end(chunk) {
    if (chunk !== undefined) this.write(chunk)
    this.isEnded = true
  }
}

export const openExchange = (request = {}, load = new Load()) => new Exchange(load, new ModelResponse(request))

/** Delivers a request's whole body. */
export const receiveBody = ({ request }, ...chunks) => {
  for (const chunk of chunks) request.emit("data", typeof chunk === "string" ? Buffer.from(chunk) : chunk)
  request.emit("end")
}

/** A STAND-IN for an answer of the L2 node that has arrived in full. */
export const heldAnswer = (text, status = 200, headers = {}) => ({ status, headers, body: Buffer.from(text) })
