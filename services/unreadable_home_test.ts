/** A node must not take a file that it cannot read for one that is missing. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { PartNotes } from "../faces/http/part_notes.ts";
import { peerUser } from "../faces/http/peer_user.ts";
import { Journal } from "../mesh/consensus/agreed/journal.ts";
import { MeshFolder } from "../mesh/runtime/mod.ts";
import { Generations, parseConfig } from "../node/config/mod.ts";
import { isInMesh } from "../node/home/mod.ts";
import { checkDiskIsMounted } from "../node/mounts/served_disks.ts";
import { VersionsFolder, wayBack } from "../node/releases/versions/mod.ts";
import { loadUsers } from "../node/users/mod.ts";
import { NineError } from "../os/mod.ts";
import { isReceiveOnlyAt, rightsAt } from "../state/volume/reader_mark.ts";
import { errno } from "../tests/support/errno.ts";
import { inFolder } from "../tests/support/lux9_command.ts";
import { buildTree } from "./tree.ts";

const NO_USERS = { users: {}, groups: {} };

/** Puts a link to itself at the path. Unlike permission bits, that stops root too. */
function makeUnreadable(path: string): void {
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.symlinkSync(path, path);
}

/** Makes Deno's reads of these text files fail with EMFILE, until the result is disposed. */
function failReads(paths: RegExp): Disposable {
  const { readTextFile, readTextFileSync } = Deno;
  function checked(path: string | URL): string | URL {
    if (paths.test(String(path))) throw new NineError("EMFILE", "Too many open files");
    return path;
  }
  Deno.readTextFile = async (path) => await readTextFile(checked(path));
  Deno.readTextFileSync = (path) => readTextFileSync(checked(path));
  return { [Symbol.dispose]: () => Object.assign(Deno, { readTextFile, readTextFileSync }) };
}

async function startAndStop(home: string): Promise<void> {
  const tree = await buildTree({ home, config: parseConfig(""), users: loadUsers(NO_USERS) });
  await tree.close();
}

const CASES: [path: string, wrongResult: string, act: (home: string) => unknown][] = [
  ["policies.d", "start a node without policies", startAndStop],
  ["data", "give way to an empty volume", startAndStop],
  ["mesh", "take the node out of its mesh", isInMesh],
  ["mesh/operations", "allow a new mesh in its place", (home) => MeshFolder.of(home).exists],
  ["journal", "count as empty", (home) => new Journal(`${home}/journal`).read()],
  ["generations/index.json", "lose the way back of a trial", (home) => new Generations(home)],
  ["served-disks", "hide an unplugged disk", (home) => checkDiskIsMounted(home, home)],
  ["reader", "make a replica writable", rightsAt],
  ["receive-only", "make a replica writable", isReceiveOnlyAt],
];

for (const [path, wrongResult, act] of CASES) {
  Deno.test(`an unreadable "${path}" does not ${wrongResult}`, () =>
    inFolder(async (home) => {
      makeUnreadable(`${home}/${path}`);
      await assert.rejects(async () => await act(home), errno("ELOOP"));
    }));
}

Deno.test("a node does not go back to a version that may have been withdrawn", () =>
  inFolder(async (home) => {
    makeUnreadable(`${home}/versions/withdrawn.json`);
    const { refusal } = await wayBack(new VersionsFolder(home), {
      current: { version: "2.0.0", storageFormat: 7 },
      previous: { version: "1.0.0", storageFormat: 7 },
    });
    assert.match(refusal!, /1\.0\.0 may have been withdrawn .*withdrawn\.json/);
  }));

Deno.test("an old version stays if it is unknown whether a process runs it", () =>
  inFolder(async (home) => {
    const versions = new VersionsFolder(home);
    Deno.mkdirSync(versions.folderOf("1.0.0"), { recursive: true });
    using _failing = failReads(/cmdline$/);
    assert.equal(await versions.tidy({}, home), "Too many open files");
    assert.ok(Deno.statSync(versions.folderOf("1.0.0")).isDirectory);
  }));

Deno.test("the note of an upload outlasts a failed read", () =>
  inFolder(async (folder) => {
    const id = new PartNotes(folder).add({ part: "/data/part", grant: {} });
    await Deno.writeTextFile(`${folder}/parts/torn`, "{");
    {
      using _failing = failReads(new RegExp(id));
      new PartNotes(folder);
    }
    assert.deepEqual(Array.from(Deno.readDirSync(`${folder}/parts`), ({ name }) => name), [id]);
  }));

Deno.test("a failed read does not take users out of the groups that policies deny", () => {
  using _failing = failReads(/^\/etc\/group$/);
  assert.throws(() => loadUsers(NO_USERS), errno("EMFILE"));
});

Deno.test("the user of a connection is not judged by half of the socket tables", async () => {
  using _failing = failReads(/tcp6$/);
  const peer = { transport: "tcp", hostname: "127.0.0.1", port: 1 } as const;
  await assert.rejects(peerUser(peer, 2), errno("EMFILE"));
});
