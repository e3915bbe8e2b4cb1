import { bytesText } from "../../lib/text/bytes_text.ts";
import { NineError } from "../../os/mod.ts";
import { decodeDescriptor } from "../chunks/mod.ts";
import { roomAt } from "../disk/mod.ts";
import { isExternal, type Leaf } from "../external/mod.ts";
import { batchesOf, bytesIn, type Steps, type ThinParts } from "./parts.ts";

/** Stores the external chunks of a content durably, so that a write can build on them. */
export function* takeBack(parts: ThinParts, content: Uint8Array): Steps {
  const leaves = externalChunksIn(parts, content);
  const { free } = roomAt(parts.external.volume);
  if (bytesIn(leaves) > free) {
    throw new NineError(
      "ENOSPC",
      `The file is only in a thin folder. To change it here, the volume needs a copy of ${
        bytesText(bytesIn(leaves))
      }, ` +
        `but its disk has ${bytesText(free)} free: change the file in the folder instead`,
    );
  }
  if (!(yield* storeChunks(parts, leaves))) {
    throw new NineError(
      "EIO",
      "The file is only in a thin folder, where it has changed or cannot be read: see lux9 folder ls",
    );
  }
}

/** Each external chunk of a content once, in order. */
export function externalChunksIn({ contents, rows }: ThinParts, content: Uint8Array): Leaf[] {
  const found = new Map<string, Leaf>();
  for (const id of contents.reader.ids(decodeDescriptor(content))) {
    const place = rows.chunks.find(id);
    if (place && isExternal(place)) found.set(id.toHex(), { ...place, id: id.slice() });
  }
  return [...found.values()];
}

/** Copies chunks into packs, durably, and returns whether all could be read. Throws ENOSPC. */
export function* storeChunks(
  { contents, rows, write, makeDurable }: ThinParts,
  leaves: Iterable<Leaf>,
  read: (leaf: Leaf) => Uint8Array | undefined = ({ id }) => contents.chunk(id),
): Steps<boolean> {
  const { store } = contents;
  let areAllRead = true;
  for (const batch of batchesOf(Iterator.from(leaves).filter(({ id }) => !rows.isStored(id)))) {
    write(() => {
      for (const leaf of batch) {
        if (rows.isStored(leaf.id)) continue;
        const bytes = read(leaf);
        areAllRead &&= bytes !== undefined;
        if (bytes === undefined) continue;
        contents.admitFetched(bytes.length);
        rows.chunks.add(leaf.id, store.append(leaf.id, bytes));
      }
      store.packs.syncBlocking();
    });
    makeDurable();
    yield;
  }
  return areAllRead;
}
