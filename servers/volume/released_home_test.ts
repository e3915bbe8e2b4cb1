import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { ownAuthor } from "../../state/store/mod.ts";
import { carry } from "../../state/testing/carry_exchange.ts";
import { KEEP_ALL, withHomeCutOff, withReleasedHomes } from "../../state/testing/released_homes.ts";
import { VolumeStore } from "../../state/volume/mod.ts";
import { verify } from "../../state/worker/mod.ts";
import { call, type Dentry, dump, get, now, type Server, walk } from "./testing/fixture.ts";
import { type FileVersions, HISTORY_XATTR, snapshots, volume } from "./mod.ts";

const OWNED = { uid: "me", gid: "us" };
const NOTES = "/docs/notes.md 100644 6 2 [user.colour=103,114,101,101,110] third\n";
const LIST = "line 1\nline two\n" + Array.from({ length: 8 }, (_, i) => `line ${i + 3}\n`).join("") +
  "line eleven\nline 12\n";

/** Opens and closes a home's volume, which must then pass verification. */
async function withHome(
  home: string,
  act: (server: Server, root: Dentry, store: VolumeStore) => Promise<void>,
): Promise<void> {
  const folder = `${home}/volumes/data`;
  const onError = (reason: string) => assert.fail(reason);
  const store = await VolumeStore.open(folder, { ...KEEP_ALL, keyFile: `${home}/key`, onTrouble: onError });
  try {
    const server = volume(store);
    await act(server, now(server.attach("", call)), store);
  } finally {
    await store.close();
  }
  assert.deepEqual(verify(folder).problems, []);
}

/** The tree without inode numbers, owners and times, which are long or differ between replicas. */
function shown(server: Server, root: Dentry): string[] {
  return dump(server, root).map((line) =>
    line.replace(/ #\d* (\d+) \S+ (\d+ \d+) \d+ [\d.]+ /, " $1 $2 ").replace(/-[\da-f]{8}-[\da-f]{8} /, " ")
      .replace(/(ab?|b|\n\d+)\1{9,}.*/s, "…").replace(/(\] 0\n1\n4\n).*/s, "$1…")
  );
}

/** The beginning of a file of the past. */
function pastText(past: ReturnType<typeof snapshots>, ...names: readonly string[]): string {
  const node = names.reduce((at, name) => now(past.walk(at, name, call)), now(past.attach("", call)));
  const into = new Uint8Array(100);
  const length = past.read!(node, now(past.open!(node, O.RDONLY, call)), 0, into, call) as number;
  return new TextDecoder().decode(into.subarray(0, length));
}

async function versions(server: Server, node: Dentry, store: VolumeStore): Promise<string[]> {
  const told = new TextDecoder().decode(await server.getxattr(node, HISTORY_XATTR, call));
  const past = snapshots(store, OWNED);
  return (JSON.parse(told) as FileVersions).versions.map(({ at }) => pastText(past, at));
}

Deno.test("a home of the release opens whole: files, links, attributes, conflicts, versions and snapshots", async () => {
  await withReleasedHomes(async ({ here }) => {
    const before = verify(`${here}/volumes/data`);
    assert.deepEqual([before.olderFormat, before.files, before.chunks, before.problems], [5, 14, 19, []]);
    await withHome(here, async (server, root, store) => {
      assert.deepEqual(shown(server, root), [
        "/docs 40755 2 2 [] ",
        `/docs/list.txt 100644 93 1 [] ${LIST}`,
        NOTES,
        "/equal.txt 100666 5 1 [] same\n",
        "/folder 40755 1 2 [] ",
        "/folder/moved.bin 100644 115374 1 [] 0\n1\n4\n…",
        "/link 120777 13 1 [] docs/notes.md",
        "/new.txt 100666 10 1 [] from here\n",
        "/new.txt.conflict 100666 11 1 [] from there\n",
        "/picture.bin 100644 1501 1 [] …",
        "/picture.bin.conflict 100644 1601 1 [] …",
        "/port.ts 100755 22 1 [] const port = 8080443;\n",
        NOTES.replace("/docs/notes.md", "/same.md"),
      ]);
      const [notes, same] = ["docs/notes.md", "same.md"].map((path) => walk(server, root, path));
      assert.equal(notes.inode, same.inode);
      assert.deepEqual(await versions(server, notes, store), ["third\n", "second\n", "first\n"]);
      assert.equal(pastText(snapshots(store, OWNED), "then", "gone.txt"), "it was here\n");
    });
  });
});

Deno.test("the homes of the release know which files each of them wrote", async () => {
  await withReleasedHomes(async (homes) => {
    const own: Record<string, string[]> = {};
    for (const name of ["here", "there"] as const) {
      await withHome(homes[name], async (server, root, store) => {
        await store.caughtUp();
        const { index } = store;
        // The unpacked volume is a copy, and has got a new author.
        const [original] = String(index.meta("copied")).split(" ");
        const paths = dump(server, root).map((line) => line.slice(1, line.indexOf(" ")));
        own[name] = paths.filter((path) => {
          const row = index.node(walk(server, root, path).inode.ino)!;
          const author = index.authorOf(row);
          assert.notEqual(author, ownAuthor(index), path);
          return author === original;
        });
      });
    }
    // The merged texts, docs/list.txt and port.ts, belong to neither.
    assert.deepEqual(own, {
      here: ["docs/notes.md", "equal.txt", "folder/moved.bin", "new.txt", "picture.bin", "same.md"],
      there: ["new.txt.conflict-2f6b8d31-589a2764"],
    });
  });
});

Deno.test("a home of the release whose node was killed recovers the operations in its log", async () => {
  await withReleasedHomes(async ({ killed }) => {
    await withHome(killed, async (server, root, store) => {
      const notes = walk(server, root, "docs/notes.md");
      assert.equal(get(server, notes), "fourth\n");
      assert.deepEqual(await versions(server, notes, store), ["fourth\n", "third\n", "second\n", "first\n"]);
    });
  });
});

Deno.test("replicas of the release that are migrated separately show the same tree, and still sync", async () => {
  await withReleasedHomes(async ({ here, there }) => {
    await withHome(here, async (a, aRoot, aStore) => {
      await withHome(there, async (b, bRoot, bStore) => {
        assert.deepEqual(shown(a, aRoot), shown(b, bRoot));
        const told = await carry(await aStore.exchange(), await bStore.exchange());
        assert.deepEqual([told.a, told.b].filter((one) => "failed" in one), []);
        assert.deepEqual(dump(a, aRoot), dump(b, bRoot));
      });
    });
  });
});

Deno.test("a replica of the release that was refused for its fast clock syncs again, and loses nothing", async () => {
  await withHomeCutOff(async ({ ahead, right }) => {
    await withHome(ahead, async (a, aRoot, aStore) => {
      await withHome(right, async (b, bRoot, bStore) => {
        const told = await carry(await aStore.exchange(), await bStore.exchange());
        assert.deepEqual([told.a, told.b].filter((one) => "failed" in one), []);
        assert.deepEqual(dump(a, aRoot), dump(b, bRoot));
        const texts = ["one", "future", "now", "b"].map((name) => get(b, walk(b, bRoot, name)));
        assert.deepEqual(texts, ["one\n", "future\n", "now\n", "b\n"]);
      });
    });
  });
});
