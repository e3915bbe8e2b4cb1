/** The promises of the servers. Each is tried through a way in, and judged through a plain 9P connection. */
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { O, type Tree } from "../../9p/mod.ts";
import type { Client, Way } from "./ways.ts";
import { eventually } from "../support/slowness.ts";

export interface ServerPromise {
  readonly name: string;
  /** It is not tried through a way that lacks this. */
  readonly needs?: keyof Way;
  /** Clients that cannot keep it, the page of the manual that says so, and words of that page. */
  readonly except?: { readonly clients: readonly Client[]; readonly page: string; readonly words: string };
  /** `id` is a name that no other trial uses. */
  check(way: Required<Way>, tree: Tree, id: string): Promise<void>;
}

const LINE = `${"0123456789".repeat(900)}\n`;
const OLD = "1000 and more";
const utf8 = new TextEncoder();

/** For each server with contents: makes a file that holds OLD, and returns its path. */
const STORES: Record<string, (tree: Tree, id: string) => Promise<string>> = {
  "volume": (tree, id) => made(tree, `/data/${id}`),
  "host": (tree, id) => made(tree, `/host/${id}`),
  "mem": (tree, id) => made(tree, `/mem/${id}`),
  "agreed": (tree, id) => made(tree, `/agreed/${id}`),
  "kv": (tree, id) => made(tree, `/kv/keys/${id}`),
  "kv transaction": async (
    tree,
    id,
  ) => (await tree.mkdir(`/kv/tx/${id}`), made(tree, `/kv/tx/${id}/keys/key`)),
  "document": (tree, id) => made(tree, `/site/notes/${id}`),
  "view": async (tree, id) => `/x/gunzip${await made(tree, `/data/${id}.gz`, gzipSync(OLD))}`,
  "tree member": async (tree, id) => `/x/json${await made(tree, `/data/${id}.json`, `{"a": "${OLD}"}`)}/a`,
};

/** For each server of messages: the file that takes them, and a function that takes all those that have arrived. */
const INBOXES: Record<string, { path: string; take(tree: Tree): Promise<string[]> }> = {
  "queue": {
    path: "/queue/q/send",
    async take(tree) {
      const { ready } = JSON.parse(await tree.readText("/queue/q/status.json"));
      return await Array.fromAsync({ length: ready }, () => tree.readText("/queue/q/next"));
    },
  },
  "files()": { path: "/site/inbox", take: async (tree) => JSON.parse(await tree.readText("/site/received")) },
};

const NO_LENGTH = {
  clients: ["9pfuse", "v9fs"],
  page: "reference/mounting",
  words: "copy it as an empty file",
} as const;

function storePromises(server: string, make: typeof STORES[string]): ServerPromise[] {
  const change = (
    name: string,
    needs: keyof Way,
    act: (way: Required<Way>, path: string) => Promise<unknown>,
    expected: string,
  ): ServerPromise => ({
    name: `${server}: ${name}`,
    needs,
    async check(way, tree, id) {
      const path = await make(tree, id);
      await holds(tree, path, OLD);
      await act(way, path);
      await holds(tree, path, expected);
    },
  });
  const inPlace = [
    change("a shorter text leaves no tail", "write", (way, path) => way.write(path, "70"), "70"),
    change("pieces make one text", "write", (way, path) => way.writeInPieces(path, LINE), LINE),
    change("truncating keeps the start", "truncate", (way, path) => way.truncate(path, 3), "100"),
    change(
      "tar gets all",
      "pack",
      async (way, path) => assert.equal((await way.pack(path)).trim(), OLD),
      OLD,
    ),
  ];
  // A member's text ends with a newline that the source lacks, and no file can be made below /x.
  if (server === "tree member") return inPlace;
  inPlace.push(
    change(
      "an append leaves no gap",
      "writeAndAppend",
      (way, path) => way.writeAndAppend(path, "7", "8"),
      "78",
    ),
  );
  return server === "view" ? inPlace : [
    ...inPlace,
    change("a save by rename", "rename", async (way, path) => {
      await way.write(`${path}.new`, "70");
      await way.rename(`${path}.new`, path);
    }, "70"),
    {
      name: `${server}: a file is read and removed`,
      async check(way, tree, id) {
        const path = await make(tree, id);
        assert.equal(await way.read(path), OLD);
        await way.remove(path);
        await assert.rejects(tree.stat(path), { code: "ENOENT" });
      },
    },
  ];
}

