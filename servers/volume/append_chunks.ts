import { NineError, type RequestContext } from "../../9p/mod.ts";
import { type Chunks, spansOf } from "../../state/ingest/mod.ts";
import { readyToWrite } from "./absent_contents.ts";
import type { VolumeStore } from "./store.ts";
import type { Dentry } from "./tree/dentry.ts";
import { trees } from "./tree/tree.ts";

/**
 * Appends the chunks of a sealed spool to a file that is open for writing and has `offset` bytes. The caller has checked
 * the right to write. `isMore`: the file gets a version now, so that other replicas fetch these chunks meanwhile.
 */
export async function appendChunks(
  store: VolumeStore,
  dentry: Dentry,
  { isMore, ...chunks }: Chunks & { readonly offset: number; readonly isMore: boolean },
  call: RequestContext,
): Promise<void> {
  const tree = trees.get(store)!;
  const { inode } = dentry;
  const { offset } = chunks;
  const contents = inode.contents!;
  const writer = { call, hasFetched: false };
  // A thin folder's file must not be taken back while it is being sent.
  const ready = () =>
    chunks.source ? store.behind() : readyToWrite(store, contents, [offset, offset], writer);
  for (let waits; (waits = ready());) await waits;
  if (contents.size !== offset) {
    throw new NineError("ESTALE", `${dentry.path} was changed while it was filled`);
  }
  const by = call.user.name;
  const time = tree.now();
  tree.open.beforeWriting(dentry, by);
  const fields = { ino: inode.ino, ...chunks };
  const logged = tree.log("chunks", by, time, fields);
  for (const span of spansOf({ kind: "chunks", by, time, ...fields }, logged)) contents.add(span);
  tree.wrote(dentry);
  inode.touched(logged.number, by, time);
  if (isMore) tree.settle(dentry, by);
}
