/** Requests to a node's API, as other programs make them. */
import { type IncomingHttpHeaders, request } from "node:http"

export interface Answer {
  readonly status: number
  readonly type: string
  readonly text: string
  readonly headers: IncomingHttpHeaders
}

/** Sends a request with any headers, which `fetch` would not let a test do. */
export const ask = (
  url: string,
  { body, headers = {}, method = "GET" }: {
    method?: string
    headers?: Readonly<Record<string, string>>
    body?: string
  } = {}
) =>
  new Promise<Answer>((resolve, reject) => {
    const sent = request(url, { method, headers }, (answer) => {
      let text = ""
      answer.setEncoding("utf8").on("data", (part: string) => (text += part)).once(
        "end",
        () =>
          resolve({
            status: answer.statusCode!,
            type: answer.headers["content-type"] ?? "",
            text,
            headers: answer.headers
          })
      )
    })
    sent.once("error", reject).end(body)
  })

export interface ServerEvent {
  readonly id: string
  readonly event: string
  readonly data: unknown
}

const eventOf = (block: string): ReadonlyArray<ServerEvent> => {
  const fields = new Map(
    block.split("\n").map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 2)])
  )
  return fields.has("data")
    ? [{ id: fields.get("id")!, event: fields.get("event")!, data: JSON.parse(fields.get("data")!) }]
    : []
}

/** Reads an event stream until `enough` says so, and cuts the connection there. */
export const readEvents = (
  url: string,
  enough: (events: ReadonlyArray<ServerEvent>) => boolean,
  lastId?: string
): Promise<ReadonlyArray<ServerEvent>> =>
  new Promise((resolve, reject) => {
    const sent = request(url, { headers: lastId === undefined ? {} : { "last-event-id": lastId } }, (answer) => {
      let rest = ""
      const events: Array<ServerEvent> = []
      answer.setEncoding("utf8").on("data", (part: string) => {
        const blocks = (rest + part).split("\n\n")
        rest = blocks.pop()!
        for (const block of blocks) {
          events.push(...eventOf(block))
          if (!enough(events)) continue
          resolve(events)
          return void sent.destroy()
        }
      })
    })
    sent.once("error", reject).end()
  })
