import assert from "node:assert/strict";
import { O, seekXattr } from "../../9p/mod.ts";
import { VolumeStore } from "../../state/volume/mod.ts";
import { call, get, now, put, rewrite, walk } from "./testing/fixture.ts";
import { HISTORY_XATTR, volume, type VolumeStore as Store } from "./mod.ts";

/** A program's own store, with exactly the members that the interface had in c273337. */
function releasedStore(inner: VolumeStore): Store {
  const store: Store = {
    get index() {
      return inner.index;
    },
    get isAhead() {
      return inner.isAhead;
    },
    left: [],
    hasAbsent: false,
    nextIno: () => inner.nextIno(),
    nextEid: () => inner.nextEid(),
    append: (operation) => inner.append(operation),
    readLogged: (segment, position, into) => inner.readLogged(segment, position, into),
    openContent(descriptor) {
      const content = inner.openContent(descriptor);
      return { read: (offset, into) => content.read(offset, into), spans: () => undefined };
    },
    lacks: () => false,
    fetch: () => Promise.resolve(),
    sync: () => inner.sync(),
    behind: () => inner.behind(),
    caughtUp: () => inner.caughtUp(),
    lag: () => inner.lag(),
    space: () => inner.space(),
    onRenewed: undefined,
    onSnapshot: undefined,
    onRestored: undefined,
    onLost: undefined,
    heldFiles: undefined,
  };
  inner.onRenewed = () => store.onRenewed!();
  inner.onSnapshot = () => store.onSnapshot!();
  inner.onRestored = (changed) => store.onRestored!(changed);
  return store;
}

Deno.test("volume: a store written against the released interface still works", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-released-store-" });
  const inner = await VolumeStore.open(folder);
  try {
    const server = volume(releasedStore(inner));
    const root = now(server.attach("", call));
    const xattr = async (name: string) =>
      new TextDecoder().decode(await server.getxattr(walk(server, root, "a"), name, call));

    const node = put(server, root, "a", "one");
    server.hold(node);
    const handle = now(server.open(node, O.RDWR, call));
    server.locks!(node, handle, () => true);
    now(server.write(node, handle, 3, new TextEncoder().encode(" two"), call));
    await server.fsync(node, handle, false, call);
    // The snapshot has the unsettled write only if the store's `onSnapshot` was set.
    await inner.snapshot("first", "me");
    await server.close(node, handle, call);
    rewrite(server, node, "three");
    await inner.restore("first", [], "before", "me");

    assert.equal(get(server, walk(server, root, "a")), "one two");
    assert.deepEqual([await xattr(seekXattr("data", 2)), await xattr(seekXattr("hole", 2))], ["2", "7"]);
    assert.ok(JSON.parse(await xattr(HISTORY_XATTR)).versions.length > 1);
  } finally {
    await inner.close();
    await Deno.remove(folder, { recursive: true });
  }
});
