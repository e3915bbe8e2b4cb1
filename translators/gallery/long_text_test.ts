/** Texts of several blocks: characters, quotes and line ends lie across the places where the modules cut their input. */
import { equal, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { galleryFolder } from "./gallery.ts";
import { runOnV8 } from "./testing/v8_wasi_fixture.ts";

Deno.test("csv2json reads the same rows wherever a block ends", async () => {
  const module = await Deno.readFile(join(galleryFolder("csv2json"), "module.wasm"));
  for (
    const [encoding, mark, letter] of [
      ["utf8", "", "😀"],
      ["utf16le", "\ufeff", "😀"],
      ["latin1", "", "süß "],
    ] as const
  ) {
    for (let shift = 0; shift < 14; shift++) {
      const rows = [["x".repeat(shift), "y"], ...Array(12_000).fill([`"\r\n`, letter]), [
        "z",
        letter.repeat(40_000),
      ]];
      const text = rows.map(([a, b]) => `"${a.replaceAll('"', '""')}";${b}\r\n`).join("");
      const { stdout, exitCode } = runOnV8(module, ["header=false"], Buffer.from(mark + text, encoding));
      equal(exitCode, 0);
      const came = new TextDecoder().decode(stdout).replaceAll("\n", "");
      ok(came === JSON.stringify(rows), `${encoding}, shifted by ${shift}`);
    }
  }
});
