import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { NineError } from "../../../os/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { served } from "../testing/served.ts";
import { Tree } from "../tree.ts";
import { folders } from "./testing/folders.ts";
import { copyTree } from "./copy.ts";
import { localSide } from "./local_side.ts";
import { remoteSide } from "./remote_side.ts";
import type { CopyLocation } from "./same.ts";
import type { CopySide } from "./side.ts";

/** Calls `event` at each read after the first megabyte. */
function midway({ side, path }: CopyLocation, event: () => void): CopyLocation {
  const source: CopySide["source"] = async (...args) => {
    const file = await side.source(...args);
    let total = 0;
    return {
      async read(into) {
        if (total > 1e6) event();
        const count = await file.read(into);
        total += count ?? 0;
        return count;
      },
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  };
  return { side: { ...side, source }, path };
}

function fail(): never {
  throw new NineError("EIO", "The sender is gone");
}

Deno.test("a copy of a large file that is disturbed midway", async (t) => {
  await using here = await folders();
  await using node = await served(mem());
  await using tree = await Tree.dial(node.address);
  // Only a target that is known to be another file is overwritten in place.
  const side = {
    ...remoteSide(tree),
    identity: (path: string) => here.side.identity(path === "/large" ? "/top" : "/sub"),
  };
  const large = { side, path: "/large" };
  Deno.writeFileSync(`${here.folder}/large`, randomBytes(3e6));
  Deno.writeTextFileSync(`${here.folder}/old`, "precious");
  await copyTree(here.at("/top/large"), large);

  const targets = {
    "a server": here.at("/top/a"),
    "this machine": { side: localSide(), path: `${here.folder}/b` },
    "the tree": { side, path: "/c" },
  };
  for (const [name, target] of Object.entries(targets)) {
    await t.step(`keeps the old file in ${name}`, async () => {
      await copyTree(here.at("/top/old"), target);
      const stop = new AbortController();
      for (const event of [fail, () => stop.abort()]) {
        await assert.rejects(copyTree(midway(large, event), target, { signal: stop.signal }));
        await copyTree(target, here.at("/top/seen"));
        assert.equal(here.text("seen").slice(0, 20), "precious");
      }
    });
  }

  for (const isLinked of [false, true]) {
    await t.step(`keeps a file above 256 MiB${isLinked ? " with two names" : ""}`, async () => {
      const path = `${here.folder}/huge`;
      const target = here.at("/top/huge");
      Deno.writeTextFileSync(path, "precious", { mode: 0o640 });
      Deno.truncateSync(path, 2 ** 28 + 1);
      if (isLinked) Deno.linkSync(path, `${path}.link`);
      const names = readdirSync(here.folder).sort();
      const stop = new AbortController();
      for (const event of [fail, () => stop.abort()]) {
        await assert.rejects(copyTree(midway(large, event), target, { signal: stop.signal }));
        assert.equal(Deno.statSync(path).size, 2 ** 28 + 1);
      }
      await copyTree(large, target, { preserve: "mode" });
      assert.ok(here.text(isLinked ? "huge.link" : "huge") === here.text("large"));
      assert.equal(Deno.statSync(path).mode! & 0o777, 0o640);
      assert.deepEqual(readdirSync(here.folder).sort(), names);
    });
  }

  await t.step("refuses to overwrite a file above 256 MiB where there is no room for both", async () => {
    Deno.truncateSync(`${here.folder}/huge`, 2 ** 28 + 1);
    const full = { ...here.side, freeBytes: undefined, diskFreeBytes: () => Promise.resolve(0) };
    await assert.rejects(copyTree(large, { side: full, path: "/top/huge" }), /is unchanged.*remove it first/);
    assert.equal(Deno.statSync(`${here.folder}/huge`).size, 2 ** 28 + 1);
  });

  await t.step("says so where the old contents are gone", async () => {
    await assert.rejects(copyTree(midway(here.at("/top/large"), fail), here.at("/top/a")), /is cut short/);
  });
});

Deno.test("a file that changes during its copy gives one version, or an error", async (t) => {
  await using here = await folders();
  const path = `${here.folder}/busy`;
  const copy = (event: () => void, to: string) => {
    const source = midway(here.at("/top/busy"), event);
    return copyTree({ ...source, side: { ...source.side, isRemote: true } }, here.at(to), {
      needsOneVersion: true,
    });
  };
  let round = 0;
  function rewrite(): void {
    using file = Deno.openSync(path, { write: true });
    file.writeSync(new Uint8Array(3e6).fill(65 + ++round % 26));
    file.utimeSync(round, round);
  }
  Deno.writeTextFileSync(path, "a".repeat(3e6));

  await t.step("it is copied again after one change", async () => {
    await copy(() => round === 0 && rewrite(), "/top/once");
    assert.ok(here.text("once") === here.text("busy"));
  });

  await t.step("one that keeps changing fails, and leaves the target as it was", async () => {
    const before = here.text("once");
    for (const to of ["/top/once", "/top/never"]) await assert.rejects(copy(rewrite, to), /keeps changing/);
    assert.ok(here.text("once") === before);
    assert.equal(readdirSync(here.folder).includes("never"), false);
  });

  await t.step("one that only grows is copied as far as it went", async () => {
    const { side } = here.at("/top/busy");
    const stat: CopySide["stat"] = (...args) => {
      Deno.writeTextFileSync(path, "more\n", { append: true });
      return side.stat(...args);
    };
    await copyTree({ side: { ...side, stat }, path: "/top/busy" }, here.at("/top/log"), {
      needsOneVersion: true,
    });
    const log = here.text("log");
    const busy = here.text("busy");
    assert.ok(log.length > 3e6 && log.length < busy.length && busy.startsWith(log));
  });
});
