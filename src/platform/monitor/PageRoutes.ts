/**
 * Serves a page. Its files are built at the first request, unless they are installed, so no start waits for them.
 */
import { Duration, Effect, type FileSystem, type Layer, type Path } from "effect"
import { type HttpPlatform, HttpRouter, HttpServerResponse, HttpStaticServer } from "effect/http"
import type { RouteServices } from "../net/HttpListener.ts"
import { type Page, pageFolder } from "./PageBuild.ts"
import { answerManual, manualPath } from "./ManualRoute.ts"

const missing = HttpServerResponse.empty({ status: 404 })
const broken = HttpServerResponse.text("The page cannot be built. The log says why.\n", { status: 500 })

/** Adds the routes that serve a page's files at `paths`, and the manual at `/docs`. */
export const pageRoutes = (page: Page, paths: ReadonlyArray<`/${string}`>): Layer.Layer<never, never, RouteServices> =>
  HttpRouter.use(Effect.fnUntraced(function*(router) {
    const services = yield* Effect.context<FileSystem.FileSystem | Path.Path | HttpPlatform.HttpPlatform>()
    const [files, forget] = yield* pageFolder(page).pipe(
      Effect.flatMap((root) => HttpStaticServer.make({ root, cacheControl: "no-cache" })),
      Effect.tapError(({ message }) => Effect.logError(message)),
      Effect.provideContext(services),
      Effect.cachedInvalidateWithTTL(Duration.infinity)
    )
    // A client that leaves during the build must not make the next one start another. A failed build is tried again.
    const answer = Effect.flatten(Effect.uninterruptible(Effect.tapError(files, () => forget))).pipe(
      Effect.catch(({ _tag }) => Effect.succeed(_tag === "HttpServerError" ? missing : broken))
    )
    yield* router.add("GET", manualPath, Effect.provideContext(answerManual, services))
    for (const path of paths) yield* router.add("GET", path, answer)
  }))
