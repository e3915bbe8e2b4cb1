import assert from "node:assert/strict";
import { checkRestorable } from "../../volume/restorable.ts";
import { isRegular, named } from "../copies.ts";
import type { PowerLossCopy } from "../power_loss_copy.ts";
import type { Shell } from "./client_operations.ts";
import { NineError } from "../../../os/mod.ts";

export function freshName(snapshots: readonly { readonly name: string }[]): string {
  let number = 1;
  while (snapshots.some(({ name }) => name === `s${number}`)) number++;
  return `s${number}`;
}

export async function snapshot(copy: PowerLossCopy, name: string): Promise<string> {
  copy.settleAll();
  copy.log("snapshot", { name });
  await copy.catchUp();
  return `snapshot create ${name}`;
}

export async function restore(
  { copy, done, contents }: Shell,
  pick: <T>(things: readonly T[]) => T,
): Promise<string | undefined> {
  const snapshots = copy.index.past.snapshots();
  if (snapshots.length === 0) return;
  const found = pick(snapshots);
  const path = pick(["", "", ...copy.entries(found.seq).map(({ path }) => path)]);
  try {
    const names = path === "" ? [] : path.split("/");
    checkRestorable(copy.index, names, names, found);
  } catch (thrown) {
    if (thrown instanceof NineError) return;
    throw thrown;
  }
  const texts = (seq?: number) =>
    copy.entries(seq).map(({ row }) => isRegular(row) ? contents.text(row) : "");
  if ([...texts(), ...texts(found.seq)].includes(undefined)) return;
  await snapshot(copy, freshName(snapshots));
  const wanted = copy.tree(found.seq);
  const before = texts();
  const there = new Set(copy.entries().map(({ row }) => named(row)));
  const links = copy.entries().filter(({ row }) => row.nlink > 1);
  // Until the restore is done, any text may be lost.
  for (const text of before) done.replaces(text ?? "", "");
  copy.log("restore", { snapshot: found.name, path, held: [...copy.held] });
  await copy.catchUp();
  // As with rm, removing one name of a file gives the file up, since another replica may remove the other
  // name.
  const unlinked = links.filter(({ path, row }) => copy.find(path) !== row.ino).map(({ row }) => row.ino);
  for (const { row } of copy.entries()) {
    if (isRegular(row) && !unlinked.includes(row.ino)) done.keeps(contents.text(row) ?? "");
  }
  for (const { row } of copy.entries()) if (isRegular(row) && !there.has(named(row))) contents.restored(row);
  if (path === "") assert.deepEqual(copy.tree(), wanted, `All is as in snapshot ${found.name}`);
  return `restore ${found.name} /${path}`;
}
