import type { Face } from "../../faces/http/mod.ts";

/** The first face whose path fits gets the request. */
export const FACES: readonly Face[] = [
  {
    at: "/dav",
    signIn: "basic",
    answersOptions: true,
    judgesLocks: true,
    load: from("../../faces/webdav/mod.ts", "webdav"),
  },
  { at: "/mcp", signIn: "bearer", load: from("../../faces/mcp/http.ts", "mcp") },
  { at: "/api/v1/files", signIn: "bearer", load: from("../../faces/contents/mod.ts", "fileRoutes") },
  { at: "/api/v1/uploads", signIn: "bearer", load: from("../../faces/contents/mod.ts", "uploadRoutes") },
  { at: "/api/v1", signIn: "bearer", load: from("../../faces/api/mod.ts", "api") },
  { at: "/api", signIn: "none", load: from("../../faces/api/mod.ts", "apiDocument") },
  { at: "/link", signIn: "link", load: from("../../faces/share_link/mod.ts", "shareLink") },
  { at: "/automerge", signIn: "link", load: from("../../faces/automerge/mod.ts", "automerge") },
  { at: "/metrics", signIn: "bearer", load: from("./monitoring.ts", "metrics") },
  { at: "/healthz", signIn: "none", load: from("./monitoring.ts", "healthz") },
  { at: "/trust", signIn: "none", load: from("./certificates/mod.ts", "trustPage") },
  { at: "/", signIn: "none", load: from("../../faces/page/mod.ts", "page") },
];

/** An export of a module. Deno would read all behind a literal `import("…")` at the start. */
function from(module: string, name: string): Face["load"] {
  return async (node) => (await import(import.meta.resolve(module)))[name](node);
}
