import assert from "node:assert/strict";
import { O, type RequestContext } from "../../9p/mod.ts";
import { carry } from "../../state/testing/carry_exchange.ts";
import { copyFolder } from "../../state/testing/folder_exchange.ts";
import { Volume } from "../../state/testing/volume_client.ts";
import type { Exchange } from "../../state/volume/mod.ts";
import { parseConfig } from "../../node/config/mod.ts";
import { buildTree } from "../tree.ts";
import { loadUsers } from "../../node/users/mod.ts";
import { receivedChanges } from "./received_changes.ts";
import { SERVICE_KEYS } from "../declared.ts";

Deno.test("/log/events tells what another copy changed like a change made here, each with its path", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-received-" });
  try {
    Deno.mkdirSync(`${home}/volumes`);
    {
      await using volume = await Volume.open(`${home}/volumes/notes`);
      await volume.mkdir("folder");
      for (const name of ["written", "moved", "removed", "mode"]) await volume.put(`folder/${name}`, name);
    }
    copyFolder(`${home}/volumes/notes`, `${home}/other`);
    const users = loadUsers({ users: {}, groups: {} });
    const tree = await buildTree({ home, config: parseConfig("", "lux9.yaml", SERVICE_KEYS), users });
    const other = await Volume.open(`${home}/other`);
    try {
      await other.put("folder/written", "again");
      await other.mv("folder/moved", "here");
      await other.rm("folder/removed");
      await other.chmod("folder/mode", 0o600);
      await other.mkdir("new");
      await other.put("new/file", "new");
      const call: RequestContext = { user: users.owner, signal: new AbortController().signal };
      const { server } = tree;
      const open = async (flags: number, ...path: string[]) => {
        let node = await server.attach("", call);
        for (const name of path) node = await server.walk(node, name, call);
        server.hold?.(node);
        return { node, handle: await server.open!(node, flags, call) };
      };
      const events = await open(O.RDONLY, "log", "events");
      const exchange = await open(O.RDWR, "sync", "notes");
      const served = {
        write: async (bytes: Uint8Array) =>
          void await server.write!(exchange.node, exchange.handle, 0, bytes, call),
        async read(max: number) {
          const into = new Uint8Array(max);
          const count = await server.read!(exchange.node, exchange.handle, 0, into, call);
          return typeof count === "number" ? into.subarray(0, count) : count;
        },
        close: () => void server.close!(exchange.node, exchange.handle, call),
      };
      await carry(await other.store.exchange(), served as unknown as Exchange);
      let text = "";
      while (text.split("\n").length <= 6) {
        const into = new Uint8Array(8192);
        const count = await server.read!(events.node, events.handle, 0, into, call);
        text += new TextDecoder().decode(typeof count === "number" ? into.subarray(0, count) : count);
      }
      const lines = text.trim().split("\n").map((line) => JSON.parse(line)).map(({ event, path, from }) =>
        [event, from, path].filter((each) => each).join(" ")
      );
      assert.deepEqual(lines, [
        "setattr /vol/notes/folder/mode",
        "remove /vol/notes/folder/removed",
        "write /vol/notes/folder/written",
        "rename /vol/notes/folder/moved /vol/notes/here",
        "create /vol/notes/new",
        "create /vol/notes/new/file",
      ]);
      await server.close!(events.node, events.handle, call);
    } finally {
      await other[Symbol.asyncDispose]();
      await tree.close();
    }
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("a received change is reported also if the index shows it before the Worker has told of it", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "lux9-received-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await (await Volume.open(`${folder}/own`))[Symbol.asyncDispose]();
  copyFolder(`${folder}/own`, `${folder}/other`);
  const spans: Parameters<typeof receivedChanges>[1][] = [];
  const { store } = stack.use(await Volume.open(`${folder}/own`, { onReceived: (span) => spans.push(span) }));
  const other = stack.use(await Volume.open(`${folder}/other`));
  await other.put("new", "new");
  await other.store.caughtUp();
  // On a busy machine, the main isolate handles an earlier message of the Worker only after the merge.
  const say = store.state.say.bind(store.state);
  store.state.say = (message) => {
    say(message);
    const endMs = performance.now() + 10_000;
    while (message.kind === "held" && !store.index.edge(1, "new") && performance.now() < endMs) {
      store.index.renew();
    }
  };
  await carry(await other.store.exchange(), await store.exchange());
  const changes = await Promise.all(spans.map((span) => receivedChanges(store, span)));
  assert.deepEqual(changes.flat(), [{ kind: "added", path: "/new" }]);
});

Deno.test("where the Worker has changed names after a local change, those of ordinary files are reported too", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "lux9-received-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const volume = stack.use(await Volume.open(`${folder}/own`));
  const { store } = volume;
  await volume.put("here", "text");
  await store.caughtUp();
  const from = store.index.seq;
  await volume.mv("here", "there");
  await store.caughtUp();
  const span = { from, to: store.index.seq, isLocal: true as const };
  assert.deepEqual(await receivedChanges(store, span), [{ kind: "moved", from: "/here", path: "/there" }]);
});
