import assert from "node:assert/strict";
import { FileWatch } from "./file_watch.ts";
import type { Dentry } from "./dentry.ts";
import { Fixture, owner } from "./testing/fixture.ts";

Deno.test("FileWatch hears of a change as soon as its call has returned, and of no other file", async () => {
  const changes: [boolean, (at: (path: string) => string) => void][] = [
    [false, (at) => Deno.readFileSync(at("d/file"))],
    [false, (at) => Deno.writeTextFileSync(at("d/other"), "new")],
    [false, (at) => Deno.chmodSync(at("d/other"), 0o600)],
    [true, (at) => Deno.writeTextFileSync(at("link"), "new")],
    [true, (at) => Deno.chmodSync(at("link"), 0o600)],
    [true, (at) => Deno.chmodSync(at("d"), 0o700)],
    [true, (at) => Deno.removeSync(at("d/other"))],
    [true, (at) => Deno.renameSync(at("d"), at("e"))],
    // All that shows of a program that writes through a mapping.
    [true, (at) => Deno.openSync(at("link"), { write: true }).close()],
  ];
  for (const [isHeard, change] of changes) {
    using served = new Fixture();
    const dir = served.mkdir(served.root, "d");
    for (const name of ["file", "other"]) Deno.writeTextFileSync(served.at(`d/${name}`), "old");
    Deno.linkSync(served.at("d/file"), served.at("link"));
    const file = await served.server.walk(dir, "file", owner) as Dentry;
    using watch = new FileWatch();
    assert.ok(served.server.watchFile(dir, watch) && served.server.watchFile(file, watch));
    change((path) => served.at(path));
    assert.equal(watch.hasChanged(), isHeard, String(change));
  }
});
