import type { Face } from "../../faces/http/mod.ts";

/** The first face whose path fits gets the request. */
export const FACES: readonly Face[] = [
  { at: "/dav", signIn: "basic", answersOptions: true, load: from("webdav", "webdav") },
  { at: "/mcp", signIn: "bearer", load: from("mcp", "mcp") },
  { at: "/api/v1/files", signIn: "bearer", load: from("contents", "fileRoutes") },
  { at: "/api/v1/uploads", signIn: "bearer", load: from("contents", "uploadRoutes") },
  { at: "/api/v1", signIn: "bearer", load: from("api", "api") },
  { at: "/api", signIn: "none", load: from("api", "apiDocument") },
  { at: "/link", signIn: "link", load: from("share_link", "shareLink") },
  { at: "/trust", signIn: "none", load: from("../node/certificates", "trustPage") },
  { at: "/", signIn: "none", load: from("page", "page") },
];

/** An export of a folder in faces/. Deno would read all behind a literal `import("…")` at the start. */
function from(folder: string, name: string): Face["load"] {
  return async (node) => (await import(import.meta.resolve(`../../faces/${folder}/mod.ts`)))[name](node);
}
