/** Describes the routes that `faces/contents` and the gate serve. They take bytes and headers, and no JSON. */
import { type RouteConfig, z } from "@hono/zod-openapi";
import { FILES_PATH, UPLOADS_PATH } from "../contents/mod.ts";
import { SESSION_PATH } from "../http/mod.ts";
import { type Api, ERRORS, FileInfoSchema, json } from "./schemas.ts";

const bytes = (type = "application/octet-stream") => ({
  content: { [type]: { schema: z.string().openapi({ format: "binary" }) } },
});
const flag = (name: string, description: string) =>
  z.object({ [name]: z.boolean().optional().describe(description) });
const Follow = flag("follow", "false replaces a symbolic link itself, and not its target. Default: true");
const ByteCount = z.int().min(0).openapi({ format: "int64" });

const Conditions = z.object({
  "If-Match": z.string().optional().describe("Only if the file has this etag; else 412"),
  "If-None-Match": z.string().optional().describe(
    "Only if it does not have this etag; * if it must not exist",
  ),
});
const Tus = z.object({ "Tus-Resumable": z.string().openapi({ example: "1.0.0" }) });
const Offset = z.object({ "Upload-Offset": ByteCount });
const Session = z.object({
  user: z.string(),
  isOwner: z.boolean(),
  scopes: z.array(z.object({ path: z.string(), write: z.boolean() }).openapi("Scope")).optional(),
}).openapi("Session");

const file = { path: `${FILES_PATH}/{path}`, tags: ["files"] };
const params = z.object({
  path: z.string().openapi({ description: "Its slashes may be encoded", example: "data/notes/9p.md" }),
});
const upload = { path: `${UPLOADS_PATH}/{id}`, tags: ["uploads"] };
const ofUpload = { params: z.object({ id: z.string() }), headers: Tus };
const session = { path: SESSION_PATH, tags: ["session"] };

const DESCRIBED: readonly RouteConfig[] = [{
  ...file,
  method: "get",
  operationId: "readFile",
  summary: "Read a file, or a range of it",
  request: {
    params,
    query: flag("download", "Have a browser save it").extend(
      flag("fetch", "With false, 409 if a volume with a cache limit has evicted it").shape,
    ),
    headers: Conditions.extend({ Range: z.string().optional().describe("As bytes=0-99") }),
  },
  responses: {
    200: {
      description: "The contents, with a type that fits the name",
      headers: z.object({ ETag: z.string().optional() }),
      ...bytes(),
    },
    206: { description: "The range", ...bytes() },
    304: { description: "The file has not changed" },
  },
}, {
  ...file,
  method: "put",
  operationId: "writeFile",
  summary: "Make or replace a file of any size, wholly or not at all",
  request: {
    params,
    query: flag("parents", "Make missing directories").extend({
      ...Follow.shape,
      modified: z.iso.datetime({ offset: true }).optional().describe(
        "Its time of modification; by default now",
      ),
    }),
    headers: Conditions,
    body: { required: true, ...bytes() },
  },
  responses: { 200: json(FileInfoSchema, "It was replaced"), 201: json(FileInfoSchema, "It was made") },
}, {
  ...file,
  method: "delete",
  operationId: "removeFile",
  summary: "Remove a file or directory",
  request: {
    params,
    query: flag("recursive", "With all that is in it").extend(
      flag(
        "force",
        "Also if that stops the sync of a folder; else 409. Default: true, except for a browser's sign-in",
      ).shape,
    ),
    headers: Conditions,
  },
  responses: { 204: { description: "It was removed" } },
}, {
  ...upload,
  path: UPLOADS_PATH,
  method: "post",
  operationId: "createUpload",
  summary: "Start a resumable upload (tus 1.0)",
  request: {
    query: Follow,
    headers: Tus.extend({
      "Upload-Length": ByteCount,
      "Upload-Metadata": z.string().openapi({
        description: "path, and the path in Base64. A second pair may give the time `modified`, as for PUT",
        example: `path ${btoa("/data/a.txt")}`,
      }),
      ...Conditions.shape,
    }),
  },
  responses: {
    201: { description: "It can be resumed for a week", headers: z.object({ Location: z.string() }) },
  },
}, {
  ...upload,
  method: "head",
  operationId: "getUpload",
  summary: "Ask where an upload stands",
  request: ofUpload,
  responses: { 200: { description: "So much has arrived", headers: Offset } },
}, {
  ...upload,
  method: "patch",
  operationId: "continueUpload",
  summary: "Send more bytes; the file appears with the last one",
  request: {
    ...ofUpload,
    headers: Tus.extend(Offset.shape),
    body: { required: true, ...bytes("application/offset+octet-stream") },
  },
  responses: { 204: { description: "So much has arrived", headers: Offset } },
}, {
  ...upload,
  method: "delete",
  operationId: "removeUpload",
  summary: "Give up an upload",
  request: ofUpload,
  responses: { 204: { description: "It was removed" } },
}, {
  ...session,
  method: "get",
  operationId: "getSession",
  summary: "Say who is asking",
  responses: { 200: json(Session, "The user and the scopes of the token") },
}, {
  ...session,
  method: "post",
  operationId: "signIn",
  summary: "Trade a token for a browser's cookie",
  description: 'Where a proxy uses the Authorization header, send the JSON body {"token": TOKEN} instead.',
  responses: { 200: json(Session, "The cookie is set") },
}, {
  ...session,
  method: "delete",
  operationId: "signOut",
  summary: "End the session of a cookie",
  responses: { 204: { description: "It has ended" } },
}];

/** Adds these routes to the description, and the answers for errors to every route. */
export function describeRoutes({ openAPIRegistry }: Api): void {
  for (const route of DESCRIBED) openAPIRegistry.registerPath(route);
  for (const one of openAPIRegistry.definitions) {
    if (one.type === "route") one.route = { ...one.route, responses: { ...one.route.responses, ...ERRORS } };
  }
}
