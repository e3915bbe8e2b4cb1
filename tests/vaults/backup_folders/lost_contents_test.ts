/** A thin folder's disk dies before its vault has the latest versions. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";

const SIZE = 3_000_000;

Deno.test("a restore gives the older version for lost contents, and exits with 1", () =>
  inFolder(async (top) => {
    await using node = await startNode();
    const { on, usb, key, home } = node;
    const attempt = (...words: string[]) => lux9(...words, "--home", home);
    const restore = (volume: string, ...words: string[]) =>
      attempt("vault", "restore", volume, usb, ...key, ...words);
    const complete = randomBytes(SIZE);

    Deno.mkdirSync(`${top}/photos`);
    writeFileSync(`${top}/photos/sea.jpg`, complete);
    await on("vault", "add", `${top}/photos`, usb, "--thin", ...key);
    Deno.renameSync(usb, `${usb}-away`);
    writeFileSync(`${top}/photos/sea.jpg`, randomBytes(SIZE));
    await on("folder", "scan", `${top}/photos`);
    Deno.renameSync(`${top}/photos`, `${top}/dead`);
    Deno.renameSync(`${usb}-away`, usb);
    await attempt("vault", "sync", "photos");
    for (const target of [["--to", `${top}/out`], ["--as", "again"]]) {
      const { code, err } = await restore("photos", ...target);
      assert.equal(code, 1);
      assert.match(err, /sea.jpg: .* older version/);
    }
    await on("get", "/vol/again/sea.jpg", `${top}/from-volume`);
    for (const path of ["out/sea.jpg", "from-volume"]) {
      assert.ok(readFileSync(`${top}/${path}`).equals(complete));
    }
  }));
