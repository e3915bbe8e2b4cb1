import assert from "node:assert/strict";
import { c } from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";
import { flip } from "../../tests/support/flip.ts";
import { noise } from "../../tests/support/noise.ts";
import { decodeDescriptor } from "../chunks/mod.ts";
import { STORED_BYTES_MAX } from "../store/thin_rows.ts";
import { World } from "../testing/copies.ts";
import type { ThinParts } from "./parts.ts";
import { refer } from "./refer.ts";
import { attach } from "./roots.ts";

const TEXT = noise(STORED_BYTES_MAX / 2 + 1000, 1).toHex();

interface Photo {
  /** Its path in the thin folder. */
  readonly file: string;
  /** Tells the volume that the folder has it. */
  refer(): void;
  /** Whether the volume reads some of it from the folder. */
  isExternal(): boolean;
  /** Its contents in the volume. */
  read(): string;
}

/** Runs `act` on a large file that a volume has stored, and that its thin folder has too. */
function withPhoto(act: (photo: Photo) => void): Promise<void> {
  return World.with(1, ([copy], world) => {
    const parts: ThinParts = copy.writer.thin.parts;
    const folder = `${world.folder}/photos`;
    const file = `${folder}/photo`;
    Deno.mkdirSync(folder);
    Deno.writeTextFileSync(file, TEXT);
    const ino = copy.mkdir("photos");
    copy.write("photos/photo", TEXT);
    attach(parts, folder, ino, true).toArray();
    const content = copy.row("photos/photo").content!;
    const [{ number: root }] = parts.rows.roots();
    const synced = { root, path: "photo", stamp: "", content, isStoredTwice: false, mayFreeCopy: true };
    const { reader } = parts.contents;
    act({
      file,
      refer: () => void refer(parts, [synced]).toArray(),
      isExternal: () => reader.ids(decodeDescriptor(content)).some((id) => !parts.rows.isStored(id)),
      read() {
        const bytes = new Uint8Array(TEXT.length);
        reader.read(decodeDescriptor(content), 0, bytes);
        return new TextDecoder().decode(bytes);
      },
    });
  });
}

/** Until the result is disposed of, `succeeds` is asked before each fsync of the file. */
function onSync(file: string, succeeds: () => boolean): Disposable {
  const { fsync } = c;
  const path = Deno.realPathSync(file);
  const value = (fd: number) =>
    fsync(Deno.readLinkSync(`/proc/self/fd/${fd}`) !== path || succeeds() ? fd : -1);
  Object.defineProperty(c, "fsync", { value, configurable: true });
  return { [Symbol.dispose]: () => void Reflect.deleteProperty(c, "fsync") };
}

Deno.test("the volume gives up its copy only after the folder's file was synced", () =>
  withPhoto((photo) => {
    let wasSyncedFirst = false;
    using _ = onSync(photo.file, () => (wasSyncedFirst ||= !photo.isExternal(), true));
    photo.refer();
    assert.ok(photo.isExternal());
    assert.ok(wasSyncedFirst);
  }));

Deno.test("the volume keeps its copy of a file that the folder's disk fails to sync", () =>
  withPhoto((photo) => {
    using _ = onSync(photo.file, () => false);
    photo.refer();
    Deno.truncateSync(photo.file);
    assert.ok(photo.read() === TEXT);
  }));

Deno.test("the volume keeps its copy of the bytes that differ in the folder's file", () =>
  withPhoto((photo) => {
    flip(photo.file, 500_000);
    photo.refer();
    assert.ok(photo.isExternal(), "the other bytes have left the packs");
    assert.ok(photo.read() === TEXT);
  }));

Deno.test("bytes that change in the folder's file later are refused, and never read as the old version", () =>
  withPhoto((photo) => {
    photo.refer();
    flip(photo.file, 500_000);
    assert.throws(photo.read, { errno: Errno.EIO });
    flip(photo.file, 500_000);
    assert.ok(photo.read() === TEXT);
  }));