function inboxPromises(server: string, { path, take }: typeof INBOXES[string]): ServerPromise[] {
  const sends =
    (how: "write" | "writeInPieces", text: string): ServerPromise["check"] => async (way, tree) => {
      const isSent = await way[how](path, text).then(() => true, () => false);
      const messages = await take(tree);
      const fits = text.length < (way.client === "9pfuse" ? 4096 : 32 * 1024);
      assert.deepEqual([isSent, messages.map(({ length }) => length)], [fits, fits ? [text.length] : []]);
      if (fits) assert.equal(messages[0], text);
    };
  const except = {
    clients: ["v9fs"],
    page: "reference/queue",
    words: "Each piece becomes a message",
  } as const;
  return [
    { name: `${server}: a write is a message`, check: sends("write", "two\nlines") },
    { name: `${server}: a long write is whole or refused`, check: sends("write", LINE) },
    { name: `${server}: a line in pieces is whole or refused`, except, check: sends("writeInPieces", LINE) },
    {
      name: `${server}: so is one of two full buffers`,
      except,
      check: sends("writeInPieces", "x".repeat(8192)),
    },
    {
      name: `${server}: too much leaves no part`,
      except,
      check: sends("writeInPieces", "x".repeat(100_000)),
    },
    {
      name: `${server}: blocks that a program chose stay apart`,
      needs: "shell",
      except: { clients: ["9pfuse"], page: "reference/queue", words: "4,096 bytes or more is refused" },
      async check(way, tree) {
        await way.shell(`printf %8200s "" >$T/text; dd if=$T/text of=.${path} bs=4096 status=none`);
        assert.deepEqual((await take(tree)).map(({ length }) => length), [4096, 4096, 8]);
      },
    },
  ];
}

/** `path` gives a file that nobody has read yet. */
function readPromises(
  server: string,
  path: string | typeof STORES[string],
  expected: RegExp,
  except?: ServerPromise["except"],
): ServerPromise[] {
  return (["read", "pack"] as const).map((needs) => ({
    name: `${server}: ${needs === "read" ? "a reader" : "tar"} gets the contents`,
    needs,
    except: needs === "pack" ? except : undefined,
    check: async (way, tree, id) =>
      assert.match(await way[needs](typeof path === "string" ? path : await path(tree, id)), expected),
  }));
}

