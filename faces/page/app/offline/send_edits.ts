/**
 * Sends offline edits. None replaces or removes contents that its author has not seen, and each may be sent twice,
 * since the answer to the first time can get lost.
 */
import { ApiError, type FileInfo, fileUrl, requestNode } from "../base/api.ts";
import { labelled } from "../base/names.ts";
import { isWithin, nameOf, parentOf } from "../base/paths.ts";
import { messageOf } from "../parts/controls.ts";
import { conflictPath } from "./conflict_path.ts";
import { download, getFromNode, ignoreStatus, postToNode } from "./node_calls.ts";
import { type Edit, type Notice, pathsOf, resultOf, type Store, touches } from "./store.ts";
import { perform } from "./worker.ts";

/** `movedTo` is set where a move had to take another name. */
type Result = (Notice & { readonly movedTo?: string }) | undefined;
type Kind<Name> = Extract<Edit, { kind: Name }>;

interface Sent {
  /** Of the edits that the node has taken. */
  readonly paths: string[];
  readonly notices: Notice[];
  /** The number of edits that the node has refused for the first time. */
  refusals: number;
}

/** Somebody may write between our read and our write. After this many times the edit becomes a conflict. */
const TRIES_MAX = 4;

/** An edit that the node refuses stays, with the reason, and so do later edits of its paths. */
export async function sendEdits(
  store: Store,
  retriesRefused: boolean,
  onProgress: () => void,
): Promise<Sent> {
  const sent: Sent = { paths: [], notices: [], refusals: 0 };
  const held: Edit[] = [];
  for (let key = 0;;) {
    const edit: Edit | undefined = await store.editAfter(key);
    if (!edit) return sent;
    key = edit.key!;
    if (
      edit.trouble && !retriesRefused || held.some((one) => pathsOf(edit).some((path) => touches(one, path)))
    ) {
      held.push(edit);
      continue;
    }
    try {
      const result = await send(edit);
      await finish(store, edit, result);
      sent.paths.push(...pathsOf(edit));
      if (result) sent.notices.push(result);
    } catch (thrown) {
      if (thrown instanceof ApiError && [0, 401, 407].includes(thrown.status)) throw thrown;
      held.push(edit);
      if (!edit.trouble) sent.refusals++;
      await store.change(async ({ edits }) => {
        if (await resultOf(edits.getKey(key))) edits.put({ ...edit, trouble: messageOf(thrown) });
      });
    }
    onProgress();
  }
}

function finish(store: Store, edit: Edit, result: Result): Promise<void> {
  return store.change(async ({ edits, notices }) => {
    edits.delete(edit.key!);
    if (result) notices.add({ path: result.path, text: result.text });
    if (edit.kind !== "move" || !result?.movedTo) return;
    const moved = (path: string) =>
      isWithin(path, edit.to) ? result.movedTo + path.slice(edit.to.length) : path;
    for (const later of await resultOf<Edit[]>(edits.getAll(IDBKeyRange.lowerBound(edit.key!)))) {
      edits.put({ ...later, path: moved(later.path), ...later.kind === "move" && { to: moved(later.to) } });
    }
  });
}

async function send(edit: Edit): Promise<Result> {
  if (edit.kind === "write") return await write(edit);
  if (edit.kind === "move") return await move(edit);
  if (edit.kind === "remove") return await remove(edit);
  await postToNode("mkdir", { path: edit.path, parents: true });
}

/**
 *     Here: changes line 1 of f.md.  There: changes line 3.  Result: f.md with both changes
 *     Here: changes line 1 of f.md.  There: changes line 1.  Result: theirs as f.md, ours as f.md.conflict-…
 *     Here: changes f.md.            There: removes it.      Result: ours as f.md
 */
async function write({ path, blob, modified, base, id }: Kind<"write">): Promise<Result> {
  const put = (path: string, body: Blob, etag: string | undefined, time = modified) =>
    ignoreStatus(
      [412],
      requestNode(`${fileUrl(path)}?${new URLSearchParams({ parents: "true", modified: time })}`, {
        method: "PUT",
        headers: etag ? { "If-Match": etag } : { "If-None-Match": "*" },
        body,
      }),
    );
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const there = await find(path);
    if (!there || there.etag && there.etag === base?.etag) {
      if (!await put(path, blob, there?.etag)) continue;
      return !there && base
        ? { path, text: "was removed or moved meanwhile. Your edit brought it back" }
        : undefined;
    }
    const theirs = there.type === "file" && await download(path);
    if (!theirs) break;
    if (await isSame(theirs.blob, blob)) return undefined;
    if (!base?.blob) break;
    // A move or an earlier edit of ours gives the same contents a new version.
    if (await isSame(theirs.blob, base.blob)) {
      if (await put(path, blob, theirs.etag)) return undefined;
      continue;
    }
    const [original, ...sides] = await Promise.all([base.blob, theirs.blob, blob].map(bytesOf));
    const { bytes } = await perform({ kind: "merge", path, base: original, sides });
    if (!bytes) break;
    if (await put(path, new Blob([bytes]), theirs.etag, new Date().toISOString())) {
      return { path, text: "was also changed elsewhere. It now has both changes" };
    }
  }
  const beside = conflictPath(path, id);
  await put(beside, blob, undefined);
  return { path: beside, text: `has your version, since ${nameOf(path)} was also changed elsewhere` };
}

async function move({ path, to }: Kind<"move">): Promise<Result> {
  const source = await find(path);
  if (!source) {
    return await find(to) ? undefined : { path, text: "was not moved: it was removed or moved meanwhile" };
  }
  let free = to;
  for (let count = 2; await find(free); count++) free = labelled(to, count, source.type === "directory");
  await postToNode("mkdir", { path: parentOf(free), parents: true });
  await postToNode("move", { from: path, to: free });
  return free === to
    ? undefined
    : { path: free, text: `has this name, since ${nameOf(to)} was taken meanwhile`, movedTo: free };
}

async function remove({ path, base }: Kind<"remove">): Promise<Result> {
  const kept = { path, text: "was not deleted: it was changed meanwhile" };
  const there = await find(path);
  // A computed file goes with its recipe.
  if (!there || there.type === "file" && !(there.mode & 0o222) && await find(`${path}.fn`)) return undefined;
  let { etag } = there;
  if (base.type === "file" && there.type === "file" && etag !== base.etag) {
    const theirs = base.blob && await download(path);
    if (!theirs || !await isSame(theirs.blob, base.blob!)) return kept;
    ({ etag } = theirs);
  } else if (there.type !== base.type) return kept;
  const headers: HeadersInit = base.type === "file" && etag ? { "If-Match": etag } : {};
  // 409: a folder has new entries.
  return await ignoreStatus([409, 412], requestNode(fileUrl(path), { method: "DELETE", headers }))
    ? undefined
    : kept;
}

function find(path: string): Promise<FileInfo | undefined> {
  return ignoreStatus([404], getFromNode<FileInfo>("stat", { path }));
}

async function bytesOf(blob: Blob): Promise<Uint8Array<ArrayBuffer>> {
  return new Uint8Array(await blob.arrayBuffer());
}

async function isSame(a: Blob, b: Blob): Promise<boolean> {
  if (a.size !== b.size) return false;
  const [left, right] = await Promise.all([a, b].map(bytesOf));
  return left.every((byte, i) => byte === right[i]);
}
