import assert from "node:assert/strict";
import { errnoName } from "../os/mod.ts";
import { errnoOfPhrase } from "./errno_of_phrase.ts";

const read = (text: string): string => errnoName(errnoOfPhrase(text));

const CAUSES: Readonly<Record<string, string>> = {
  "does not exist": "ENOENT",
  "directory entry not found": "ENOENT",
  "no such file or directory": "ENOENT",
  "access permission denied": "EACCES",
  "create/wstat -- file exists": "EEXIST",
  "remove -- directory not empty": "ENOTEMPTY",
  "walk -- in a non-directory": "ENOTDIR",
  "open/create -- file is locked": "EBUSY",
  "exclusive use file already open": "EBUSY",
  "File system read only": "EROFS",
  "file system is full": "ENOSPC",
  "fid not found": "EBADF",
  "i/o error": "EIO",
  "ken has left the building": "EIO",
};
const NAMES = ["permissions.txt", "ann's file exists", "page not found", "fiddle", "namespace", "bad"];

Deno.test("errnoOfPhrase ignores a quoted name, whatever it says", () => {
  for (const [cause, code] of Object.entries(CAUSES)) {
    for (const name of [...NAMES, ...Object.keys(CAUSES), "x' exists: '", "a: not found", 'a"\nb']) {
      const quoted = `'${name.replaceAll("'", "''")}'`;
      const texts = [
        `${quoted} ${cause}`,
        `${quoted} ${quoted} ${cause}`,
        `${cause}: ${quoted}`,
        `${cause}: ${quoted.slice(0, -1)}`,
        `open ${JSON.stringify(name)}: ${cause}`,
      ];
      for (const text of texts) assert.equal(read(text), code, text);
    }
  }
});

Deno.test("errnoOfPhrase ignores the words of a name without quotes", () => {
  for (const [cause, code] of Object.entries(CAUSES)) {
    for (const name of NAMES) {
      for (const text of [`${name}: ${cause}`, `open /tmp/${name}: ${cause}`, `${cause}: ${name}`]) {
        assert.equal(read(text), code, text);
      }
    }
  }
  assert.equal(read("permission denied: not found"), "EIO");
  assert.equal(read("cannot read page not found"), "EIO");
  assert.equal(read("file permissions.txt not found"), "ENOENT");
  assert.equal(read("no such window"), "ENOENT");
});

Deno.test("errnoOfPhrase reads the exceptions of pyroute2", () => {
  assert.equal(read(`{"class": "KeyError", "argv": [], "str": "'file not found'"}`), "ENOENT");
  assert.equal(
    read(`{"class": "OSError", "argv": [13, "Permission denied"], "str": "[Errno 13] Permission denied"}`),
    "EACCES",
  );
  assert.equal(read(`{"class": "KeyError", "argv": [], "str": "108"}`), "EIO");
});
