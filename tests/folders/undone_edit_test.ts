/** A save from an editor that has not reloaded its file. A change through the tree stands for one from a peer. */
import assert from "node:assert/strict";
import { order } from "../../faces/client/control/mod.ts";
import { FolderNode, settle } from "./synced_folder.ts";
import { slow } from "../support/form.ts";

Deno.test("a save that undoes an incoming edit which was read is reported, and that version outlasts the thinning of history", async () => {
  await using lab = await FolderNode.start();
  const f = await lab.folder({ stale: "list\n", reloaded: "list\n" }).add();
  for (const text of ["list\nbuy milk\n", "list\nbuy milk\nand tea\n"]) {
    for (const name of ["stale", "reloaded"]) await f.put(name, text);
    await settle(f);
  }
  for (const name of ["stale", "reloaded"]) Deno.readFileSync(f.at(name));
  const saved = { stale: "list\ncall mum\n", reloaded: "list\nbuy milk\nand tea\ncall mum\n" };
  for (const [name, text] of Object.entries(saved)) f.write(name, text);
  await f.has(saved);
  assert.deepEqual((await f.status()).undoneEdits?.map(({ path }) => path), ["stale"]);

  await order(
    lab.node.client,
    ["volume", "retention", "data", "everything=0", "hourly=0", "daily=0"],
    "/ctl",
  );
  await order(lab.node.client, ["volume", "gc", "data"], "/ctl");
  assert.deepEqual(await f.history("stale"), [saved.stale, "list\nbuy milk\nand tea\n"]);
  assert.equal((await f.order("confirm")).undoneEdits, undefined);
});

const OLD = "one\ntwo\nthree\nfour\n";
const INCOMING = `${OLD}call the dentist\n`;
const SAVED = OLD.replace("one", "ONE");

slow.test("a save that undoes an incoming edit keeps it as a conflict file, unless a program has read it", async () => {
  await using lab = await FolderNode.start();
  const unread = ["unread", "renamedOver", "readAfterSave", "earlierRead", "scanned", "restarted"];
  const read = ["onDisk", "inTree", "beforeRestart", "afterRestart"];
  const all = [...unread, ...read];
  const each = (names: string[], text: string, ending = "") =>
    Object.fromEntries(names.map((name) => [name + ending, text]));
  const f = await lab.folder(each(all, OLD)).add();
  await f.put("earlierRead", `${OLD}call\n`);
  await settle(f);
  Deno.readFileSync(f.at("earlierRead"));
  await lab.node.read(`${f.path}/earlierRead`);
  for (const name of all) await f.put(name, INCOMING);
  await settle(f);

  // A new stamp makes the node read the file.
  Deno.chmodSync(f.at("scanned"), 0o600);
  await f.order("reread");
  await settle(f);
  for (const name of ["onDisk", "beforeRestart"]) Deno.readFileSync(f.at(name));
  await lab.node.read(`${f.path}/inTree`);
  f.write("../temporary", SAVED);
  Deno.renameSync(f.at("../temporary"), f.at("renamedOver"));
  for (const name of ["unread", "readAfterSave", "earlierRead", "scanned", "onDisk", "inTree"]) {
    f.write(name, SAVED);
  }
  Deno.readFileSync(f.at("readAfterSave"));
  await settle(f);

  await f.whilePaused(() => Deno.readFileSync(f.at("restarted")));
  Deno.readFileSync(f.at("afterRestart"));
  for (const name of ["restarted", "beforeRestart", "afterRestart"]) f.write(name, SAVED);
  await settle(f);
  await f.has({ ...each(all, SAVED), ...each(unread, INCOMING, ".conflict") });
  assert.deepEqual((await f.status()).undoneEdits?.map(({ path }) => path).sort(), read.sort());
});

slow.test("a save that undoes an unread edit is not merged with a later edit", async () => {
  await using lab = await FolderNode.start();
  const f = await lab.folder({ "list.txt": `top\n\n${OLD}` }).add();
  await f.put("list.txt", `top\n\n${INCOMING}`);
  await settle(f);
  await f.whilePaused(async () => {
    await f.put("list.txt", `TOP\n\n${INCOMING}`);
    f.write("list.txt", `top\n\n${OLD}`);
  });
  await settle(f);
  await f.has({ "list.txt": `TOP\n\n${INCOMING}`, "list.txt.conflict": `top\n\n${OLD}` });
});

slow.test("a large file that is saved over an unread version keeps that version", async () => {
  await using lab = await FolderNode.start();
  const old = "0123456789".repeat(300_000);
  const f = await lab.folder({ large: old }).add();
  await f.put("large", `${old}more`);
  await settle(f);
  f.write("large", old);
  await settle(f);
  await f.has({ large: old, "large.conflict": `${old}more` });
});

Deno.test("a save that lacks an unread row keeps it, however similar its own row is", async () => {
  await using lab = await FolderNode.start();
  const table = "date;customer;amount\n2027-01-05;Jones;310.00\n";
  const miller = `${table}2027-01-08;Miller;120.00\n`;
  const smith = `${table}2027-01-08;Smith;75.50\n`;
  const f = await lab.folder({ unread: table, corrected: table, generated: "last run by a\n" }).add();
  for (const name of ["unread", "corrected"]) await f.put(name, miller);
  await f.put("generated", "last run by b\n");
  await settle(f);
  Deno.readFileSync(f.at("corrected"));
  for (const name of ["unread", "corrected"]) f.write(name, smith);
  f.write("generated", "last run by c\n");
  await settle(f);
  await f.has({ unread: smith, "unread.conflict": miller, corrected: smith, generated: "last run by c\n" });
});
