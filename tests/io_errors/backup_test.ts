/** A backup or restore on a failing disk exits with 1, and the same command completes it afterwards. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { dispatch } from "../../cli/dispatch.ts";
import { Exit } from "../../cli/base/exit.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { type Files, filesIn, SyncedFolder } from "../folders/synced_folder.ts";
import { slow } from "../support/form.ts";
import { inFolder } from "../support/lux9_command.ts";
import { startNode, type VaultNode } from "../vaults/vault_node.ts";
import { type Fault, faultTest, forEachFault, pathsIn, withFault } from "./inject.ts";

type Home = Pick<VaultNode, "home">;

const READS = ["readdir", "open", "stat", "read"] as const;
const FILES = { "dir/small": "small", "dir/large": randomBytes(150_000).toHex() };

slow(backupTest)("vault sync", async (t, node, docs, top) => {
  await succeeds(node, "vault", "add", "data", node.usb, ...node.key);
  const [stored] = Deno.readDirSync(node.usb);
  const incoming = `${node.usb}/${stored.name}/incoming`;
  async function backUp(fault: Fault): Promise<void> {
    const name = crypto.randomUUID();
    // The change arrives during the fault, so that no update in the background can store it earlier.
    await docs.order("pause");
    docs.write(`dir/${name}`, name);
    const paths = fault.paths ?? pathsIn(docs.at("dir"));
    await failsThenSucceeds(node, { ...fault, paths }, ["vault", "sync"], () => docs.order("resume"));
    await succeeds(node, "vault", "restore", node.usb, "--to", `${top}/${name}`, ...node.key);
    assert.deepEqual(filesIn(`${top}/${name}/docs`), docs.onDisk());
  }
  await forEachFault(t, "the folder", READS, backUp);
  await forEachFault(
    t,
    "the vault",
    [...READS, "write", "fsync", "rename"],
    (fault) => backUp({ ...fault, paths: [...pathsIn(node.usb), incoming] }),
  );
  await succeeds(node, "vault", "check", ...node.key);
});

backupTest("vault add", async (t, node, _docs, top) => {
  // A snapshot moves the contents from the log to a pack.
  await succeeds(node, "snapshot", "create", "data", "packed");
  await forEachFault(t, "the volume's packs", ["read"], async (fault) => {
    const vault = Deno.makeTempDirSync({ dir: top });
    const paths = pathsIn(`${node.home}/volumes/data/packs`);
    await failsThenSucceeds(node, { ...fault, paths }, ["vault", "add", "data", vault, ...node.key]);
    await succeeds(node, "vault", "restore", vault, "--to", `${vault}-restored`, ...node.key);
    assert.deepEqual(filesIn(`${vault}-restored/docs`), FILES);
  });
});

slow(backupTest)("vault restore", async (t, node, _docs, top) => {
  await succeeds(node, "vault", "add", "data", node.usb, ...node.key);
  await succeeds(node, "vault", "rm", "data", node.usb);
  const restore = ["vault", "restore", node.usb, ...node.key];
  const paths = pathsIn(node.usb);
  // The largest object has the contents, so the restore has begun when it meets the fault.
  const [pack] = paths.toSorted((a, b) => Deno.statSync(b).size - Deno.statSync(a).size);
  async function toFolder(fault: Fault, target = Deno.makeTempDirSync({ dir: top })): Promise<void> {
    await failsThenSucceeds(node, fault, [...restore, "--to", target]);
    assert.deepEqual(filesIn(`${target}/docs`), FILES);
  }
  async function toVolume(fault: Fault): Promise<void> {
    const name = crypto.randomUUID();
    await failsThenSucceeds(node, fault, [...restore, "--as", name]);
    assert.deepEqual(await filesAt(node, `/vol/${name}/docs`), FILES);
  }
  for (const [flag, act] of [["--to", toFolder], ["--as", toVolume]] as const) {
    await forEachFault(t, `the vault, with ${flag}`, ["readdir"], (fault) => act({ ...fault, paths }));
    await forEachFault(
      t,
      `a pack, with ${flag}`,
      ["read", "stat", "open"],
      (fault) => act({ ...fault, paths: [pack] }),
    );
  }
  await forEachFault(t, "the target", ["open", "stat", "rename"], (fault) => {
    const target = Deno.makeTempDirSync({ dir: top });
    return toFolder({ ...fault, paths: [`${target}/docs/dir`] }, target);
  });
  await forEachFault(t, "all files, with --to", ["pwrite", "fsync"], toFolder);
  await forEachFault(t, "all files, with --as", ["rename", "pwrite", "fsync"], toVolume);
});

slow(backupTest)("put, get, export and restore", async (t, node, docs, top) => {
  await forEachFault(t, "the source of put", READS, async (fault) => {
    const target = `/data/${crypto.randomUUID()}`;
    await node.client.mkdir(target);
    await failsThenSucceeds(node, { ...fault, paths: pathsIn(docs.at("dir")) }, [
      "put",
      "-r",
      docs.folder,
      target,
    ]);
    assert.deepEqual(await filesAt(node, `${target}/docs`), FILES);
  });
  await forEachFault(t, "the target of get", ["write", "open"], async (fault) => {
    const target = Deno.makeTempDirSync({ dir: top });
    const paths = ["dir", ...Object.keys(FILES)].map((path) => `${target}/docs/${path}`);
    await failsThenSucceeds(node, { ...fault, paths }, ["get", "-r", docs.path, target]);
    assert.deepEqual(filesIn(`${target}/docs`), FILES);
  });
  await succeeds(node, "snapshot", "create", "data", "good");
  await forEachFault(t, "the folder of a restore", ["rename", "open", "readdir", "stat"], async (fault) => {
    docs.write("dir/small", "scrambled");
    await docs.order("scan");
    await failsThenSucceeds(node, { ...fault, paths: pathsIn(docs.at("dir")) }, [
      "restore",
      docs.at("dir"),
      "good",
      "--yes",
    ]);
    await docs.has(FILES);
  });
  await forEachFault(t, "the folder of an export", ["readdir"], async (fault) => {
    const text = crypto.randomUUID();
    await withFault({ ...fault, paths: [docs.at("dir")] }, async () => {
      docs.write("dir/new", text);
      await node.fails(/may be missing/, "volume", "export", "data");
      assert.equal(await exitCodeOf(node, ["snapshot", "create", "data", text]), 1);
    });
    assert.ok((await node.on("volume", "export", "data")).includes(text));
  });
});

slow(faultTest)("a node that starts during an error", (t) =>
  inFolder(async (top) => {
    const node = { home: `${top}/home` };
    const key = ["--key", `${top}/key`];
    Deno.writeTextFileSync(`${top}/key`, await newPaperKey());
    await succeeds(node, "vault", "add", "data", `${top}/first`, ...key);

    await t.step("keeps the vault of a bounded volume that does not open", async () => {
      await succeeds(node, "volume", "cache", "data", "8MB");
      const paths = pathsIn(`${node.home}/volumes/data`);
      const drop = ["vault", "rm", "data", `${top}/first`, "--drop", "--yes", "--home", node.home];
      await withFault(
        { call: "open", error: "EMFILE", paths },
        () => assert.rejects(dispatch(drop), /may have the only copy/),
      );
      await succeeds(node, "vault", "check", ...key);
    });

    await t.step("does not pass over a vault whose settings are unreadable", async () => {
      const paths = pathsIn(`${node.home}/vaults`).filter((path) => path.endsWith("/link.json"));
      await succeeds(node, "vault", "add", "data", `${top}/second`, ...key);
      await failsThenSucceeds(node, { call: "read", error: "EIO", paths }, ["vault", "sync"]);
    });
  }));

/** Declares a test with a node, a folder that is synced with /data/docs, and a temporary directory. */
function backupTest(
  name: string,
  test: (t: Deno.TestContext, node: VaultNode, docs: SyncedFolder, top: string) => Promise<void>,
): void {
  faultTest(name, (t) =>
    inFolder(async (top) => {
      await using node = await startNode();
      const docs = new SyncedFolder(node, `${top}/docs`, "/data/docs");
      for (const [path, text] of Object.entries(FILES)) docs.write(path, text);
      await test(t, node, await docs.add(), top);
    }));
}

/** Runs `prepare` and a command during the fault. Then it repeats the command without the fault. */
async function failsThenSucceeds(
  node: Home,
  fault: Fault,
  words: string[],
  prepare?: () => unknown,
): Promise<void> {
  await withFault(fault, async () => {
    await prepare?.();
    assert.equal(await exitCodeOf(node, words), 1);
  });
  await succeeds(node, ...words);
}

function filesAt(node: VaultNode, path: string): Promise<Files> {
  return new SyncedFolder(node, "", path).inTree();
}

async function succeeds({ home }: Home, ...words: string[]): Promise<void> {
  assert.equal(await dispatch([...words, "--home", home]), 0);
}

/** Runs a command in this process, since starting one under strace takes seconds. */
async function exitCodeOf({ home }: Home, words: string[]): Promise<number> {
  try {
    return await dispatch([...words, "--home", home]);
  } catch (thrown) {
    if (thrown instanceof TypeError) throw thrown;
    return thrown instanceof Exit ? thrown.code : 1;
  }
}
