import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { DATABASE } from "../volume/mod.ts";
import { carry } from "../testing/carry_exchange.ts";
import { copyFolder } from "../testing/folder_exchange.ts";
import { Volume } from "../testing/volume_client.ts";
import { receiveClone, verify } from "../worker/mod.ts";
import { asOriginal, begun, meet, SHORT, shortened } from "../testing/meetings.ts";
import { slow } from "../../tests/support/form.ts";
import { noise } from "../../tests/support/noise.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";

/** Makes one side's independent changes. */
async function change(volume: Volume, who: string): Promise<void> {
  await volume.mkdir(`of ${who}`);
  await volume.put(`of ${who}/file`, `written by ${who}`);
  await volume.put(`temporary ${who}`, "x");
  await volume.mv(`temporary ${who}`, `of ${who}/renamed`);
  await volume.put("folder/shared", `second of ${who}`);
  await volume.chmod("folder/moved", who === "a" ? 0o600 : 0o640);
  await volume.mv("folder/moved", `of ${who}/moved`);
  await volume.put("notes.md", who === "a" ? "one a\n\ntwo\n\nthree\n" : "one\n\ntwo\n\nthree b\n");
  if (who === "a") await volume.rm("gone");
  await volume.put("same name", `by ${who}`);
}

function check(volume: Volume, whose: readonly string[]): void {
  const lines = volume.tree().join("\n");
  for (const who of whose) {
    for (
      const text of [
        `of ${who}/file = written by ${who}`,
        `of ${who}/renamed = x`,
        `second of ${who}`,
        `by ${who}`,
      ]
    ) {
      assert.ok(lines.includes(text), `${text} in\n${lines}`);
    }
  }
  assert.equal(lines.match(/moved = moved/g)?.length, 1, lines);
  assert.ok(!lines.includes("gone"), lines);
  if (whose.length > 1) assert.ok(lines.includes("notes.md = one a\n\ntwo\n\nthree b\n"), lines);
}

Deno.test("a copied home gets a key of its own, and syncs with the original", async () => {
  await inFolder(async (folder) => {
    const folders = [`${folder}/a`, `${folder}/b`];
    await begun(folders[0]);
    copyFolder(folders[0], folders[1]);
    {
      await using a = await Volume.open(folders[0]);
      await using b = await Volume.open(folders[1]);
      await change(a, "a");
      await change(b, "b");
      assert.deepEqual(await meet(a, b), []);
      check(a, ["a", "b"]);
    }
    const [mine, theirs] = folders.map((each) => {
      using db = new DatabaseSync(`${each}/${DATABASE}`, { readOnly: true });
      return String(db.prepare("SELECT value FROM meta WHERE key = 'secret'").get()!.value);
    });
    assert.notEqual(mine, theirs);
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  });
});

slow.test("an undetected copy of a home yields its branch when it meets the original, and nothing is lost", async () => {
  for (let round = 0; round < 3; round++) {
    await inFolder(async (folder) => {
      const folders = [`${folder}/a`, `${folder}/b`];
      await begun(folders[0]);
      copyFolder(folders[0], folders[1]);
      asOriginal(folders[1]);
      {
        await using a = await Volume.open(folders[0]);
        await using b = await Volume.open(folders[1]);
        assert.equal(a.store.status().incarnation, b.store.status().incarnation);
        await change(a, "a");
        await a.store.snapshot("of a", "me");
        await change(b, "b");
        await b.store.snapshot("of b", "me");
        const before = [a.tree(), b.tree()];
        const steps = await meet(a, b);
        assert.equal(steps.length, 1, steps.join());
        check(a, ["a", "b"]);
        // The snapshots are unchanged.
        for (const [i, volume] of [a, b].entries()) {
          const { seq } = volume.store.index.past.snapshot(`of ${"ab"[i]}`)!;
          assert.deepEqual(volume.tree(seq), before[i]);
        }
        assert.notEqual(a.store.status().incarnation, b.store.status().incarnation);
        await a.put("later", "of a");
        await b.put("later still", "of b");
        assert.deepEqual(await meet(a, b), []);
      }
      for (const each of folders) assert.deepEqual(verify(each).problems, []);
    });
  }
});

