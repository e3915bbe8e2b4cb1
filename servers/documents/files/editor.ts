import { errnoOf, NineError } from "lux9";
import { within } from "../../../lib/async/pause.ts";
import { Removals } from "../../../lib/saves/mod.ts";
import { baseOf, commit, editableText, isId, isPresent, newId, noteOf, wasReadAs } from "../merge/mod.ts";
import type { Settings } from "../settings.ts";
import { type Documents, idInName, isDocumentName } from "../store/mod.ts";
import type { Drafts } from "./drafts.ts";
import { parseSave, saveFile } from "./saves.ts";
import type { Status } from "./status.ts";

/** `mv` from another file system removes a file, and creates it again within this time. */
const MOVE_MS = 2000;
/** So long a reader waits to see whether a removal is the first step of a `mv`. */
const GAP_MS = 1000;
const REMOVALS_MAX = 1000;
const BASE_BYTES_MAX = 4096;

/** A document that was just removed. */
interface Removal {
  readonly id: string;
  readonly atMs: number;
  /** The next file of its name continues the document, as after `mv`. Otherwise that is a new document. */
  isMove: boolean;
  /** Resolves when the removal is undone. */
  readonly undone: PromiseWithResolvers<void>;
}

/** Carries out the writes, renames and removals in the folder `edit`. */
export class Editor {
  /** Files that are no documents, such as the `tmp` of a script or an editor's backup. */
  readonly scratch: Drafts;
  readonly #removals = new Removals<Removal>(REMOVALS_MAX);
  /** The newest removal, by the document's name, while readers wait for its outcome. */
  readonly #gaps = new Map<string, Promise<unknown>>();
  /** The names that a `mv` has created anew, and not saved yet. */
  readonly #moving = new Map<string, Removal>();

  constructor(
    readonly documents: Documents,
    readonly settings: Settings,
    readonly status: Status,
  ) {
    this.scratch = status.scratch;
  }

  /** Undefined for a removed document too. */
  async idOf(name: string): Promise<string | undefined> {
    const id = await this.documents.names.idOf(name);
    return id && await this.documents.isPresent(id) ? id : undefined;
  }

  async textOf(id: string, name: string): Promise<string> {
    const { heads, contents, conflicts } = await this.documents.view(id);
    return editableText(id, heads, contents, conflicts, name);
  }

  /** Like `idOf`, but a document that `mv` is replacing is never missing. */
  async idForReader(name: string): Promise<string | undefined> {
    const gapBefore = this.#gaps.get(name);
    const id = await this.idOf(name);
    const gap = this.#gaps.get(name) ?? gapBefore;
    return id ?? await gap?.then(() => this.idForReader(name));
  }

  /** To be called before a file is created. Dispose of the result when that file is closed. */
  noteCreation(name: string, mode: number, user: string): Disposable | undefined {
    const removal = this.#removals.find(name, user);
    if (!removal) return undefined;
    // `mv` creates a private file, and a shell's `>` does not.
    removal.isMove ||= (mode & 0o077) === 0 && performance.now() - removal.atMs < MOVE_MS;
    return this.#removals.hold(name, user);
  }

