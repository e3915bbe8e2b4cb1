import {
  Errno,
  errnoOf,
  NineError,
  O,
  realPath,
  reasonOf,
  type RemoteFile,
  type Tree,
  writeAll,
} from "../../9p/mod.ts";
import { NOTES_XATTR, STDIN_NAME } from "../../servers/computed/mod.ts";
import { parsePipeline, split } from "../../translators/pipeline/mod.ts";
import { reasonOnPath } from "../client/control/mod.ts";
import { HttpError, statusOf } from "../http/mod.ts";
import { isEvicted } from "../client/files/mod.ts";

const NAME_BYTES_MAX = 255;
const PIECE_BYTES = 512 * 1024;
/** Proxies take headers of 4 KiB. */
const NOTES_LENGTH_MAX = 400;

/** A path in the tree, or the bytes. */
type Input = string | AsyncIterable<Uint8Array>;

/** Answers once the first output is there, so that most failures get a status: 422 where a translator refuses its input. */
export async function run(
  tree: Tree,
  pipeline: string,
  input: Input,
  { method, signal }: Request,
): Promise<Response> {
  const [first, ...others] = namesOf(pipeline);
  let { output, notes } = await start(tree, first, input, signal);
  for (const name of others) {
    const before = output;
    ({ output } = await start(tree, name, before, signal).finally(() => before.cancel().catch(() => {})));
  }
  if (method === "HEAD") await output.cancel();
  const headers = new Headers({ "content-type": "application/octet-stream" });
  if (notes) headers.set("lux9-notes", encodeURIComponent(notes.slice(0, NOTES_LENGTH_MAX).toWellFormed()));
  return new Response(method === "HEAD" ? null : output, { headers });
}

/** Throws 409 if a run would fetch an evicted file. A stat never does, and shows whether the result is cached. */
export async function refuseFetch(tree: Tree, pipeline: string, path: string): Promise<void> {
  if (!await isEvicted(tree, path)) return;
  const output = `/x/${namesOf(pipeline)[0]}${await withoutLinks(tree, path)}`;
  if ((await tree.stat(output)).qid.version !== 0) return;
  throw new HttpError(409, "ENODATA", `${path} has left this node's cache: leave out fetch=false`);
}

/** A pipeline below `/x` is a file name. A longer one runs in parts. */
function namesOf(pipeline: string): string[] {
  parsePipeline(pipeline);
  const bytesOf = (text: string) => new TextEncoder().encode(text).length;
  const names: string[] = [];
  for (const stage of split(pipeline.replaceAll("/", "%2F"), ",")) {
    if (bytesOf(stage) > NAME_BYTES_MAX) {
      throw new NineError(
        "ENAMETOOLONG",
        `A stage of ${
          bytesOf(stage)
        } bytes; the limit is ${NAME_BYTES_MAX}: split it in two, or write a recipe`,
      );
    }
    const fits = names.length > 0 && bytesOf(`${names.at(-1)},${stage}`) <= NAME_BYTES_MAX;
    names.push(fits ? `${names.pop()},${stage}` : stage.trimStart());
  }
  return names;
}

async function start(
  tree: Tree,
  name: string,
  input: Input,
  signal: AbortSignal,
): Promise<{ output: ReadableStream<Uint8Array>; notes?: string }> {
  const isFile = typeof input === "string";
  const path = `/x/${name}${isFile ? await withoutLinks(tree, input) : `/${STDIN_NAME}`}`;
  let file: RemoteFile | undefined;
  try {
    file = await tree.open(path, isFile ? O.RDONLY : O.RDWR, signal);
    if (file.isDirectory) {
      throw new HttpError(
        409,
        "EISDIR",
        `The output of ${name} is a folder, which cannot be read or passed on as one file`,
      );
    }
    if (!isFile) await pour(input, file);
    const first = await file.readBytes(0, PIECE_BYTES, signal);
    return { output: streamOf(file, first), notes: isFile ? await notesOf(tree, path) : undefined };
  } catch (thrown) {
    file?.letGo();
    if (thrown instanceof HttpError) throw thrown;
    if (signal.aborted) throw new NineError("EINTR", "The client has gone");
    const errno = errnoOf(thrown);
    const reason = await reasonOnPath(tree, path, thrown) ??
      (errno === Errno.ENOENT
        ? `${
          JSON.stringify(name)
        } names a translator that does not exist, or its input cannot be computed with`
        : reasonOf(thrown));
    throw new HttpError(errno === Errno.EIO ? 422 : statusOf(thrown), errno, reason);
  }
}

/** A body may come in tiny pieces, and each write waits for its answer. */
async function pour(input: AsyncIterable<Uint8Array>, file: RemoteFile): Promise<void> {
  const buffer = new Uint8Array(PIECE_BYTES);
  let written = 0;
  let filled = 0;
  for await (let piece of input) {
    while (piece.length > 0) {
      const part = piece.subarray(0, PIECE_BYTES - filled);
      buffer.set(part, filled);
      piece = piece.subarray(part.length);
      if ((filled += part.length) < PIECE_BYTES) continue;
      await writeAll(file, written, buffer);
      written = written + filled;
      filled = 0;
    }
  }
  await writeAll(file, written, buffer.subarray(0, filled));
}

/** An absolute link would lead out of `/x`, to the input as it is. */
async function withoutLinks(tree: Tree, path: string): Promise<string> {
  await using file = await tree.walk(path, { follow: true });
  if (file.isDirectory) throw new NineError("EISDIR", `${path} is a directory: name a file`);
  return await realPath(tree.root, path);
}

async function notesOf(tree: Tree, path: string): Promise<string> {
  await using file = await tree.walk(path);
  return new TextDecoder().decode(await file.getxattr(NOTES_XATTR).catch(() => undefined)).trim();
}

function streamOf(file: RemoteFile, first: Uint8Array): ReadableStream<Uint8Array> {
  const cancelled = new AbortController();
  let at = 0;
  return new ReadableStream({
    async pull(controller) {
      const piece = at === 0
        ? first
        : await file.readBytes(at, PIECE_BYTES, cancelled.signal).catch((thrown) => {
          file.letGo();
          throw thrown;
        });
      at += piece.length;
      if (piece.length > 0) return controller.enqueue(piece);
      file.letGo();
      controller.close();
    },
    cancel() {
      cancelled.abort();
      file.letGo();
    },
  });
}
