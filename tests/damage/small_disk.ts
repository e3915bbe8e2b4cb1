import assert from "node:assert/strict";
import { randomFillSync } from "node:crypto";
import { crc32 } from "node:zlib";
import { Errno, errnoOf, O } from "../../9p/mod.ts";
import { call, type Dentry, file, now, type Server, walk } from "../../servers/volume/testing/fixture.ts";
import { volume } from "../../servers/volume/mod.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { VolumeStore, type VolumeStoreOptions } from "../../state/volume/mod.ts";

export const MIB = 1024 * 1024;

/** A tmpfs with one volume on it, which is served in this process. */
export class SmallDisk implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync({ prefix: "lux9-full-" });
  readonly path = `${this.folder}/volume`;
  store!: VolumeStore;
  server!: Server;
  root!: Dentry;
  #isOpen = false;
  /** The checksum of each file, as far as its writes were answered. */
  readonly #sums = new Map<string, number>();

  constructor(bytes: number) {
    run("mount", "-t", "tmpfs", "-o", `size=${bytes}`, "lux9-full", this.folder);
  }

  async open(options: VolumeStoreOptions = {}): Promise<void> {
    this.store = await VolumeStore.open(this.path, options);
    this.#isOpen = true;
    this.server = volume(this.store);
    this.root = now(this.server.attach("", call));
  }

  async close(): Promise<void> {
    if (this.#isOpen) await this.store.close();
    this.#isOpen = false;
  }

  get available(): number {
    return roomAt(this.folder).available;
  }

  /** As another program, takes all but so many bytes of the disk. */
  fill(left = 0): void {
    using other = Deno.openSync(`${this.folder}/other`, { create: true, append: true });
    const block = new Uint8Array(MIB);
    while (this.available > left) other.writeSync(block.subarray(0, Math.min(MIB, this.available - left)));
  }

  unfill(): void {
    Deno.removeSync(`${this.folder}/other`);
  }

  /** Writes random bytes to a new file until it has `bytes` or the disk is full. Returns how many it has. */
  async write(
    name: string,
    bytes: number,
    { step = 256 * 1024, beforeClose = () => {} } = {},
  ): Promise<number> {
    const { server } = this;
    const { node, handle } = await server.create(this.root, name, file, O.WRONLY, call);
    server.hold(node);
    this.#sums.set(name, 0);
    let at = 0;
    try {
      for (; at < bytes; at += step) {
        const data = randomFillSync(new Uint8Array(step));
        await server.write(node, handle, at, data, call);
        this.#sums.set(name, crc32(data, this.#sums.get(name)));
      }
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
    }
    beforeClose();
    await server.close(node, handle, call);
    server.drop(node);
    return at;
  }

  async remove(name: string): Promise<void> {
    await this.server.remove(walk(this.server, this.root, name), call);
    this.#sums.delete(name);
  }

  /** Every file reads as it was written. */
  checkFiles(): void {
    const into = new Uint8Array(MIB);
    for (const [name, expected] of this.#sums) {
      const node = walk(this.server, this.root, name);
      const handle = now(this.server.open(node, O.RDONLY, call));
      let sum = 0;
      for (let at = 0; at < node.inode.size; at += MIB) {
        sum = crc32(into.subarray(0, this.server.read(node, handle, at, into, call) as number), sum);
      }
      assert.equal(sum, expected, name);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close().finally(() => run("umount", "-l", this.folder));
    Deno.removeSync(this.folder);
  }
}

function run(command: string, ...args: string[]): void {
  const { success, stderr } = new Deno.Command(command, { args }).outputSync();
  if (!success) throw new Error(`${command} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}
