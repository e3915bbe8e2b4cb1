import { closeSync, openSync } from "node:fs";
import { c } from "../../os/libc/mod.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import type { Lab, LabNode, LabOptions } from "../mesh/lab.ts";

/** EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH of linux/ext4.h, with which xfstests cuts the power. */
const SHUTDOWN = 0x8004587dn;
const WITHOUT_FLUSH = Uint32Array.of(2);

export async function loopDisksMissing(): Promise<string | undefined> {
  const canMake = Deno.uid() === 0 && which("mkfs.ext4") && which("losetup");
  return canMake && (await run("losetup", ["-f"])).code === 0
    ? undefined
    : "needs root, loop devices and mkfs.ext4";
}

/** A real ext4 file system, which can fill, be unplugged and lose power. */
export class LoopDisk implements AsyncDisposable {
  isPlugged = false;
  readonly #guard: AsyncDisposable;

  private constructor(readonly at: string) {
    this.#guard = guard('umount -l "$1"; rm -f "$1.img"', at);
  }

  static async make(at: string, mebibytes: number): Promise<LoopDisk> {
    await Deno.mkdir(at, { recursive: true });
    await mustRun("truncate", ["-s", `${Math.ceil(mebibytes)}M`, `${at}.img`]);
    await mustRun("mkfs.ext4", ["-q", "-m0", "-b4096", "-N8192", "-Jsize=4", `${at}.img`]);
    const disk = new LoopDisk(at);
    await disk.plug();
    await Deno.chmod(at, 0o700);
    return disk;
  }

  async plug(): Promise<void> {
    if (!this.isPlugged) await mustRun("mount", ["-o", "loop", `${this.at}.img`, this.at]);
    this.isPlugged = true;
  }

  async unplug(): Promise<void> {
    if (this.isPlugged) await mustRun("umount", ["-l", this.at]);
    this.isPlugged = false;
  }

  /** Drops all that was not synced. The disk fails every call until `powerOn`. */
  cutPower(): void {
    if (!this.isPlugged) return;
    const fd = openSync(this.at, "r");
    const result = c.ioctl(fd, SHUTDOWN, WITHOUT_FLUSH);
    closeSync(fd);
    if (result !== 0) throw new Error(`${this.at} cannot be shut down`);
  }

  /** Mounts a copy of the image, since any mount namespace that was made meanwhile holds on to the dead file system. */
  async powerOn(): Promise<void> {
    if (!this.isPlugged) return;
    await this.unplug();
    await mustRun("sh", ["-ec", 'cp --sparse=always "$0" "$0.new"; mv "$0.new" "$0"', `${this.at}.img`]);
    await this.plug();
  }

  /** Another program takes all free space, with the file `filler`. */
  async fill(): Promise<void> {
    await run("sh", ["-c", 'for _ in 1 2; do cat /dev/zero >>"$0/filler"; sync -f "$0"; done', this.at]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.unplug();
    await Deno.remove(`${this.at}.img`);
    await this.#guard[Symbol.asyncDispose]();
  }
}

/** Starts a node on a new host, with its data directory on a disk of its own. */
export async function addOnCard(
  stack: AsyncDisposableStack,
  lab: Lab,
  name: string,
  mebibytes: number,
  options?: LabOptions,
): Promise<{ node: LabNode; card: LoopDisk }> {
  const home = `${lab.network.folder}/${name}`;
  await lab.network.add(name);
  const card = stack.use(await LoopDisk.make(`${home}-card`, mebibytes));
  await Deno.mkdir(`${card.at}/home`, { mode: 0o700 });
  await Deno.symlink(`${card.at}/home`, home);
  const node = await lab.add(name, options);
  stack.defer(() => node.stop("SIGKILL"));
  return { node, card };
}
