import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { leadsToPrivate } from "./link_end.ts";

const directory = (isInPlace) => ({ isDirectory: true, isInPlace });
const file = (isInPlace, text?) => ({ isDirectory: false, isInPlace, text });
/** The files of a mount. The link lies in `shared`, which other nodes write. */
const MOUNTED = {
  "": directory(false),
  "/shared": directory(true),
  "/shared/file": file(true),
  "/shared/here": file(true, "."),
  "/shared/up": file(true, ".."),
  "/shared/absolute": file(true, "/"),
  "/shared/loop": file(true, "loop"),
  "/own": directory(false),
  "/own/file": file(false),
  "/own/back": file(false, "../shared"),
};

/** Checks links in a mount that lies in a private folder, beside some files of the machine. */
const expect = (isPrivate, texts) =>
  inFolder(async (folder) => {
    await Deno.mkdir(`${folder}/docs`);
    await Deno.writeTextFile(`${folder}/docs/file`, "");
    await Deno.symlink("docs", `${folder}/link`);
    const mountPoint = `${folder}/mount`;
    const look = (path) => Promise.resolve(MOUNTED[path.slice(mountPoint.length)]);
    for (const text of texts) {
      assert.equal(
        await leadsToPrivate({ path: `${mountPoint}/shared/link`, text, mountPoint, look }),
        isPrivate,
        text,
      );
    }
  });

const ROOT = "../".repeat(30);

Deno.test("a link that comes back into its place, or through which no file can be made, is harmless", () =>
  expect(false, [
    "../shared/file",
    "../../mount/shared/new",
    "here/file",
    "../own/missing/file",
    "../own/file/below",
    "../../docs/missing/file",
    "../../missing",
    `${ROOT}dev/null`,
  ]));

Deno.test("a link to the user's other files in the mount is private, also by way of further links", () =>
  expect(true, [
    "..",
    "../own",
    "../own/file",
    "../own/new",
    "up/own/file",
    "absolute/file",
    "loop/file",
    "../own/back/file",
    "missing/../../own/file",
    "file/../../own/file",
  ]));

Deno.test("a link to the machine's folders, hidden names, special files or files that not everybody reads is private", () =>
  expect(true, [
    "../..",
    "../../docs",
    "../../docs/file",
    "../../docs/new",
    "../../link/file",
    "../../.profile",
    "../../missing/../docs/file",
    `${ROOT}dev/missing/file`,
    `${ROOT}proc/missing/file`,
  ]));
