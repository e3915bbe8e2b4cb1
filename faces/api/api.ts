import { OpenAPIHono } from "@hono/zod-openapi";
import { type FaceEnv, type FaceNode, HttpError, readBody, withErrors } from "../http/mod.ts";
import { NineError } from "../../os/mod.ts";
import { ROUTES } from "./routes.ts";
import type { Api } from "./schemas.ts";

const JSON_BYTES_MAX = 1024 * 1024;
const STREAMED = "/api/v1/run/";

/** The routes that are checked by schemas. */
export function api(node: FaceNode): Api {
  const app = withErrors(
    new OpenAPIHono<FaceEnv>({
      defaultHook(result) {
        if (result.success) return;
        const problems = result.error.issues.slice(0, 10).map(({ path, message }) =>
          `${path.join(".") || "body"}: ${message}`
        );
        throw new NineError("EINVAL", problems.join("; "));
      },
    }),
  );
  // Hono would read a body of any length, for any time.
  app.use(async ({ req }, next) => {
    if (req.method !== "GET" && req.method !== "HEAD" && !req.path.startsWith(STREAMED)) {
      const { url, method, headers } = req.raw;
      const body = await readBody(req.raw, JSON_BYTES_MAX);
      if (body.length > 0 && headers.get("content-type")?.includes("form")) {
        throw new HttpError(
          415,
          "EINVAL",
          'Send the body with "Content-Type: application/json", as curl --json does',
        );
      }
      req.raw = new Request(url, { method, headers, body: body.length > 0 ? body : null });
    }
    await next();
  });
  for (const add of ROUTES) add(app, node);
  return app;
}
