import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { Disk } from "../disk/disk.ts";
import { Replacer } from "../disk/replacer.ts";
import { Pass, type PassOptions } from "./pass.ts";

/** Knows the texts that a loss of power would leave in its files. */
class WatchedDisk extends Disk {
  readonly #durable = new Map<string, string>();
  isFailing = false;

  text(path: string): string {
    return Deno.readTextFileSync(`${this.root}/${path}`);
  }

  durableText(path: string): string {
    return this.#durable.get(this.stat(path)!.id) ?? "";
  }

  override async sync(paths: ReadonlySet<string>): Promise<void> {
    await super.sync(paths);
    if (this.isFailing) throw new NineError("EIO", "The disk has failed");
    for (const path of paths) {
      const entry = this.stat(path);
      if (entry?.kind === "file") this.#durable.set(entry.id, this.text(path));
    }
  }
}

/** Runs `act` on a pass that has received a new text for `file`. `placed` gets the durable text as it takes that name. */
function withReceived(
  act: (pass: Pass, disk: WatchedDisk, placed: string[]) => Promise<void>,
): Promise<void> {
  return inFolder(async (root) => {
    using disk = new WatchedDisk(root);
    using stack = new DisposableStack();
    const replacer = stack.adopt(new Replacer("test", root), (replacer) => replacer.close());
    const pass = new Pass({ disk, replacer } as unknown as PassOptions);
    const staged = replacer.stage("file");
    Deno.writeTextFileSync(`${root}/file`, "old");
    Deno.writeTextFileSync(`${root}/${staged}`, "new");
    const placed: string[] = [];
    function place(): void {
      replacer.place(disk, staged, disk.stat(staged)!, "file", disk.stat("file"));
      placed.push(disk.durableText("file"));
    }
    pass.stage({ path: "file", staged, place }, "new".length);
    await act(pass, disk, placed);
  });
}

Deno.test("a received file is durable when it replaces the old one", () =>
  withReceived(async (pass, _disk, placed) => {
    await pass.drainStaged();
    assert.deepEqual(placed, ["new"]);
  }));

Deno.test("the old file stays if the disk fails to sync the received one", () =>
  withReceived(async (pass, disk) => {
    disk.isFailing = true;
    await assert.rejects(pass.drainStaged(), /The disk has failed/);
    await pass.abandon();
    assert.deepEqual([...disk.list("")], ["file"]);
    assert.equal(disk.text("file"), "old");
  }));