slow.test("a restored backup takes a new author, and gets its lost writes back", async () => {
  await inFolder(async (folder) => {
    const [a, b, backup] = ["a", "b", "backup"].map((name) => `${folder}/${name}`);
    await begun(a);
    copyFolder(a, b);
    {
      await using first = await Volume.open(a);
      await using other = await Volume.open(b);
      await meet(first, other);
    }
    copyFolder(a, backup);
    {
      await using first = await Volume.open(a);
      await using other = await Volume.open(b);
      await change(first, "a");
      await meet(first, other);
    }
    Deno.removeSync(a, { recursive: true });
    Deno.renameSync(backup, a);
    asOriginal(a);
    {
      await using restored = await Volume.open(a);
      await using other = await Volume.open(b);
      const before = restored.store.status().incarnation;
      // First without new writes of its own, and then with some.
      const [step] = await meet(restored, other);
      assert.match(step, /"older".* again -/);
      assert.notEqual(restored.store.status().incarnation, before);
      check(restored, ["a"]);
      await other.put("of b", "y");
      await restored.put("new", "x");
      await meet(restored, other);
    }
    for (const each of [a, b]) assert.deepEqual(verify(each).problems, []);
  });
});

slow.test("a restored backup that is written to before its first exchange loses nothing, nor does a third replica", async () => {
  await inFolder(async (folder) => {
    const [a, b, c, backup] = ["a", "b", "c", "backup"].map((name) => `${folder}/${name}`);
    await begun(a);
    copyFolder(a, b);
    copyFolder(a, c);
    copyFolder(a, backup);
    {
      await using first = await Volume.open(a);
      await using second = await Volume.open(b);
      await change(first, "a");
      await meet(first, second);
      await second.put("of a/file", "written by a and changed by b");
      await second.put("of b", "after a");
    }
    Deno.removeSync(a, { recursive: true });
    Deno.renameSync(backup, a);
    asOriginal(a);
    {
      await using restored = await Volume.open(a);
      await using second = await Volume.open(b);
      await using third = await Volume.open(c);
      await change(restored, "restored");
      await restored.rm("gone");
      // The third replica has seen one branch, and the second the other.
      await meet(restored, third);
      await third.put("of restored/file", "written by restored and changed by c");
      await third.put("of c", "after restored");
      await meet(second, third);
      await meet(second, restored);
      await meet(third, restored);
      await meet(third, second);
      const lines = third.tree().join("\n");
      for (
        const text of ["written by a and changed by b", "written by restored and changed by c", "second of a"]
      ) assert.ok(lines.includes(text), `${text} in\n${lines}`);
      assert.ok(
        lines.includes("second of restored") && lines.includes("after a") && lines.includes("after restored"),
      );
      assert.equal(lines.match(/renamed = x/g)?.length, 2, lines);
      assert.deepEqual(restored.tree(), third.tree());
      assert.deepEqual(second.tree(), third.tree());
    }
    for (const each of [a, b, c]) assert.deepEqual(verify(each).problems, []);
  });
});

Deno.test("a replica that returns after records were pruned merges the peer's state, and loses no write", async () => {
  await inFolder(async (folder) => {
    const folders = [`${folder}/a`, `${folder}/b`];
    await begun(folders[0]);
    copyFolder(folders[0], folders[1]);
    {
      await using a = await Volume.open(folders[0], SHORT);
      await using b = await Volume.open(folders[1], SHORT);
      await meet(a, b);
      await change(a, "a");
      await a.put("large", noise(500_000, 1));
      await shortened(a);
      await change(b, "b");
      await b.store.snapshot("of b", "me");
      const before = b.tree();
      const steps = await meet(a, b);
      assert.match(steps[0], /"gone"/);
      check(a, ["a", "b"]);
      // The snapshots are unchanged, on the returning replica too.
      const { past } = b.store.index;
      assert.deepEqual(b.tree(past.snapshot("of b")!.seq), before);
      const name = past.snapshots().find(({ name }) => name.startsWith("before-rejoin-"))!.name;
      assert.deepEqual(b.tree(past.snapshot(name)!.seq), before);
      await a.put("later", "of a");
      await b.put("later still", "of b");
      assert.deepEqual(await meet(a, b), []);
    }
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  });
});

