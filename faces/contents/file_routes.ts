import type { Context, Hono } from "hono";
import { Errno, type ErrnoName, errnoOf, NineError, phraseOf, splitPath } from "../../9p/mod.ts";
import { bodyOf, conditionOf, faceApp, type FaceEnv, HttpError, sendFile, treePath } from "../http/mod.ts";
import { reasonOnPath } from "../client/control/mod.ts";
import { isEvicted } from "../client/files/mod.ts";
import { checkKeepsSync } from "../client/places/mod.ts";

export const FILES_PATH = "/api/v1/files";

/** GET, HEAD, PUT and DELETE of a file by its path. */
export function fileRoutes(): Hono<FaceEnv> {
  return faceApp().all("*", (c) => {
    // Generated clients encode the slashes of a path parameter.
    const path = treePath(c.req.url.replace(/%2f/gi, "/"), FILES_PATH);
    switch (c.req.method) {
      case "GET":
      case "HEAD":
        return get(c, path).catch(
          advise(c, "EISDIR", `${path} is a folder`, "/api/v1/list?path=PATH lists it"),
        );
      case "PUT":
        return put(c, path);
      case "DELETE":
        return remove(c, path);
      default:
        throw new HttpError(405, "EINVAL", "Use GET, HEAD, PUT or DELETE", {
          allow: "GET, HEAD, PUT, DELETE",
        });
    }
  });
}

async function get(c: Context<FaceEnv>, path: string): Promise<Response> {
  const { files } = c.env.caller;
  if (!flag(c, "fetch", true) && await isEvicted(files.tree, path)) {
    throw new HttpError(409, "ENODATA", `${path} has left this node's cache: leave out fetch=false`);
  }
  return await sendFile(c.req.raw, files, path, flag(c, "download")).catch(async (thrown) => {
    // A computed file exists, and cannot be read while one of its inputs is missing.
    const reason = errnoOf(thrown) === Errno.ENOENT && await files.find(path) &&
      await reasonOnPath(files.tree, path, thrown);
    throw reason ? new NineError("ENOENT", `An input of ${path} is missing. ${reason}`) : thrown;
  });
}

async function put(c: Context<FaceEnv>, path: string): Promise<Response> {
  const { files } = c.env.caller;
  // RFC 9110, 14.5: the part would be taken for the whole.
  if (c.req.header("content-range") !== undefined) {
    throw new NineError("EINVAL", "PUT takes a whole file: /api/v1/uploads takes one in parts");
  }
  const options = {
    ...conditionOf(c.req.raw, files, path),
    modified: modifiedOf(c),
    follow: flag(c, "follow", true),
  };
  if (flag(c, "parents")) await files.mkdir(splitPath(path).dir, { parents: true });
  const { info, created } = await files.write(path, bodyOf(c.req.raw), options)
    .catch(
      advise(
        c,
        "ENOENT",
        `There is no folder ${splitPath(path).dir}`,
        "?parents=true makes missing directories",
      ),
    );
  return c.json(info, created ? 201 : 200, info.etag ? { etag: info.etag } : {});
}

async function remove(c: Context<FaceEnv>, path: string): Promise<Response> {
  const { files } = c.env.caller;
  // As documented, only a browser has to say `force`.
  const force = c.req.query("force") === undefined ? !isBrowser(c) : flag(c, "force");
  if (!force) {
    await checkKeepsSync(
      files.tree,
      path,
      "Deleting",
      isBrowser(c) ? "Try again to confirm that" : "To do it anyway, add force=true",
    );
  }
  await files.remove(path, { ...conditionOf(c.req.raw, files, path), recursive: flag(c, "recursive") }).catch(
    advise(c, "ENOTEMPTY", `${path} is not empty`, "?recursive=true removes all that is in it"),
  );
  return c.body(null, 204);
}

/** Adds a hint to errors with that code. A browser gets the `plain` text, as its user can change no request. */
function advise(
  c: Context<FaceEnv>,
  code: ErrnoName,
  plain: string,
  hint: string,
): (thrown: unknown) => never {
  const text = isBrowser(c) ? plain : `${phraseOf(Errno[code])}: ${hint}`;
  return (thrown) => {
    throw errnoOf(thrown) === Errno[code] ? new NineError(code, text) : thrown;
  };
}

function isBrowser(c: Context<FaceEnv>): boolean {
  return c.env.caller.token.kind === "session";
}

function modifiedOf(c: Context<FaceEnv>): Date | undefined {
  const text = c.req.query("modified");
  if (text === undefined) return undefined;
  const time = new Date(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text) ? text : NaN);
  if (isNaN(+time)) {
    throw new NineError("EINVAL", "modified must be a time such as 2020-01-31T12:00:00Z; write + as %2B");
  }
  return time;
}

export function flag(c: Pick<Context<FaceEnv>, "req">, name: string, usual = false): boolean {
  const value = c.req.query(name) ?? String(usual);
  if (value !== "true" && value !== "false") throw new NineError("EINVAL", `${name} must be true or false`);
  return value === "true";
}
