import { S, type Tree, VIEW_CTIME_NSEC } from "../../9p/client_only.ts";
import { NOTES_XATTR } from "../../servers/computed/xattrs.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { note } from "../base/output.ts";

interface Known {
  readonly mode: number;
  readonly ctimeNsec?: number;
}

/** Prints what the translators of a computed file wrote to standard error. Known attributes save a request. */
export function printNotes(tree: Tree, path: string, attr?: Known): Promise<void> {
  return printIf(S.IFREG, tree, path, attr);
}

/** Prints what a tree translator noted when it listed this directory, such as renamed members. */
export function printFolderNotes(tree: Tree, path: string, mode: number): Promise<void> {
  // The directories of a view can be written.
  return printIf(S.IFDIR, tree, path, { mode: /(^|\/)x\//.test(path) ? mode & ~0o222 : mode });
}

async function printIf(type: number, tree: Tree, path: string, attr?: Known): Promise<void> {
  if (tree.client.dialect !== "9P2000.L") return;
  try {
    const { mode, ctimeNsec } = attr ?? await tree.stat(path, { follow: true });
    // Computed files are read-only, but for views.
    if ((mode & (S.IFMT | 0o222)) !== type && ctimeNsec !== VIEW_CTIME_NSEC) return;
    await using file = await tree.walk(path, { follow: true });
    const notes = new TextDecoder().decode(await file.getxattr(NOTES_XATTR));
    if (notes !== "") note(escapeLines(notes));
  } catch { /* Other files have no such attribute, and the contents are delivered already. */ }
}
