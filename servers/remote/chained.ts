/**
 * Requests that go out behind another one, without waiting for its reply: a mount then needs one round trip for each call.
 * A node begins requests in the order in which they come. Other servers need not, and are asked one thing after the other.
 */
import type { Attr, CachingContext, RemoteFile } from "../../9p/mod.ts";
import type { Dentry } from "./dentry.ts";
import { discardDraft } from "../../9p/outcomes/mod.ts";

/** A new fid, and the attributes of its file where they came with it. */
export interface Walked {
  readonly file: RemoteFile;
  readonly attr?: Attr;
}

const nothing = () => undefined;

/** Twalk and Tgetattr. */
export async function walkWithAttr(dir: RemoteFile, name: string, signal: AbortSignal): Promise<Walked> {
  let attr: Promise<Attr | undefined> | undefined;
  const file = await dir.walk([name], signal, (early) => attr = early.getattr(signal).catch(nothing));
  return { file, attr: await attr };
}

/** A clone that `action` opens. A node clones at once, so `action` may follow at once. */
export async function cloneFor(
  from: RemoteFile,
  action: (file: RemoteFile) => Promise<unknown>,
  isChained: boolean,
  signal: AbortSignal,
): Promise<RemoteFile> {
  let acting: Promise<unknown> | undefined;
  const file = await from.walk(
    [],
    signal,
    isChained ? (early) => (acting = action(early)).catch(nothing) : undefined,
  );
  try {
    await (acting ?? action(file));
    return file;
  } catch (thrown) {
    // An open that was given up may still succeed, and begin an empty draft.
    if (signal.aborted) discardDraft(file);
    file.letGo();
    throw thrown;
  }
}

/** Asks for the attributes behind an open that has just been sent. Undefined if the server may have given them before it. */
export async function attrAfter(
  opening: Promise<unknown>,
  file: RemoteFile,
  signal: AbortSignal,
): Promise<Attr | undefined> {
  const { client } = file;
  const { overtaken } = client;
  const asking = file.getattr(signal).catch(nothing);
  // The opener reports a failure.
  const isInOrder = await opening.then(() => client.overtaken === overtaken, () => false);
  return isInOrder ? await asking : undefined;
}

/**
 * Waits for a change in a directory that has just been sent. Behind it, asks for the directory's attributes, which go to
 * `call.seen`, and for the new `name`. Answers are dropped where the server may have given them before the change was done.
 */
export async function afterChange(
  change: Promise<unknown>,
  dir: { readonly place: Dentry; readonly file: RemoteFile },
  name: string | undefined,
  { seen, signal }: CachingContext,
): Promise<Walked | undefined> {
  const { client } = dir.file;
  // In the other dialects a change can take several requests, so nothing can be sent behind it.
  if (!seen || !client.isReady || client.dialect !== "9P2000.L") {
    await change;
    return undefined;
  }
  const { overtaken } = client;
  const walking = name === undefined ? undefined : walkWithAttr(dir.file, name, signal).catch(nothing);
  const asking = dir.file.getattr(signal).catch(nothing);
  let isInOrder = false;
  try {
    await change;
    isInOrder = client.overtaken === overtaken;
  } finally {
    if (!isInOrder) walking?.then((walked) => walked?.file.letGo());
  }
  if (!isInOrder) return undefined;
  const attr = await asking;
  if (attr) seen.set(dir.place, attr);
  return await walking;
}
