import assert from "node:assert/strict";
import * as fc from "fast-check";
import { bytesOfName, bytesOfPath, nameOfBytes, pathOfBytes } from "./name_bytes.ts";

fc.configureGlobal({ seed: 1 });

/** Bytes of a string whose characters are bytes. */
const bytes = (latin1: string) => Uint8Array.from(latin1, (char) => char.charCodeAt(0));

Deno.test("nameOfBytes writes what is not UTF-8 so that people can read it", () => {
  const names: [string, string][] = [
    ["gr\xf6\xdfe.txt", "gr\\xf6\\xdfe.txt"],
    ["\xff", "\\xff"],
    ["gr\xc3\xb6\xc3\x9fe", "größe"],
    ["half \xe2\x82", "half \\xe2\\x82"],
    ["surrogate \xed\xa0\x80", "surrogate \\xed\\xa0\\x80"],
    // What systemd calls its units, and other names with backslashes, stay as they are.
    ["dev-disk-by\\x2duuid.swap", "dev-disk-by\\x2duuid.swap"],
    ["home-J\\xc3\\xbcrg.mount", "home-J\\xc3\\xbcrg.mount"],
    ["C:\\x\\5c", "C:\\x\\5c"],
    // Those that would be taken for the first one here do not.
    ["gr\\xf6\\xdfe.txt", "gr\\x5cxf6\\x5cxdfe.txt"],
    ["gr\\x5cxf6\\x5cxdfe.txt", "gr\\x5cx5cxf6\\x5cx5cxdfe.txt"],
    ["a\\xf6\xf6", "a\\x5cxf6\\xf6"],
  ];
  for (const [name, text] of names) {
    assert.equal(nameOfBytes(bytes(name)), text);
    assert.deepEqual(bytesOfName(text), bytes(name), text);
  }
});

Deno.test("a name that is long when it is written has a short text, with its extension", () => {
  const name = `${"\xcf".repeat(150)}.doc`;
  const text = nameOfBytes(bytes(name))!;
  assert.ok(text.length <= 255 && text.endsWith(".doc"), text);
  assert.deepEqual(bytesOfName(text), bytes(name));
  // There are more names of 255 bytes than texts of 255 bytes.
  assert.equal(nameOfBytes(bytes("\xcf".repeat(255))), undefined);
});

Deno.test("no text leads out of a directory", () => {
  const out = bytes(`${"\xcf".repeat(100)}/../../etc/passwd`);
  const packed = `\\x+${out.toBase64({ alphabet: "base64url", omitPadding: true })}`;
  for (const text of [packed, "\\x+Li4", "\\x2f", "\\x2e\\x2e", "\\x00", "\\x+AA"]) {
    assert.deepEqual(bytesOfName(text), new TextEncoder().encode(text));
  }
});

Deno.test("every name has one text and every text one name", () => {
  const pieces = [
    "\\",
    "x",
    "5c",
    "f6",
    "+",
    "a",
    ".",
    "\\x",
    "\\x5c",
    "\\xf6",
    "\\x+",
    "\xf6",
    "\xc3",
    "\xbc",
    "\xe2\x82\xac",
    "9",
    "_",
  ];
  const name = fc.array(fc.constantFrom(...pieces), { maxLength: 90 }).map((some) =>
    bytes(some.join("")).slice(0, 255)
  );
  fc.assert(
    fc.property(name, (name) => {
      const text = nameOfBytes(name);
      if (text === undefined) return assert.ok(name.length > 60);
      assert.deepEqual(bytesOfName(text), name);
      assert.equal(new TextDecoder().decode(new TextEncoder().encode(text)), text);
    }),
    { numRuns: 1000 },
  );
  fc.assert(
    fc.property(
      fc.array(fc.constantFrom(...pieces.filter((piece) => /^[\0-\x7f]*$/.test(piece)), "ü"), {
        maxLength: 60,
      }),
      (some) => {
        const text = some.join("");
        if (new TextEncoder().encode(text).length <= 255) assert.equal(nameOfBytes(bytesOfName(text)), text);
      },
    ),
    { numRuns: 1000 },
  );
});

Deno.test("paths are written name by name", () => {
  const target = bytes("../gr\xf6\xdfe/J\\xc3\\xbcrg//\xff");
  assert.equal(pathOfBytes(target), "../gr\\xf6\\xdfe/J\\xc3\\xbcrg//\\xff");
  for (const path of ["../gr\xf6\xdfe/J\\xc3\\xbcrg//\xff", "/", "/\xff/", "a\\x/b", ""]) {
    assert.deepEqual(bytesOfPath(pathOfBytes(bytes(path))!), bytes(path));
  }
  assert.equal(pathOfBytes(bytes(`a/${"\xff".repeat(300)}`)), undefined);
});

Deno.test("a name that was written again and again is read without trying every combination of its escapes", () => {
  const text = `\\x${"5cx".repeat(83)}ff`;
  assert.equal(nameOfBytes(bytesOfName(text)), text);
});
