/**
 * Reads and writes whose data lies in a page. The page goes to the server with the request, and comes back with the reply or the
 * Rflush. No reply names a page, so a server cannot return a wrong one, or one twice.
 */
import { give, type Page, PAGE_BYTES } from "../../lib/pages/page.ts";
import { NineError } from "../../os/mod.ts";
import type { Forwarding } from "../server/forwarding.ts";
import type { RemoteFile } from "./remote_file.ts";

/** Less is copied through the socket as fast. */
const PAGED_BYTES_MIN = 32 * 1024;

interface Range {
  readonly offset: number;
  readonly count: number;
}

/** Streams (rule R20) whose last read was large. A read of another stream may wait for ever, and would keep its page that long. */
const flowing = new WeakSet<RemoteFile>();

/** A page for a read or write of so many bytes, if that is worth one and one is free. */
export function pageFor(file: RemoteFile, does: "read" | "write", bytes: number): Page | undefined {
  if (bytes < PAGED_BYTES_MIN || bytes > PAGE_BYTES || !file.isOpen || file.isDirectory) return undefined;
  return does === "read" && file.qid.version === 0 && !flowing.has(file)
    ? undefined
    : file.client.pages?.take();
}

/** Tells `pageFor` how much a read has brought. */
export function noteRead(file: RemoteFile, bytes: number): void {
  if (!file.client.pages || file.qid.version !== 0) return;
  if (bytes >= PAGED_BYTES_MIN) flowing.add(file);
  else flowing.delete(file);
}

/** `RemoteFile.read` by a page. */
export async function readPaged(
  file: RemoteFile,
  page: Page,
  offset: number,
  into: Uint8Array,
  signal?: AbortSignal,
): Promise<number> {
  const { back, count } = await exchange(file, "Tpread", page, { offset, count: into.byteLength }, signal);
  try {
    into.set(back.bytes.subarray(0, count));
    return count;
  } finally {
    give(back, "pool");
  }
}

/** `RemoteFile.readBytes` by a page. */
export async function readBytesPaged(
  file: RemoteFile,
  page: Page,
  range: Range,
  signal?: AbortSignal,
  forwarding?: Forwarding,
): Promise<Uint8Array> {
  const { back, count } = await exchange(file, "Tpread", page, range, signal);
  const data = back.bytes.subarray(0, count);
  if (forwarding?.keep(back)) return data;
  try {
    return data.slice();
  } finally {
    give(back, "pool");
  }
}

/** `RemoteFile.write` by a page. */
export async function writePaged(
  file: RemoteFile,
  page: Page,
  offset: number,
  data: Uint8Array,
  signal?: AbortSignal,
): Promise<{ count: number }> {
  page.bytes.set(data);
  const { back, count } = await exchange(file, "Tpwrite", page, { offset, count: data.byteLength }, signal);
  give(back, "pool");
  return { count };
}

async function exchange(
  file: RemoteFile,
  name: "Tpread" | "Tpwrite",
  page: Page,
  range: Range,
  signal: AbortSignal | undefined,
): Promise<{ back: Page; count: number }> {
  const { client, fid } = file;
  const { number } = page;
  const pages = client.pages!;
  give(page, "peer");
  try {
    const { count } = await client.rpc(name, { fid, ...range, page: number }, signal);
    if (name === "Tpread") noteRead(file, count);
    if (count <= range.count) return { back: pages.accept(number), count };
    throw new NineError("EPROTO", `The server answered ${count} bytes to a ${name} of ${range.count}`);
  } catch (thrown) {
    const reclaim = () => give(pages.accept(number), "pool");
    // An abandoned request may still be at work in its page.
    const owed = client.owedPage(number);
    if (owed) owed.then(reclaim);
    else reclaim();
    throw thrown;
  }
}
