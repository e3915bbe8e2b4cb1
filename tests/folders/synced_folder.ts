import assert from "node:assert/strict";
import { dirname } from "node:path";
import type { FolderRow } from "../../services/folders/settings.ts";
import { type LiveNode, liveNode } from "../../services/testing/live_node.ts";
import { order } from "../../faces/client/control/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { O, S } from "../../9p/mod.ts";
import { ignoreErrnoSync } from "../../os/mod.ts";
import { until } from "../support/slowness.ts";

export type Files = Record<string, string>;

/** A node in this process, and a temporary directory for its folders. */
export class FolderNode implements AsyncDisposable {
  #count = 0;

  private constructor(readonly node: LiveNode, readonly scratch: string) {}

  static async start(): Promise<FolderNode> {
    return new FolderNode(
      await liveNode(),
      Deno.realPathSync(Deno.makeTempDirSync({ prefix: "lux9-folders-" })),
    );
  }

  /** A folder with these files, and its path below /data. It is not synced until `add`. */
  folder(files: Files = {}, path = `/data/f${this.#count + 1}`): SyncedFolder {
    const name = `f${++this.#count}`;
    const folder = new SyncedFolder(this.node, `${this.scratch}/${name}`, path);
    Deno.mkdirSync(folder.folder);
    for (const [path, text] of Object.entries(files)) folder.write(path, text);
    return folder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.node[Symbol.asyncDispose]();
    await Deno.remove(this.scratch, { recursive: true });
  }
}

export class SyncedFolder {
  constructor(readonly node: LiveNode, readonly folder: string, readonly path: string) {}

  async add(direction = "both"): Promise<this> {
    await order(this.node.client, ["add", this.folder, this.path, direction], "/folders.ctl");
    await this.order("wait");
    return this;
  }

  async order(verb: string): Promise<FolderRow> {
    await order(this.node.client, [verb, this.folder], "/folders.ctl");
    return await this.status();
  }

  async status(): Promise<FolderRow> {
    return (await this.node.json("/folders.json") as FolderRow[]).find(({ folder }) =>
      folder === this.folder
    )!;
  }

  /** Makes changes that the engine finds all at once, as after a start. */
  async whilePaused(change: () => unknown): Promise<FolderRow> {
    await this.order("pause");
    await change();
    await this.order("resume");
    return await this.order("wait");
  }

  at(path: string): string {
    return `${this.folder}/${path}`;
  }

  write(path: string, contents: string | Uint8Array): void {
    Deno.mkdirSync(dirname(this.at(path)), { recursive: true });
    Deno.writeFileSync(
      this.at(path),
      typeof contents === "string" ? new TextEncoder().encode(contents) : contents,
    );
  }

  put(path: string, text: string): Promise<unknown> {
    return this.node.write(`${this.path}/${path}`, text);
  }

  onDisk(): Files {
    return filesIn(this.folder);
  }

  /** The files on the disk at a moment without temporary files. Each retry of a failed copy makes one for a short time. */
  async onDiskBetweenRetries(): Promise<Files> {
    let files: Files = {};
    await until(
      () => `no temporary file is among ${Object.keys(files).join(", ")}`,
      () => !Object.keys(files = this.onDisk()).some((path) => path.includes(".lux9-new-")),
    );
    return files;
  }

  async inTree(dir = ""): Promise<Files> {
    const { client } = this.node;
    const files: Files = {};
    await using directory = await client.open(this.path + dir, O.RDONLY);
    for (const { name } of await Array.fromAsync(directory.list())) {
      const path = `${this.path}${dir}/${name}`;
      const type = (await client.stat(path, { follow: false })).mode & S.IFMT;
      if (type === S.IFDIR) Object.assign(files, await this.inTree(`${dir}/${name}`));
      else if (type === S.IFREG) files[`${dir}/${name}`.slice(1)] = await client.readText(path);
    }
    return files;
  }

  /** The texts of a path's versions, newest first. */
  async history(path: string): Promise<string[]> {
    const { volume, versions } = await versionsOf(this.node.client, `${this.path}/${path}`);
    return await Promise.all(versions.map(({ at }) => this.node.read(`/snap/${volume}/${at}`)));
  }

  /** Waits for the engine, and asserts that both sides have these regular files. Conflict names end in `.conflict`. */
  async has(files: Files): Promise<void> {
    const { state, reason } = await this.order("wait");
    assert.deepEqual(plain(this.onDisk()), files, reason);
    assert.deepEqual(plain(await this.inTree()), files, reason);
    assert.ok(state === "synced" || state === "syncing", reason);
  }
}

/** Waits until folders on one path have nothing left to give each other. */
export async function settle(...folders: readonly SyncedFolder[]): Promise<void> {
  await until("the folders are at rest", async () => {
    for (const one of folders) await one.order("wait");
    const rows = await Promise.all(folders.map((one) => one.status()));
    return rows.every(({ state }) => state === "synced" || state === "held");
  }, 20_000);
}

export function filesIn(folder: string, dir = ""): Files {
  const files: Files = {};
  for (const { name, isDirectory, isFile } of Deno.readDirSync(folder + dir)) {
    if (isDirectory) Object.assign(files, filesIn(folder, `${dir}/${name}`));
    if (!isFile) continue;
    // The node may have renamed a temporary file since the listing.
    const text = ignoreErrnoSync(["ENOENT"], () => Deno.readTextFileSync(`${folder}${dir}/${name}`));
    if (text !== undefined) files[`${dir}/${name}`.slice(1)] = text;
  }
  return files;
}

export function plain(files: Files): Files {
  return Object.fromEntries(
    Object.entries(files).map(([path, text]) => [path.replace(/(\.conflict)-\w{8}-\w{8}/, "$1"), text]),
  );
}

export function numbered(count: number, dir = ""): Files {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`${dir}${i}.txt`, `file ${i}`]));
}
