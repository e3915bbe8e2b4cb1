import assert from "node:assert/strict";
import { readArguments } from "./raw_arguments.ts";

Deno.test("readArguments gives names that are not UTF-8 as the tree shows them", () => {
  const never = () => assert.fail("nothing is to be read");
  assert.deepEqual(readArguments(["put", "größe.txt"], never), ["put", "größe.txt"]);
  const cmdline = Uint8Array.from("deno\0run\0put\0gr\xf6\xdfe.txt\0\0/data\0", (char) => char.charCodeAt(0));
  const args = ["put", "gr\ufffd\ufffde.txt", "", "/data"];
  assert.deepEqual(readArguments(args, () => cmdline), ["put", "gr\\xf6\\xdfe.txt", "", "/data"]);
});
