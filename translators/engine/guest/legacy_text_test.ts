import { equal, throws } from "node:assert/strict";
import { DECODE_PATH, decodeLegacy } from "./legacy_text.ts";

function decode(latin1: string): string {
  return new TextDecoder().decode(decodeLegacy(`${DECODE_PATH}${btoa(latin1)} ${btoa(latin1)}`));
}

Deno.test("decodeLegacy gives a Python script the detector's text, or its doubt", () => {
  equal(decode("Köln\n"), "windows-1252\nKöln\n");
  throws(() => decode("¥5\n"), /in doubt.*"¥5"/);
});
