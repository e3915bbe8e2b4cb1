import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { type FileServer, Principals, Tree } from "../../../9p/mod.ts";
import { Namespace } from "../../../namespace/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { type Refused, type TarEntry, TarReader, TarWriter } from "../../tar/mod.ts";
import { exportTree } from "./volume_export.ts";
import { importTree } from "./volume_import.ts";

const plain: TarEntry = {
  kind: "file",
  path: "f",
  mode: 0o640,
  uid: 1000,
  gid: 50,
  uname: "",
  gname: "",
  size: 0,
  mtime: { sec: 1_700_000_000, nsec: 0 },
  atime: undefined,
  target: "",
  major: 0,
  minor: 0,
  xattrs: new Map(),
};

const odd: readonly TarEntry[] = ([
  ...[
    "line\nbreak",
    "tab\t, blank ",
    " ",
    "ünï 🐟",
    "back\\slash",
    "-rf",
    "*",
    "x".repeat(255),
    "é",
    "e\u0301",
  ].map(
    (path) => ({ path }),
  ),
  ...[-1, -2_000_000_000, 0, 2 ** 31, 2 ** 33 + 5, 253_402_300_800].flatMap((sec) =>
    [0, 1, 500_000_000, 999_999_999].map((nsec) => ({ path: `at ${sec}.${nsec}`, mtime: { sec, nsec } }))
  ),
  ...[0, 2_097_151, 2_097_152, 2 ** 31, 2 ** 32 - 2].map((id) => ({ path: `of ${id}`, uid: id, gid: id })),
  ...["a=b", "100%", "a%3Db", "line\nbreak", "ünï"].map((name) => ({
    path: `with ${JSON.stringify(name)}`,
    xattrs: new Map([[`user.${name}`, new Uint8Array([0, 10, 61, 255])], ["user.empty", new Uint8Array()]]),
  })),
  { path: "long value", xattrs: new Map([["user.long", new Uint8Array(60_000).fill(7)]]) },
  { path: "symlink", kind: "symlink", mode: 0o777, target: `ü=%\n${"long/".repeat(500)}` },
  { path: "special bits", mode: 0o7711 },
] as Partial<TarEntry>[]).map((change) => ({ ...plain, ...change }));

async function archiveOf(write: (writer: TarWriter) => Promise<unknown>): Promise<TarReader> {
  const parts: Uint8Array[] = [];
  await write(new TarWriter((bytes) => void parts.push(bytes.slice())));
  const bytes = new Blob(parts as BlobPart[]).stream().getReader({ mode: "byob" });
  return new TarReader({
    async read(into) {
      const { value, done } = await bytes.read(new Uint8Array(into.length));
      if (value) into.set(value);
      return done ? null : value.length;
    },
  });
}

Deno.test("archives: what is odd in a name, a time, a number or an attribute goes in and out as it is", async () => {
  const { signal } = new AbortController();
  const options = { principals: new Principals(), signal, onProgress: () => {} };
  await using on = await served(mem());
  await using tree = await Tree.dial(on.address);
  const archive = await archiveOf(async (writer) => {
    for (const entry of odd) await writer.entry(entry);
    await writer.finish();
  });
  const refuse = (path: string, why: unknown) => assert.fail(`${path}: ${why}`);
  await importTree(tree.root, archive, { ...options, onError: refuse });
  const back = await archiveOf((writer) => exportTree(tree.root, writer, { ...options, onLeftOut: refuse }));
  const found = new Map<string, TarEntry>();
  for (let entry: TarEntry | Refused | undefined; (entry = await back.next()) !== undefined;) {
    assert.ok(!("refused" in entry));
    found.set(entry.path, entry);
  }
  for (const entry of odd) assert.deepEqual(found.get(entry.path), entry);
  assert.equal(found.size, odd.length + 1);
});

Deno.test("an archive that lies in the volume is not replaced by what it holds under its own name", async () => {
  const { signal } = new AbortController();
  const ns = new Namespace({ uid: "owner", gid: "owner" });
  const owner = { name: "owner", groups: new Set<string>(), standing: "owner" } as const;
  await ns.mount(mem() as FileServer<object>, "/vol", { user: owner, signal }, { label: "mem" });
  await using on = await served(ns.server);
  await using tree = await Tree.dial(on.address, { uname: "owner" });
  const archive = await archiveOf(async (writer) => {
    for (const path of ["all.tar", "other"]) await writer.entry({ ...plain, path });
    await writer.finish();
  });
  for (const name of ["all.tar", "other"]) await tree.writeFile(`/vol/${name}`, "kept");
  const { qid } = await tree.stat("/vol/all.tar");
  const left: string[] = [];
  await importTree(await tree.walk("/vol"), archive, {
    principals: new Principals(),
    signal,
    onProgress: () => {},
    onError: (path) => left.push(path),
    // As a mount of the tree shows it.
    archive: { store: "mount", file: `${qid.path}`, isRelayed: true },
  });
  assert.deepEqual(left, ["all.tar"]);
  assert.deepEqual([(await tree.stat("/vol/all.tar")).size, (await tree.stat("/vol/other")).size], [4, 0]);
});
