import { ignoreErrno, isPresent, NineError } from "../../../os/mod.ts";
import { restoreClone } from "../../../state/clone/mod.ts";
import { type ContentsChoice, STATE } from "../../../state/copies/mod.ts";
import { cloningFolder, DATABASE, PACKS, VolumeStore } from "../../../state/volume/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { replicaOf } from "./conversation.ts";
import { runSession } from "./session.ts";
import { Damaged, type OpenVault, readInOrder } from "../objects/mod.ts";

export interface Materialized {
  /** Open; the caller closes it. */
  readonly store: VolumeStore;
  /** Why later changes are missing, if the log could not be applied to its end. */
  readonly problem?: string;
}

export interface MaterializeOptions {
  readonly contents: ContentsChoice;
  /** It writes no record, so that its key need never be admitted. */
  readonly isReader: boolean;
  /** Each change of the log becomes a version of its own. */
  readonly replays: boolean;
}

/**
 * Builds a replica in `folder` from the vault's checkpoint and log. It goes on from an interrupted attempt there, so the caller
 * removes any that was for another state. Throws Damaged if the checkpoint is.
 */
export async function materialize(
  vault: OpenVault,
  folder: string,
  options: MaterializeOptions,
): Promise<Materialized> {
  const { head } = vault;
  if (!isPresent(`${folder}/${DATABASE}`)) await cloneCheckpoint(vault, folder, options);
  // Read-only for now: a record of its own would need a session to be known in the vault.
  const store = await VolumeStore.open(folder, {
    rights: { isReader: true, members: new Map(), changers: new Set() },
    retention: { everything: Infinity, hourly: Infinity, daily: Infinity },
  });
  try {
    const outcome = await runSession(vault, head, replicaOf(store), {
      stores: false,
      replays: options.replays,
    });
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

async function cloneCheckpoint(
  vault: OpenVault,
  folder: string,
  { contents, isReader, replays }: MaterializeOptions,
): Promise<void> {
  const { head, objects } = vault;
  const { checkpoint } = head;
  if (checkpoint === undefined) {
    throw new NineError("ENODATA", `The first upload of ${head.name} to this vault was never completed`);
  }
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  async function* messages() {
    yield Uint8Array.fromBase64(checkpoint!.head);
    for (const ref of checkpoint!.rows) {
      yield concatenate([Uint8Array.of(STATE.rows), await objects.need(ref, "A part of the checkpoint")]);
    }
  }
  const chunks = await vault.chunks();
  const state: Parameters<typeof restoreClone>[1] = {
    messages: messages(),
    chunks: (wanted) => readInOrder(chunks, wanted),
  };
  const floor = new Map(head.floor);
  const records = head.vector.reduce(
    (sum, [author, { number }]) => sum + number - (floor.get(author) ?? 0),
    0,
  );
  await restoreClone(folder, state, {
    keys: head.writers.map((key) => Uint8Array.fromHex(key)),
    isReader,
    contents,
    replayedRecords: replays ? records : undefined,
  });
}

/** Removes a replica that is not open, or the beginning of one. */
export async function removeReplica(folder: string): Promise<void> {
  // The Worker that checked a failed clone may keep its packs open, and so their room, after it was terminated.
  const packs = `${cloningFolder(folder)}/${PACKS}`;
  for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(packs))) ?? []) {
    await Deno.truncate(`${packs}/${name}`);
  }
  for (const path of [folder, cloningFolder(folder)]) {
    await ignoreErrno(["ENOENT"], Deno.remove(path, { recursive: true }));
  }
}