Deno.test("replicas that each pruned records which the other lacks merge each other's state", async () => {
  await inFolder(async (folder) => {
    const folders = [`${folder}/a`, `${folder}/b`];
    await begun(folders[0]);
    copyFolder(folders[0], folders[1]);
    {
      await using a = await Volume.open(folders[0], SHORT);
      await using b = await Volume.open(folders[1], SHORT);
      await meet(a, b);
      for (const [volume, who] of [[a, "a"], [b, "b"]] as const) {
        await change(volume, who);
        await shortened(volume);
      }
      const steps = await meet(a, b);
      assert.equal(steps.length, 2, steps.join());
      check(a, ["a", "b"]);
    }
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  });
});

Deno.test("a rejoin that is cut anywhere leaves the replica unchanged, and the next one succeeds", async () => {
  await inFolder(async (folder) => {
    const folders = [`${folder}/a`, `${folder}/b`];
    await begun(folders[0]);
    copyFolder(folders[0], folders[1]);
    {
      await using a = await Volume.open(folders[0], SHORT);
      await using b = await Volume.open(folders[1], SHORT);
      await change(a, "a");
      for (let i = 0; i < 3; i++) await a.put(`large ${i}`, noise(900_000, i));
      await shortened(a);
      await change(b, "b");
      const before = b.tree();
      const requests = { request: { do: "rejoin" }, other: { do: "state" } } as const;
      let cuts = 0;
      for (let cutAfter = 0;; cutAfter++) {
        const { a: event } = await carry(await b.store.exchange(), await a.store.exchange(), {
          ...requests,
          cutAfter,
        });
        if (event !== undefined && "rejoined" in event) break;
        assert.deepEqual(b.tree(), before);
        assert.ok(++cuts < 30, JSON.stringify(event));
      }
      assert.ok(cuts > 3);
      await meet(a, b);
      check(b, ["a", "b"]);
    }
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  });
});

Deno.test("a copied home's writes revive files and folders that were trimmed elsewhere", async () => {
  await inFolder(async (folder) => {
    const [a, b, c] = ["a", "b", "c"].map((name) => `${folder}/${name}`);
    {
      await using first = await Volume.open(a);
      for (const name of ["d", "d/e", "untouched"]) await first.mkdir(name);
      await first.put("d/e/kept", "old");
      await first.put("d/e/left", "as it was");
      await first.put("untouched/file", "x");
      await receiveClone(b, await first.source());
    }
    copyFolder(a, c);
    {
      await using first = await Volume.open(a);
      await using second = await Volume.open(b);
      for (const path of ["d/e/kept", "d/e/left", "d/e", "d", "untouched/file", "untouched"]) {
        await first.rm(path);
      }
      await meet(first, second);
      await meet(first, second);
      await first.store.collect();
      await using third = await Volume.open(c);
      await third.put("d/e/kept", "newer");
      await third.chmod("d/e/kept", 0o600);
      await third.mkdir("d/e/new");
      await third.put("d/e/new/file", "y");
      const steps = await meet(third, first);
      assert.match(steps[0], /"gone"/);
      await meet(first, second);
      await meet(second, third);
      assert.deepEqual(second.tree(), [
        "d/ 755",
        "d/e/ 755",
        "d/e/kept = newer 600",
        "d/e/new/ 755",
        "d/e/new/file = y 644",
      ]);
    }
    for (const each of [a, b, c]) assert.deepEqual(verify(each).problems, []);
  });
});

