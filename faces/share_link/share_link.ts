import type { Context, Hono } from "hono";
import { namesOf, NineError, pathOf, Qt } from "../../9p/mod.ts";
import { hasItsTarget } from "../access/mod.ts";
import type { FileInfo } from "../client/files/mod.ts";
import { faceApp, type FaceEnv, logFault, noticePage, sendFile, statusOf, treePath } from "../http/mod.ts";
import { sendZip } from "../zip/mod.ts";
import { listingPage } from "./listing_page.ts";
import { sendThumbnail } from "./gallery.ts";

/** The gate has turned the secret into a caller who may read the one path, and nothing else. */
export function shareLink(): Hono<FaceEnv> {
  // The node's reasons name users and paths above the link.
  return faceApp().get("*", answer).onError((thrown) => {
    const status = statusOf(thrown);
    if (status === 500) logFault(thrown);
    const isPassing = status >= 500 || status === 429;
    return noticePage(
      status,
      isPassing ? "This cannot be read now. Try again later." : "This is not shared.",
    );
  });
}

async function answer(c: Context<FaceEnv>): Promise<Response> {
  const { files, scopes, token } = c.env.caller;
  const [secret, ...below] = namesOf(treePath(c.req.url, "/link"));
  const shared = namesOf(scopes![0].path);
  const isFolder = await isPlainFolder(c, shared);
  if (!await hasItsTarget(files.tree, token)) {
    throw new NineError("ENOENT", "The link was for another file or folder");
  }
  const isShown = (name: string) => token.hidden === true || !name.startsWith(".");
  if (isFolder && !below.every(isShown)) throw new NineError("ENOENT", "The link leaves out hidden files");
  // This address lacks the file's name, so a header gives it.
  if (!isFolder && below.length === 0) return await sendFile(c.req.raw, files, pathOf(shared), true);
  if (!isFolder && pathOf(below) !== `/${shared.at(-1)}`) {
    throw new NineError("ENOENT", "The link has one file");
  }
  const path = pathOf(isFolder ? [...shared, ...below] : shared);
  if (below.length > 0 && !await isPlainFolder(c, namesOf(path))) {
    if (c.req.query("thumbnail") !== undefined) return await sendThumbnail(c.req.raw, files, path);
    return await sendFile(c.req.raw, files, path, c.req.query("download") !== undefined);
  }
  if (c.req.query("zip") !== undefined) {
    return await sendZip(files, path, { isShown: (info) => isListed(info) && isShown(info.name) });
  }
  const { entries, next } = await files.list(path, { sort: "name", cursor: c.req.query("after"), isShown });
  return await c.html(
    listingPage({
      top: `${c.env.base}/link/${secret}`,
      name: shared.at(-1)!,
      below,
      entries: entries.filter(isListed),
      next,
      expires: token.expires!,
    }),
    200,
    { "content-security-policy": LISTING_POLICY, "x-robots-tag": "noindex" },
  );
}

/** A symlink's target is a path that the maker has not shared. */
function isListed({ type }: FileInfo): boolean {
  return type === "file" || type === "directory";
}

const LISTING_POLICY =
  "default-src 'none'; img-src 'self'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/** Throws for a symbolic link, also on the way: every scope may read `/x`, where a link could run translators. */
async function isPlainFolder(c: Context<FaceEnv>, names: string[]): Promise<boolean> {
  await using file = await c.env.caller.files.tree.root.walk(names);
  if (file.qid.type & Qt.SYMLINK) throw new NineError("ENOENT", "A share link follows no symbolic link");
  return file.isDirectory;
}
