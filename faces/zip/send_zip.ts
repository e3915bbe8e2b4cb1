import { errnoOf, NineError, phraseOf, READS_XATTR, S } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { type FileInfo, type Files, isOutput } from "../client/files/mod.ts";
import { attachment, HttpError } from "../http/mod.ts";
import { ENTRIES_MAX, type ZipEntry, zipStream } from "./zip_stream.ts";

/** A file of up to this size is read at once, and compressed. */
const WHOLE_BYTES_MAX = 1024 * 1024;
/** Of one token or link. */
const ARCHIVES_MAX = 8;
const LEFT_OUT = "LEFT OUT OF THIS ARCHIVE.txt";
const underWay = new WeakMap<Files, number>();

interface Selection {
  /** Only these names of the top folder. */
  readonly names?: readonly string[];
  /** The archive says nothing of other entries, at any depth. */
  readonly isShown?: (info: FileInfo) => boolean;
}

/** Answers with the folder at `path`, or with a selection of it. The archive has one folder at its top. */
export async function sendZip(files: Files, path: string, selection: Selection = {}): Promise<Response> {
  if (path === "/") {
    throw new NineError("EINVAL", "The whole tree has no end: choose a folder, such as /data");
  }
  const top = await files.stat(path);
  // An error must come before the first byte, or its reason is lost.
  await files.list(path, { limit: 1 });
  if ((underWay.get(files) ?? 0) >= ARCHIVES_MAX) {
    throw new HttpError(429, "EAGAIN", `${ARCHIVES_MAX} archives are being sent: wait for one`);
  }
  return new Response(ReadableStream.from(zipStream(entries(files, top, selection))), {
    headers: { "content-type": "application/zip", "content-disposition": attachment(`${top.name}.zip`) },
  });
}

async function* entries(
  files: Files,
  top: FileInfo,
  { names, isShown = () => true }: Selection,
): AsyncGenerator<ZipEntry> {
  const nameOf = (path: string) => top.name + path.slice(top.path.length);
  const leftOut: string[] = [];
  const leaveOut = (path: string) => (thrown: unknown): undefined => {
    if (files.tree.client.end || leftOut.length === ENTRIES_MAX) throw thrown;
    leftOut.push(`${escapeText(nameOf(path))}: ${phraseOf(errnoOf(thrown))}\n`);
  };

  async function* inside(folder: FileInfo): AsyncGenerator<FileInfo> {
    if (folder !== top || !names) {
      try {
        return yield* files.entries(folder.path);
      } catch (thrown) {
        return leaveOut(folder.path)(thrown);
      }
    }
    for (const path of new Set(names.map((name) => `${top.path}/${name}`))) {
      const info = await files.stat(path, { follow: false }).catch(leaveOut(path));
      if (info) yield info;
    }
  }

  async function* entry(info: FileInfo): AsyncGenerator<ZipEntry> {
    const { path, type, target } = info;
    const described = (kind: number, end = "") => ({
      name: nameOf(path) + end,
      mode: kind | info.mode & 0o777,
      modified: new Date(info.modified),
    });
    if (type === "directory") {
      yield { ...described(S.IFDIR, "/"), contents: new Uint8Array() };
      for await (const child of inside(info)) if (isShown(child)) yield* entry(child);
    } else if (target !== undefined) {
      yield { ...described(S.IFLNK), contents: new TextEncoder().encode(target) };
    } else {
      await using opened = new AsyncDisposableStack();
      const contents = await contentsOf(files, info, opened).catch(leaveOut(path));
      if (contents) yield { ...described(S.IFREG), contents };
    }
  }

  underWay.set(files, (underWay.get(files) ?? 0) + 1);
  try {
    yield* entry(top);
  } finally {
    underWay.set(files, underWay.get(files)! - 1);
  }
  if (leftOut.length === 0) return;
  const contents = new TextEncoder().encode(leftOut.join(""));
  yield { name: LEFT_OUT, mode: S.IFREG | 0o644, modified: new Date(), contents };
}

/** Reads the first piece, so that a file that cannot be read is left out before its header is sent. */
async function contentsOf(
  files: Files,
  { path, type, etag }: FileInfo,
  opened: AsyncDisposableStack,
): Promise<ZipEntry["contents"]> {
  if (type !== "file" || etag === undefined && await isControlFile(files, path)) {
    throw new NineError("EOPNOTSUPP", `${path} is not a stored file`);
  }
  const isComputed = etag === undefined && await isOutput(files.tree, path);
  const file = opened.adopt(await files.open(path), (file) => file.close());
  const size = isComputed ? undefined : file.info.size;
  const stream = file.stream(0, size);
  if (size !== undefined && size <= WHOLE_BYTES_MAX) return concatenate(await Array.fromAsync(stream));
  const reader = stream.getReader();
  opened.defer(() => reader.cancel().catch(() => {}));
  let next = await reader.read();
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (; !next.done; next = await reader.read()) yield next.value;
  }
  return { pieces: pieces(), size };
}

/** A read of such a file may wait for ever, or consume data. */
async function isControlFile({ tree }: Files, path: string): Promise<boolean> {
  await using file = await tree.walk(path);
  return await file.getxattr(READS_XATTR).then(() => true, () => false);
}
