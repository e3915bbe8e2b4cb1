import { NineError, O, type Tree } from "../../../9p/mod.ts";
import { type Presence, type Right, URL_XATTR } from "../../../lib/io/sync_frames.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { LinkedDocuments } from "../../access/mod.ts";
import { askServers, type ServerRow } from "../control/mod.ts";

const DENIED = ["EACCES", "EPERM", "ENOENT", "EROFS"] as const;

/** The name of the server `documents` that is mounted at a folder. Only the owner may ask. */
export async function documentServerAt(ownersTree: Tree, folder: string): Promise<string | undefined> {
  return (await askServers<ServerRow[]>(ownersTree, ["ls"])).find(({ name, at, kind, source }) =>
    kind === "builtin" && source === "documents" && (folder === at || folder === `/srv/${name}`)
  )?.name;
}

/** Finds the documents at `path`, and checks that the user of `tree` has the right that the link is to give. */
export async function documentsToLink(
  tree: Tree,
  ownersTree: Tree,
  path: string,
  write: boolean,
): Promise<LinkedDocuments> {
  await using file = await tree.open(path);
  const [, folder = path, name] = !file.isDirectory && /^(.*?)(?:\/edit)?\/([^/]+)$/.exec(path) || [];
  const server = await documentServerAt(ownersTree, folder);
  const url = name && server && await ignoreErrno(["ENODATA"], file.getxattr(URL_XATTR));
  if (!server || name && !url) {
    throw new NineError(
      "EINVAL",
      `${path} is neither the folder of a server of documents, nor a document in it`,
    );
  }
  // No document has this id, which is all zeros.
  const checked = name ?? "11111111111111114Ki9Gx.json";
  if (write && await rightOn(tree, folder, checked, name ? "present" : "new", true) !== "write") {
    throw new NineError("EACCES", `You may not change ${path}, so your link to it can only be read-only`);
  }
  return {
    server,
    folder,
    write,
    id: url ? new TextDecoder().decode(url).slice("automerge:".length) : undefined,
  };
}

/** Opens a document's files as the user of `tree`, so that the node's guard decides. The empty file that this may create is not stored. */
export async function rightOn(
  tree: Tree,
  folder: string,
  name: string,
  presence: Presence,
  write: boolean,
): Promise<Right> {
  const editable = `${folder}/edit/${name}`;
  if (presence === "removed") {
    // Bringing a document back also shows it, and only its history is left to check the right to read.
    await using history = await ignoreErrno(DENIED, tree.open(`${folder}/history/${name}`));
    if (!history) return "none";
  }
  await using writer = write
    ? await ignoreErrno(
      DENIED,
      presence === "present" ? tree.open(editable, O.RDWR) : tree.create(editable, 0o644, O.WRONLY),
    )
    : undefined;
  if (writer) return "write";
  await using reader = await ignoreErrno(DENIED, tree.open(`${folder}/${name}`));
  return reader ? "read" : "none";
}