  /**
   * Undoes the removal as soon as `mv` creates the file again, so that readers get the old version until the new one is saved.
   * Dispose of the result when that file is closed.
   */
  async continueMove(name: string, user: string): Promise<Disposable | undefined> {
    const removal = this.#removals.find(name, user);
    if (!removal?.isMove) return undefined;
    await this.#bringBack(name, user);
    this.#moving.set(name, removal);
    return {
      [Symbol.dispose]: () => {
        if (this.#moving.get(name) === removal) this.#moving.delete(name);
      },
    };
  }

  /** `isMoved`: the text is that of a temporary file which was renamed. */
  async write(name: string, bytes: Uint8Array, user: string, isMoved = false): Promise<void> {
    // This is how the WebSocket route checks the right to create a document.
    if (bytes.length === 0 && idInName(name)) return;
    // Many programs create an empty file first.
    const isEmptyAndNew = bytes.length === 0 && !this.#removals.find(name, user)?.isMove &&
      !await this.idOf(name);
    if (isEmptyAndNew || !isDocumentName(name)) {
      if (this.scratch.hasRoom(user, bytes.length)) return this.scratch.write(user, name, bytes);
      throw new NineError("ENOSPC", "The folder has too many files that are no documents: remove some");
    }
    const read = readOf(bytes);
    try {
      await this.#save(name, bytes, user, isMoved);
      this.#removals.forget(name);
      if (read) this.status.refused.noteCorrection({ user, file: name, read });
    } catch (thrown) {
      await this.#bringBack(name, user);
      const { message } = await this.status.refused.refuse({ user, file: name, read }, bytes, thrown);
      throw new NineError(errnoOf(thrown), `${name} was not saved. ${message}`);
    } finally {
      this.#moving.delete(name);
      this.scratch.remove(user, name);
    }
  }

  /** The name and the history stay, so that the document can be restored. */
  async remove(name: string, user: string, isMove = false): Promise<void> {
    if (this.#moving.has(name)) {
      // The other writer's text would go nowhere, and its `mv` would succeed.
      throw new NineError("EBUSY", `Another program is replacing ${name}: try again`);
    }
    this.scratch.remove(user, name);
    const id = await this.idOf(name);
    if (!id) return;
    if (this.documents.catalog.doubleNames().some((one) => one.id === id)) {
      return await this.documents.names.set(name, undefined);
    }
    const undone = Promise.withResolvers<void>();
    const gap: Promise<unknown> = within(GAP_MS, undone.promise).finally(() => {
      if (this.#gaps.get(name) === gap) this.#gaps.delete(name);
    });
    this.#gaps.set(name, gap);
    await this.documents.use(
      id,
      "save",
      (one) => one.change((doc) => commit(doc, { timeMs: Date.now(), isRemoval: true })),
    );
    if (!name.endsWith(".json")) await this.documents.names.set(name, undefined);
    await this.documents.summary(id);
    this.#removals.note(name, user, { id, atMs: performance.now(), isMove, undone });
  }

  async rename(from: string, to: string, user: string): Promise<void> {
    const { names } = this.documents;
    const id = await this.idOf(from);
    if (!id && !isDocumentName(to)) return this.scratch.rename(user, from, to);
    if (!id) {
      await this.write(to, this.scratch.read(user, from), user, true).catch((thrown) => {
        // For EINVAL, mv would speak of moving a folder into itself.
        throw thrown instanceof NineError && thrown.code === "EINVAL"
          ? new NineError("EILSEQ", thrown.message)
          : thrown;
      });
      return this.scratch.remove(user, from);
    }
    if (to.startsWith(from) && !isDocumentName(to)) return await this.#moveToBackup(id, from, to, user);
    const target = await this.idOf(to);
    if (target && target !== id) await this.#saveCopy(id, target, to, user);
    else if (!isDocumentName(to) || idInName(to)) {
      throw new NineError(
        "EPERM",
        "A document's name ends in .json, does not begin with a dot, and is no id",
      );
    } else await names.set(to, id);
    await names.set(from, undefined);
  }

  /** Also removes the drafts of it. The caller's own temporary file may be the copy that is to replace it, so that is left to them. */
  async erase(id: string, name: string, user: string): Promise<void> {
    const [own] = this.scratch.containing(user, id);
    if (own) throw new NineError("EBUSY", `edit/${own} has a copy of ${name}: remove it first`);
    await this.documents.erase(id);
    await this.documents.names.set(name, undefined);
    this.#removals.forget(name);
    for (const one of this.scratch.users()) {
      for (const file of this.scratch.containing(one, id)) this.scratch.remove(one, file);
    }
    this.status.refused.removeIf((text) => new TextDecoder().decode(text).includes(id));
  }

  async #save(name: string, bytes: Uint8Array, user: string, isMoved: boolean): Promise<void> {
    const { documents } = this;
    if (this.#removals.find(name, user)?.isMove) await this.#bringBack(name, user);
    const old = await documents.names.idOf(name);
    const file = await parseSave(documents, bytes, old);
    const base = baseOf(file.$base);
    // Otherwise the save would conflict with its own user's removal.
    if (base && base.id === old) await this.#bringBack(name, user);
    const isFollowUp = base?.id === old || file.$base === "now";
    if (old && (isFollowUp || await documents.isPresent(old))) {
      const doubt = await saveFile(documents, old, file, user, this.settings, isMoved);
      if (doubt) await this.status.noteDoubt(doubt, name, bytes, user);
      return;
    }
    if (base && wasReadAs(base, name) && isId(base.id) && await documents.isPresent(base.id)) {
      const newName = await documents.names.of(base.id);
      throw new NineError(
        "EINVAL",
        `The document was renamed to ${newName} after you read it. Save under that name, or read it again to make a copy`,
      );
    }
    if (idInName(name)) throw new NineError("EINVAL", "No document has this id: choose a name for a new one");
    // The name comes first, so that a policy on it holds from the start.
    const id = newId();
    await documents.names.set(name, id);
    await saveFile(documents, id, file, user, this.settings);
  }

  /** Undoes a removal that this user has just made, unless the name has gone to another document since. */
  async #bringBack(name: string, user: string): Promise<void> {
    const removal = this.#removals.find(name, user);
    if (!removal) return;
    const { documents } = this;
    if (await documents.names.idOf(name) === removal.id) {
      await documents.use(removal.id, "save", (one) =>
        one.change((doc) => {
          if (!isPresent(doc)) commit(doc, { timeMs: Date.now() });
        }));
    }
    this.#removals.forget(name);
    removal.undone.resolve();
  }

  /** `sed -i.bak` and some editors move a file aside, and then write it anew. That write brings the document back. */
  async #moveToBackup(id: string, name: string, backup: string, user: string): Promise<void> {
    await this.write(backup, new TextEncoder().encode(await this.textOf(id, name)), user);
    await this.remove(name, user, true);
  }

  /** A script's `tmp.json` has become a document of its own. Moving it back is the save that the script meant. */
  async #saveCopy(copy: string, target: string, name: string, user: string): Promise<void> {
    const { contents, heads } = await this.documents.view(copy);
    const note = await this.documents.use(
      copy,
      "read",
      (one) => one.read((doc) => noteOf(doc.getChangeMetaByHash(heads[0]))),
    );
    const base = baseOf(note?.copiedFrom);
    if (base?.id !== target || heads.length > 1) {
      throw new NineError(
        "EEXIST",
        `${name} is another document: remove it first, or save a file with its "$base"`,
      );
    }
    const $conflicts = base.conflicts.filter((id) => !note!.resolved?.includes(id)).map((id) => ({ id }));
    const file = { ...contents, $base: note!.copiedFrom!, $conflicts };
    await saveFile(this.documents, target, file, user, this.settings);
    await this.documents.erase(copy);
  }
}

/** The `$base` of a text, which is different for each read. It is the first key, and is found in broken JSON too. */
function readOf(bytes: Uint8Array): string | undefined {
  return /"\$base": *"(automerge:[^"]+)"/.exec(new TextDecoder().decode(bytes.subarray(0, BASE_BYTES_MAX)))
    ?.[1];
}
