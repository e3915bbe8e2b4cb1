import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { characterStart, placesOf, replaced, textOf } from "./saved_text.ts";

const utf16 = (text: string) => Buffer.from(text, "utf16le");
const utf32 = (text: string) => Buffer.from(Uint32Array.from(text, (char) => char.codePointAt(0)!).buffer);
const SAVINGS: Record<string, (text: string) => Buffer> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a mark": (text) => Buffer.from(`\ufeff${text}`),
  "windows-1252": (text) => Buffer.from(text.replaceAll("€", "\x80"), "latin1"),
  "UTF-16LE": (text) => utf16(`\ufeff${text}`),
  "UTF-16BE": (text) => utf16(`\ufeff${text}`).swap16(),
  "UTF-16LE without a mark": utf16,
  "UTF-16BE without a mark": (text) => utf16(text).swap16(),
  "UTF-32LE": (text) => utf32(`\ufeff${text}`),
  "UTF-32BE": (text) => utf32(`\ufeff${text}`).swap32(),
};

function edit(bytes: Uint8Array, old: string, replacement: string): Buffer {
  const text = textOf(bytes)!;
  const places = placesOf(text.text, old);
  assert.equal(places.length, 1, JSON.stringify(old));
  return Buffer.from(replaced(text, places[0], replacement));
}

Deno.test("an edit with LF keeps the encoding, the mark and the line ends of the file", () => {
  const before = "Größe\n5 €\n\nlast";
  for (const [name, encode] of Object.entries(SAVINGS)) {
    for (const end of ["\n", "\r\n", "\r"]) {
      const saved = (text: string) => encode(text.replaceAll("\n", end));
      assert.equal(textOf(saved(before))?.text, before.replaceAll("\n", end), name);
      for (
        const [old, now] of [
          ["Größe\n5", "Maß\nneu\n6"],
          ["\n5 €\n", "\n"],
          ["last", "é\nend\n"],
          ["\n\n", ""],
        ]
      ) {
        assert.deepEqual(edit(saved(before), old, now), saved(before.replace(old, now)), `${name} ${old}`);
      }
    }
  }
});

Deno.test("an edit leaves the lines around it as they are, however they are mixed", () => {
  const bytes = (text: string) => Buffer.from(text, "latin1");
  const mixed = bytes("a\xc3\xa9\nb\xe9\r\nc\n");
  assert.equal(textOf(mixed)?.text, "aé\nbé\r\nc\n");
  assert.deepEqual(edit(mixed, "b", "ü\nb"), bytes("a\xc3\xa9\n\xfc\r\nb\xe9\r\nc\n"));
  assert.deepEqual(edit(mixed, "a", "ü\na"), bytes("\xc3\xbc\na\xc3\xa9\nb\xe9\r\nc\n"));
  assert.throws(() => edit(mixed, "b", "→"), { code: "EILSEQ" });
  assert.equal(placesOf("x\r\ny x\ny", "x\ny").length, 2);
});

Deno.test("textOf takes no binary file for text", () => {
  for (const hex of ["00000000", "1f8b0800aa", "504b0304ff", "255044462de2e3", "fffe00d8"]) {
    assert.equal(textOf(Buffer.from(hex, "hex")), undefined, hex);
  }
});

Deno.test("characterStart cuts no character", () => {
  const starts = (bytes: Uint8Array, charset: "utf-8" | "utf-16le") =>
    Array.from(bytes, (_, at) => characterStart(bytes, at, charset)).join("");
  assert.equal(starts(Buffer.from("aé😀"), "utf-8"), "0113333");
  assert.equal(starts(Buffer.from("\xe9\x80a", "latin1"), "utf-8"), "012");
  assert.equal(starts(utf16("a😀b"), "utf-16le"), "00222266");
});
