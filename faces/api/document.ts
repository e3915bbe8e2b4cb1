import type { Hono } from "hono";
import { faceApp, type FaceEnv, type FaceNode } from "../http/mod.ts";
import { api } from "./api.ts";
import { describeRoutes } from "./described.ts";
import type { Api } from "./schemas.ts";

const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const CONSOLE = [
  ["/api", "index.html", "text/html"],
  ["/api/", "index.html", "text/html"],
  ["/api/console.js", "console.js", "text/javascript"],
  ["/api/console.css", "console.css", "text/css"],
];

/** `/api/openapi.json`, and the console at `/api`. They are the same on every node, so they need no token. */
export function apiDocument(node: FaceNode): Hono<FaceEnv> {
  const document = openApiDocument(node);
  const app = faceApp();
  app.get(
    "/api/openapi.json",
    (c) =>
      c.body(JSON.stringify({ ...document, servers: [{ url: c.env.base || "/" }] }), 200, {
        "content-type": "application/json",
      }),
  );
  for (const [path, name, type] of CONSOLE) {
    const text = Deno.readTextFileSync(new URL(`console/${name}`, import.meta.url));
    app.get(
      path,
      (c) =>
        c.body(text.replace(/(?<= (?:href|src)=")(?=\/)/g, c.env.base), 200, {
          "content-type": `${type}; charset=utf-8`,
          "content-security-policy": POLICY,
        }),
    );
  }
  return app;
}

export function openApiDocument(node: FaceNode): ReturnType<Api["getOpenAPIDocument"]> {
  const described = api(node);
  describeRoutes(described);
  described.openAPIRegistry.registerComponent("securitySchemes", "token", {
    type: "http",
    scheme: "bearer",
    description: "From lux9 token create",
  });
  // More generators read 3.0 than 3.1.
  return described.getOpenAPIDocument({
    openapi: "3.0.3",
    info: {
      title: "Lux9",
      version: node.version,
      description: "The tree of a Lux9 node, as the user of a token sees it.",
    },
    security: [{ token: [] }],
  });
}
