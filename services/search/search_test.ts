import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { type RequestContext, Tree } from "../../9p/mod.ts";
import { parseScope } from "../../faces/access/mod.ts";
import { type Hits, search } from "../../faces/client/search/mod.ts";
import { children } from "../../lib/supervisor/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { liveNode } from "../testing/live_node.ts";
import { search as service } from "./service.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { Search } from "./search.ts";
import { until } from "../../tests/support/slowness.ts";

const YAML = `
users: {alice: {uid: 2001}}
mounts: [{at: /m, mem: {}}, {at: /host, host: a}]`;

async function untilAnswer<T>(
  ask: () => T | Promise<T>,
  isDone: (value: T) => boolean,
  msMax = 60_000,
): Promise<T> {
  let answer!: T;
  await until(() => `an answer other than ${JSON.stringify(answer)}`, async () => {
    answer = await ask();
    return isDone(answer);
  }, msMax);
  return answer;
}

const pathsOf = ({ hits }: Hits) => hits.map(({ path }) => path).sort();
const settled = (ask: () => Promise<Hits>) => untilAnswer(ask, ({ complete }) => complete);

Deno.test("search", async (t) => {
  await using node = await liveNode(YAML);
  const { client, home } = node;
  const { options } = node.tree.services.get(service);
  const found = async (words: string, tree = client, path = "/") =>
    pathsOf(await settled(() => search(tree, { words, path })));
  const dial = (user?: string, ...scopes: string[]) =>
    Tree.dial(
      { net: "unix", path: socketOf(home) },
      { uname: delegatedUname({ user, scopes: scopes.length > 0 ? scopes.map(parseScope) : undefined }) },
    );
  async function put(path: string, text: string | Uint8Array, mode = 0o644): Promise<void> {
    await client.mkdir(path.slice(0, path.lastIndexOf("/")), 0o755).catch(() => {});
    await client.writeFile(path, text, mode);
  }

  await t.step("a node that has not searched has no index, Worker or listener", async () => {
    await put("/data/notes/lease.txt", "The rent is due");
    assert.equal((await node.json("/search/status.json")).state, "unused");
    assert.deepEqual([existsSync(`${home}/search`), children.has("search")], [false, false]);
    assert.ok(!options.namespace.events.isWatched);
  });

  await t.step("names come before contents, and only text is read", async () => {
    await put("/data/rent.bin", Uint8Array.of(0, 1, 2, 0xff, 32, 100, 117, 101));
    await put("/m/long.txt", `${"é ".repeat(50_000)}rent`);
    await put("/m/.git/config", "rent");
    await put(
      "/m/wide.txt",
      Uint8Array.of(0xff, 0xfe, ...[..."due"].flatMap((sign) => [sign.charCodeAt(0), 0])),
    );
    const { hits, more } = await settled(() => search(client, { words: "rent", limit: 2 }));
    assert.deepEqual(hits.map(({ path, excerpt, marks }) => [path, excerpt, marks]), [
      ["/data/rent.bin", "", []],
      ["/data/notes/lease.txt", "The rent is due", [[4, 8]]],
    ]);
    assert.ok(more);
    assert.deepEqual(await found("rent", client, "/m"), ["/m/long.txt"]);
    assert.deepEqual(await found("due"), ["/data/notes/lease.txt", "/m/wide.txt"]);
    await assert.rejects(found("rent", client, "/log"), /only those are indexed/);
  });

  await t.step("a search counts the texts of which it has only the beginning", async () => {
    await put("/m/big/log", `start${" ".repeat(4 << 20)}end`);
    await put("/m/big/data", new Uint8Array(5 << 20));
    const cutIn = async (path: string) => (await settled(() => search(client, { words: "end", path }))).cut;
    assert.deepEqual([await cutIn("/m"), await cutIn("/data")], [1, undefined]);
    for (const path of ["/m/big/log", "/m/big/data", "/m/big"]) await client.remove(path);
  });

  await t.step("the next search sees writes, renames, removals, binds and .noindex", async () => {
    await put("/data/notes/lease.txt", "The deposit");
    assert.deepEqual([await found("deposit"), await found("rent due")], [["/data/notes/lease.txt"], []]);
    await client.rename("/data/notes", "/data/papers");
    assert.deepEqual(await found("deposit"), ["/data/papers/lease.txt"]);
    await node.write("/ctl", "bind /data/papers /bound\n");
    assert.equal((await found("deposit")).length, 1);
    await put("/bound/new.txt", "keys");
    assert.deepEqual(await found("keys", client, "/data"), ["/data/papers/new.txt"]);
    await node.write("/ctl", "unmount /bound\n");
    await put("/data/papers/.noindex", "");
    assert.deepEqual(await found("deposit"), []);
    await client.remove("/data/papers/.noindex");
    await client.remove("/data/papers/new.txt");
    assert.deepEqual([await found("deposit"), await found("keys")], [["/data/papers/lease.txt"], []]);
  });

  await t.step("changes by other programs in a served folder are followed", async () => {
    Deno.mkdirSync(`${home}/a/sub/deep`);
    Deno.writeTextFileSync(`${home}/a/sub/deep/one.txt`, "walrus");
    await untilAnswer(() => found("walrus"), (paths) => paths.join() === "/host/sub/deep/one.txt");
    Deno.writeTextFileSync(`${home}/a/sub/deep/one.txt`, "narwhal");
    await untilAnswer(() => found("narwhal"), (paths) => paths.length === 1);
    // The new name sorts first, so it is entered while the old one is still watched.
    Deno.renameSync(`${home}/a/sub/deep`, `${home}/a/sub/below`);
    await untilAnswer(() => found("narwhal"), (paths) => paths.join() === "/host/sub/below/one.txt");
    Deno.writeTextFileSync(`${home}/a/sub/below/two.txt`, "narwhal");
    await untilAnswer(() => found("narwhal"), (paths) => paths.length === 2, 30_000);
  });

  await t.step("a large text that keeps changing is not read for each search", async () => {
    for (const word of ["first", "second", "third"]) {
      await put("/m/busy.log", word + " ".repeat(1 << 20));
      assert.equal((await found(word)).length, word === "third" ? 0 : 1);
    }
    assert.equal((await node.json("/search/status.json")).unread, 1);
    await client.remove("/m/busy.log");
  });

  await t.step("a user finds only files that they could list and read", async () => {
    const names = ["open/a", "open/mine", "closed/a", "unlisted/a", "unlisted/known/a", "denied/a"];
    for (const name of names) await put(`/data/${name}`, "secret", name.endsWith("mine") ? 0o600 : 0o644);
    await client.setattr("/data/closed", { mode: 0o700 });
    await client.setattr("/data/unlisted", { mode: 0o711 });
    await using alice = await dial("alice");
    assert.deepEqual(await found("secret", alice), ["/data/denied/a", "/data/open/a"]);
    await client.writeFile("/policies/test.yaml", "rules: [{deny: read, path: /data/denied, who: alice}]");
    await untilAnswer(
      () => alice.readFile("/data/denied/a").then(() => true, () => false),
      (reads) => !reads,
    );
    assert.deepEqual(await found("secret", alice), ["/data/open/a"]);
    assert.equal((await search(alice, { words: "secret", limit: 1 })).more, false);
    assert.deepEqual([await found("mine", alice), await found("closed", alice)], [[], []]);
    assert.deepEqual(await found("secret", alice, "/data/unlisted/known"), ["/data/unlisted/known/a"]);
    await assert.rejects(alice.readText("/search/status"), /denied/);

    await using token = await dial(undefined, "/data/closed:read", "/data/open/mine:read");
    assert.deepEqual(await found("secret", token), ["/data/closed/a", "/data/open/mine"]);
    assert.deepEqual(await found("open", token), []);
    await assert.rejects(found("secret", token, "/data/denied"), /no scope/);
    await assert.rejects(token.readText("/search/status"), /denied/);
    await assert.rejects(token.writeFile("/search/ctl", "forget\n"), /denied/);
  });

  await t.step("the old text of a private file does not show when the file is published", async () => {
    // No event tells of a write through a name outside the served folder.
    Deno.writeTextFileSync(`${home}/a/draft`, "password hunter2", { mode: 0o600 });
    Deno.linkSync(`${home}/a/draft`, `${home}/b/draft`);
    await untilAnswer(() => found("hunter2"), (paths) => paths.length === 1);
    Deno.writeTextFileSync(`${home}/b/draft`, "password removed now", { mode: 0o644 });
    await using alice = await dial("alice");
    assert.deepEqual((await search(alice, { words: "hunter2" })).hits, []);
    assert.deepEqual(await found("removed", alice), ["/host/draft"]);
  });

  await t.step("a killed Worker and a damaged index cost no hit", async () => {
    const child = children.get("search")!;
    child.send("stop");
    await child.stopped();
    await assert.rejects(found("deposit"), /is stopped/);
    Deno.writeTextFileSync(`${home}/search/index.db`, "damage ".repeat(1000));
    child.send("start");
    assert.deepEqual(await found("deposit"), ["/data/papers/lease.txt"]);
    child.send("kill");
    await put("/data/papers/late.txt", "deposit");
    assert.equal((await found("deposit")).length, 2);
  });

  await t.step("forget deletes the index and ends the following", async () => {
    await node.write("/search/ctl", "forget\n");
    assert.ok(!existsSync(`${home}/search`) && !options.namespace.events.isWatched);
  });

  await t.step("an idle Worker exits, and the next one catches up", async () => {
    const resting = new Search({ ...options, restMs: 200 });
    const call: RequestContext = {
      user: { name: "owner", groups: new Set(), standing: "owner" },
      signal: new AbortController().signal,
    };
    const ask = async () =>
      pathsOf(await settled(() => resting.search({ words: "okapi", path: "/", limit: 9 }, call)));
    try {
      assert.deepEqual(await ask(), []);
      await untilAnswer(() => children.get("search")!.state.phase.name, (name) => name === "resting");
      await put("/data/papers/zoo.txt", "okapi");
      Deno.writeTextFileSync(`${home}/a/zoo.txt`, "okapi");
      assert.deepEqual(await ask(), ["/data/papers/zoo.txt", "/host/zoo.txt"]);
    } finally {
      await resting.stop();
    }
  });
});
