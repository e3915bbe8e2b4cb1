import { NineError, unless } from "../../../os/mod.ts";
import { restoreClone } from "../../../state/clone/mod.ts";
import { type ContentsChoice, STATE } from "../../../state/copies/mod.ts";
import { cloningFolder, PACKS, VolumeStore } from "../../../state/volume/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { replicaOf } from "./conversation.ts";
import { runSession } from "./session.ts";
import { Damaged, type OpenVault } from "../objects/mod.ts";

export interface Materialized {
  /** Open; the caller closes it. */
  readonly store: VolumeStore;
  /** Why later changes are missing, if the log could not be applied to its end. */
  readonly problem?: string;
}

/**
 * Builds a replica in `folder` from the vault's checkpoint and log. One that `isReader` writes no record, so that its key
 * need never be admitted. Throws Damaged if the checkpoint is.
 */
export async function materialize(
  vault: OpenVault,
  folder: string,
  isReader: boolean,
  contents: ContentsChoice,
): Promise<Materialized> {
  const { head, objects } = vault;
  const { checkpoint } = head;
  if (checkpoint === undefined) {
    throw new NineError("ENODATA", `The first upload of ${head.name} to this vault was never completed`);
  }
  await removeReplica(folder);
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  async function* messages() {
    yield Uint8Array.fromBase64(checkpoint!.head);
    for (const ref of checkpoint!.rows) {
      yield concatenate([Uint8Array.of(STATE.rows), await objects.need(ref, "A part of the checkpoint")]);
    }
  }
  const chunks = await vault.chunks();
  const state = { messages: messages(), chunk: (id: Uint8Array) => chunks.read(id) };
  await restoreClone(folder, state, {
    keys: head.writers.map((key) => Uint8Array.fromHex(key)),
    isReader,
    contents,
  });
  // Read-only for now: a record of its own would need a session to be known in the vault.
  const store = await VolumeStore.open(folder, {
    rights: { isReader: true, members: new Map(), changers: new Set() },
  });
  try {
    // A reader only lends its last state to a merge, so it needs no history.
    const outcome = await runSession(vault, head, replicaOf(store), { stores: false, replays: !isReader });
    return {
      store,
      problem: outcome.kind === "done" ? outcome.refusal : "The vault's log does not follow its checkpoint",
    };
  } catch (thrown) {
    if (thrown instanceof Damaged) return { store, problem: thrown.message };
    await store.close();
    throw thrown;
  }
}

/** Removes a replica that is not open, or the beginning of one. */
export async function removeReplica(folder: string): Promise<void> {
  // The Worker that checked a failed clone may keep its packs open, and so their room, after it was terminated.
  const packs = `${cloningFolder(folder)}/${PACKS}`;
  for (const { name } of await unless(["ENOENT"], Array.fromAsync(Deno.readDir(packs))) ?? []) {
    await Deno.truncate(`${packs}/${name}`);
  }
  for (const path of [folder, cloningFolder(folder)]) {
    await unless(["ENOENT"], Deno.remove(path, { recursive: true }));
  }
}
