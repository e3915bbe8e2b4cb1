/** Finds the file that a URL means. */
import { posix } from "node:path";
import { namesOf, NineError } from "../../9p/mod.ts";
import type { FileInfo, Files } from "../client/files/mod.ts";
import { HttpError, treePath } from "../http/mod.ts";
import { PREFIX } from "./answers.ts";
import { isRclone } from "./is_rclone.ts";

/** These are in no listing, on this node or another. */
const ENDLESS = /\/log\/(events|invalidations)$/;

export interface Resource {
  /** As the tree spells it. */
  readonly path: string;
  /** As the client spelled it. Finder takes an answer in another spelling for another file. */
  readonly asked: string;
  /** Undefined if nothing is there. */
  readonly info: FileInfo | undefined;
}

export async function resourceAt(url: string, request: Request, files: Files): Promise<Resource> {
  // Without its fragment, `folder/#name` would mean the whole folder.
  if (url.includes("#")) throw new NineError("EINVAL", "The URL has a fragment: write # as %23");
  const asked = treePath(url, PREFIX, { takesBytes: true, isLiteral: isRclone(request) });
  const agent = request.headers.get("User-Agent") ?? "";
  // Apple's systems decompose names. Others may have both forms as two files, and one must not replace the other.
  const isLenient = request.method === "GET" || /WebDAVFS|Darwin/.test(agent);
  const path = isLenient ? await storedSpelling(files, asked, agent.includes("WebDAVFS")) : asked;
  const info = await files.find(path);
  if (info && await isStream(files, info)) {
    throw new NineError(
      "EPERM",
      `${path} is a stream, on which a file manager would wait for ever: use lux9 cat`,
    );
  }
  return { path, asked, info };
}

async function isStream(files: Files, { type, etag, path }: FileInfo): Promise<boolean> {
  if (type !== "file" || etag) return type === "other";
  return ENDLESS.test((await files.stat(path, { follow: false })).target ?? path);
}

/** Each name in the Unicode form in which it exists. With `composes`, a new name gets the form that keyboards type. */
async function storedSpelling(files: Files, asked: string, composes: boolean): Promise<string> {
  let path = "/";
  for (const name of namesOf(asked)) {
    const composed = name.normalize("NFC");
    const decomposed = name.normalize("NFD");
    let stored = composes && name === decomposed ? composed : name;
    for (const form of composed === decomposed ? [] : new Set([name, composed, decomposed])) {
      // A scope refuses the other form of its own name.
      if (!await files.find(posix.join(path, form)).catch(() => undefined)) continue;
      stored = form;
      break;
    }
    path = posix.join(path, stored);
  }
  return path;
}

/** 404 if nothing is there. */
export function existing({ path, info }: Resource): FileInfo {
  if (!info) throw new NineError("ENOENT", `${path} does not exist`);
  return info;
}

/** 409 if a new resource has no folder: WebDAV makes none on the way. */
export async function checkParent({ path, info }: Resource, files: Files): Promise<void> {
  const parent = posix.dirname(path);
  if (info || (await files.find(parent))?.type === "directory") return;
  throw new HttpError(409, "ENOENT", `There is no folder ${parent}: make it first`);
}
