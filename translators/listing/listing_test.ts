import { deepStrictEqual, match, ok, rejects, strictEqual } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readEnvironment } from "./environment.ts";
import { Listing, ROOT } from "./listing.ts";

const parse = (...lines: (object | string)[]) =>
  Listing.parse(
    Buffer.from(lines.map((line) => typeof line === "string" ? line : JSON.stringify(line)).join("\n")),
  );

function namesIn(listing: Listing, directory = ROOT): string[] {
  const names: string[] = [];
  for (let at = listing.next(directory, 0); at !== 0; at = listing.next(directory, at)) {
    names.push(listing.name(at));
  }
  return names;
}

Deno.test("Listing finds each name after its table has grown, and keeps their order", async () => {
  const paths = Array.from({ length: 5000 }, (_, i) => `${i % 7}/${i % 11}/${i}`);
  const listing = await parse(...paths.map((path) => ({ path })));
  for (const path of paths) strictEqual(listing.member(listing.find(path.split("/"))!).path, path);
  strictEqual(listing.find(["0", "0", "1"]), undefined);
  deepStrictEqual(namesIn(listing, listing.find(["1", "1"])).slice(0, 3), ["1", "78", "155"]);
  // A client may send any cookie.
  for (const cookie of [listing.find(["1", "1", "1"])!, 1e9, 2 ** 63]) {
    strictEqual(listing.next(ROOT, cookie), 0);
  }
});

Deno.test("Listing makes a valid name of any path, and gives the module its own", async () => {
  const long = "é".repeat(200);
  const listing = await parse(
    ...["a\0b", "\ud800", `${long}1.txt`, `${long}2.txt`, "//./../c", "..", "d/".repeat(600)].map((path) => ({
      path,
    })),
  );
  const names = namesIn(listing);
  deepStrictEqual([names[0], names[1], names[4], names.length], ["a%00b", "\ufffd", "c", 5]);
  for (const name of names.slice(2, 4)) ok(Buffer.byteLength(name) <= 255 && name.endsWith(".txt"));
  strictEqual(listing.member(listing.find(["c"])!).path, "//./../c");
  match(listing.notes.join("\n"), /shown as "c"\n.*has no name.*\n.*512 levels/);
});

Deno.test("Listing keeps a directory that has members, and leaves out a hard link to nothing", async () => {
  const listing = await parse({ path: "d/a" }, { path: "d" }, { path: "h", type: "hardlink", target: "d" });
  deepStrictEqual([namesIn(listing), listing.member(listing.find(["d"])!).type], [["d"], "directory"]);
  strictEqual(listing.notes.length, 2);
});

Deno.test("A member lies in the block before its line, and a hard link in that of its target", async () => {
  const listing = await parse(
    { path: "plain", at: 0, size: 1 },
    { block: "one" },
    { path: "a", at: 0, size: 1 },
    { block: "two" },
    { path: "link", type: "hardlink", target: "a" },
    { path: "own", key: "k" },
  );
  const member = (name: string) => listing.member(listing.find([name])!);
  deepStrictEqual(["plain", "a", "link", "own"].map((name) => member(name).block), [
    undefined,
    "one",
    "one",
    undefined,
  ]);
  deepStrictEqual(readEnvironment(member("link")).map(([, value]) => value), ["read", "", "one"]);
  deepStrictEqual(readEnvironment(member("own")).map(([, value]) => value), ["read", "own", "k"]);
});

Deno.test("Listing names the line that breaks the interface", async () => {
  const wrong = [
    "{",
    "null",
    "[]",
    { path: 1 },
    { path: "a", at: 0 },
    { path: "a", type: "symlink" },
    { block: "\0" },
  ];
  for (const line of wrong) {
    await rejects(parse({ path: "ok" }, "", line), { code: "EIO", message: /^Line 3 / });
  }
});