slow.test("a replica that is killed while it yields a branch or merges a state has the old or the new state", async () => {
  await inFolder(async (folder) => {
    const from = `${folder}/from`;
    const gone = `${folder}/gone`;
    await begun(from);
    copyFolder(from, `${folder}/fork`);
    asOriginal(`${folder}/fork`);
    {
      await using a = await Volume.open(from);
      await using b = await Volume.open(`${folder}/fork`);
      await change(a, "a");
      await change(b, "b");
    }
    copyFolder(from, gone);
    {
      // The records that the other replica lacks are pruned too.
      await using a = await Volume.open(from, SHORT);
      await shortened(a);
    }
    const seen = new Set<string>();
    // An immediate kill comes before any yielding. For later ones, it depends on the machine's speed.
    for (const afterMs of [undefined, 5, 15, 80]) {
      const folders = ["a", "b"].map((name) => `${folder}/${name} ${afterMs}`);
      copyFolder(`${folder}/fork`, folders[0]);
      copyFolder(gone, folders[1]);
      for (const each of folders) asOriginal(each);
      {
        const a = await Volume.open(folders[0]);
        const b = await Volume.open(folders[1]);
        const ends = [await a.store.exchange(), await b.store.exchange()];
        const carried = carry(ends[0], ends[1]).catch(() => {});
        if (afterMs !== undefined) await new Promise((wake) => setTimeout(wake, afterMs));
        for (const { store } of [a, b]) store.abandon();
        for (const end of ends) end.close();
        await carried;
      }
      for (const each of folders) assert.deepEqual(verify(each).problems, []);
      {
        await using a = await Volume.open(folders[0]);
        await using b = await Volume.open(folders[1]);
        seen.add((await meet(a, b)).map((step) => step.includes("fork") ? "fork" : "other").join());
        check(a, ["a", "b"]);
      }
      for (const each of folders) assert.deepEqual(verify(each).problems, []);
    }
    assert.ok(seen.has("fork"), [...seen].join("; "));
    for (const afterMs of [20, 100]) {
      const folders = ["c", "d"].map((name) => `${folder}/${name} ${afterMs}`);
      copyFolder(gone, folders[0]);
      copyFolder(from, folders[1]);
      {
        await using b = await Volume.open(folders[1], SHORT);
        const a = await Volume.open(folders[0], SHORT);
        await a.put("of the copy", "x");
        const ends = [await a.store.exchange(), await b.store.exchange()];
        const requests = { request: { do: "rejoin" }, other: { do: "state" } } as const;
        const carried = carry(ends[0], ends[1], requests).catch(() => {});
        await new Promise((wake) => setTimeout(wake, afterMs));
        a.store.abandon();
        for (const end of ends) end.close();
        await carried;
        assert.deepEqual(verify(folders[0]).problems, []);
        // As if it had been killed during a rejoin.
        Deno.writeTextFileSync(`${folders[0]}/rejoin.sqlite`, "part of another copy's state");
        await using again = await Volume.open(folders[0], SHORT);
        assert.ok(!existsSync(`${folders[0]}/rejoin.sqlite`), "what is of no use any more goes");
        await meet(again, b);
        assert.ok(again.tree().includes("of the copy = x 644"));
      }
      for (const each of folders) assert.deepEqual(verify(each).problems, []);
    }
  });
});

type Change = (volume: Volume, peer: Volume) => Promise<unknown>;

/** Syncs the changes of `lose` between two replicas, and then runs `act` with one of them rolled back to before that. */
function withRollback(lose: Change, act: Change, options?: typeof SHORT): Promise<void> {
  return inFolder(async (folder) => {
    const [own, other, snapshot] = ["own", "other", "snapshot"].map((name) => `${folder}/${name}`);
    await begun(own);
    copyFolder(own, other);
    await using peer = await Volume.open(other, options);
    async function run(change?: Change): Promise<boolean> {
      await using volume = await Volume.open(own);
      await change?.(volume, peer);
      await meet(volume, peer);
      return volume.store.index.meta("rolledBack") !== undefined;
    }
    // The first session admits the peer's key, and the second one brings its statement.
    await run(meet);
    copyFolder(own, snapshot);
    assert.equal(await run(lose), false);
    Deno.removeSync(own, { recursive: true });
    Deno.renameSync(snapshot, own);
    asOriginal(own);
    assert.equal(await run(act), true);
    await run((volume) => volume.put("last", "last"));
    assert.equal(peer.store.index.meta("rolledBack"), undefined);
    assert.deepEqual(verify(own).problems, []);
  });
}

slow.test("a replica that only receives notices that it was rolled back", () =>
  withRollback((_, peer) => peer.put("news", "news"), meet));

slow.test("a rolled-back replica keeps its new writes although the peer has pruned the records at the fork", () =>
  withRollback(async (volume, peer) => {
    await change(volume, "a");
    await meet(volume, peer);
    await shortened(peer);
  }, async (volume, peer) => {
    await volume.put("new", "after the rollback");
    await assert.rejects(meet(volume, peer), /rolled back .* the next sync catches up/);
    await meet(volume, peer);
    check(volume, ["a"]);
    assert.match(peer.tree().join("\n"), /new = after the rollback/);
  }, SHORT));