export const PROMISES: readonly ServerPromise[] = [
  ...Object.entries(STORES).flatMap(([server, make]) => storePromises(server, make)),
  ...Object.entries(INBOXES).flatMap(([server, inbox]) => inboxPromises(server, inbox)),
  ...readPromises("files(), fixed", "/site/fixed", /^fixed text/),
  ...readPromises("files(), computed", "/site/computed", /^computed text/, NO_LENGTH),
  ...readPromises("kv status", "/kv/status.json", /"keys"/, NO_LENGTH),
  ...readPromises("proc", "/proc/kv/status.json", /"running"/, NO_LENGTH),
  ...readPromises(
    "recipe",
    async (tree, id) => {
      await made(tree, `/mem/${id}.in`, id);
      await made(tree, `/mem/${id}.fn`, `from: ${id}.in\npipe: [sha256]\n`);
      await eventually(
        () => tree.walk(`/mem/${id}`).then((file) => (file.letGo(), true), () => false),
        "the output is there",
      );
      return `/mem/${id}`;
    },
    /^[0-9a-f]{64}/,
  ),
  {
    name: "queue: a reader takes one message",
    async check(way, tree) {
      for (const text of ["one", "two"]) await tree.writeFile("/queue/q/send", text);
      const first = await way.read("/queue/q/next").catch(String);
      assert.deepEqual([first, ...await INBOXES.queue.take(tree)], ["one", "two"]);
    },
  },
  {
    name: "kv: overwriting is one commit",
    async check(way, tree, id) {
      const path = await STORES.kv(tree, id);
      await way.write(path, "70");
      await holds(tree, path, "70");
      assert.equal((await tree.readText("/kv/log")).match(new RegExp(`\\+${id}\\b`, "g"))!.length, 2);
    },
  },
  {
    name: "kv: a borrow holds against transactions and rollbacks",
    async check(way, tree, id) {
      const path = await STORES.kv(tree, id);
      await tree.mkdir(`/kv/tx/${id}`);
      await way.write(`/kv/tx/${id}/keys/${id}`, "70");
      await holds(tree, `/kv/tx/${id}/keys/${id}`, "70");
      {
        await using _borrow = await borrow(tree, `shared ${path}`);
        await assert.rejects(way.write(`/kv/tx/${id}/ctl`, "commit"));
        await assert.rejects(way.write("/kv/ctl", "rollback 1"));
        assert.equal(await tree.readText(path), OLD);
      }
      await way.write(`/kv/tx/${id}/ctl`, "commit");
      assert.equal(await tree.readText(path), "70");
    },
  },
  {
    name: "view: a refused save is an error",
    except: {
      clients: ["9pfuse", "v9fs"],
      page: "reference/mounting",
      words: "Errors from `close` are not reported",
    },
    async check(way, tree, id) {
      const source = await made(tree, `/data/${id}.yaml`, "port: 80\n");
      await assert.rejects(way.write(`/x/yaml2json${source}`, "{,,"));
      assert.equal(await tree.readText(source), "port: 80\n");
    },
  },
  {
    name: "view: a writer reads its own save",
    needs: "shell",
    async check(way, tree, id) {
      const path = `.${await STORES.view(tree, id)}`;
      assert.equal(
        await way.shell(`for n in 1 2 3; do echo $n >${path}; read -r got <${path}; printf $got; done`),
        "123",
      );
    },
  },
  {
    name: "control file: no part of a line is obeyed",
    async check(way, tree) {
      await tree.writeFile("/queue/q/send", "kept");
      const isTaken = await way.write("/queue/q/ctl", `${"purge".padEnd(5000)}not`).then(
        () => true,
        () => false,
      );
      assert.deepEqual([isTaken, await INBOXES.queue.take(tree)], [false, ["kept"]]);
    },
  },
  {
    name: "files(): a working directory shows the present",
    needs: "shell",
    async check(way, _tree, id) {
      const script =
        `top=$PWD; cd site/jobs/build; cat state >$T/text; printf ${id} >$top/site/state; cat state`;
      assert.equal(await way.shell(script), id);
    },
  },
];

/** Strangers are refused at once. */
export async function borrow(tree: Tree, words: string): Promise<AsyncDisposable> {
  const ctl = await tree.open("/borrows/ctl", O.RDWR);
  await ctl.write(0, utf8.encode(`${words} others=0 ttl=600`));
  assert.match(new TextDecoder().decode(await ctl.readBytes(0, 1000)), /^held/);
  return ctl;
}

async function made(tree: Tree, path: string, contents: string | Uint8Array = OLD): Promise<string> {
  await tree.writeFile(path, contents);
  return path;
}

/** A mount may close its file after close(2) has returned. */
export async function holds(tree: Tree, path: string, expected: string): Promise<void> {
  let found = "";
  const isThere = async () => (found = (await tree.readText(path).catch(String)).trim()) === expected.trim();
  await eventually(isThere, "it is stored").catch(() => assert.equal(found, expected.trim()));
}
