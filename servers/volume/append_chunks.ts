import { NineError, type RequestContext } from "../../9p/mod.ts";
import { type Chunks, spansOf } from "../../state/ingest/mod.ts";
import { readyToWrite } from "./absent_contents.ts";
import type { VolumeStore } from "./store.ts";
import type { Place } from "./tree/place.ts";
import { trees } from "./tree/tree.ts";

/**
 * Appends the chunks of a sealed spool to a file that is open for writing and has `offset` bytes. The caller has checked
 * the right to write. `isMore`: the file gets a version now, so that other replicas fetch these chunks meanwhile.
 */
export async function appendChunks(
  store: VolumeStore,
  place: Place,
  { isMore, ...chunks }: Chunks & { readonly offset: number; readonly isMore: boolean },
  call: RequestContext,
): Promise<void> {
  const tree = trees.get(store)!;
  const { inode } = place;
  const { offset } = chunks;
  const contents = inode.contents!;
  const writer = { call, hasFetched: false };
  // A thin folder's file must not be taken back while it is being sent.
  const ready = () =>
    chunks.source ? store.behind() : readyToWrite(store, contents, [offset, offset], writer);
  for (let waits; (waits = ready());) await waits;
  if (contents.size !== offset) {
    throw new NineError("ESTALE", `${place.path} was changed while it was filled`);
  }
  const by = call.user.name;
  const time = tree.now();
  tree.open.beforeWriting(place, by);
  const fields = { ino: inode.ino, ...chunks };
  const logged = tree.log("chunks", by, time, fields);
  for (const span of spansOf({ kind: "chunks", by, time, ...fields }, logged)) contents.add(span);
  tree.wrote(place);
  inode.touched(logged.number, by, time);
  if (isMore) tree.settle(place, by);
}
