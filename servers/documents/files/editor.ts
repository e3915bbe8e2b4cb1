import { errnoOf, NineError, reasonOf } from "lux9";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type JsonObject, parseDocument } from "../json/mod.ts";
import {
  baseOf,
  commit,
  editableText,
  isPresent,
  newId,
  noteOf,
  save,
  withoutOwnKeys,
} from "../merge/mod.ts";
import type { Settings } from "../settings.ts";
import { type Documents, idInName, isDocumentName } from "../store/mod.ts";
import { Drafts } from "./drafts.ts";
import type { Status } from "./status.ts";

/** `mv` from another file system removes a file, and creates it again within this time. */
const MOVE_MS = 2000;
const SCRATCH_MS = 600_000;
/** Indentation and `$conflicts` may make a file this many times as large as its JSON. */
const FORMATTING_FACTOR = 16;

/** Carries out the writes, renames and removals in the folder `edit`. */
export class Editor {
  /** Files that are no documents, such as the `tmp` of a script or an editor's backup. */
  readonly scratch: Drafts;
  readonly refused: Drafts;
  /** By name: when a document was removed, and whether a `mv` is replacing it. */
  readonly #removals = new Map<string, { readonly atMs: number; isMove?: boolean }>();

  constructor(
    readonly documents: Documents,
    readonly settings: Settings,
    readonly status: Status,
    stateFolder: string,
  ) {
    this.scratch = new Drafts(`${stateFolder}/scratch`);
    this.refused = new Drafts(`${stateFolder}/refused`);
  }

  /** Undefined for a removed document too. */
  async idOf(name: string): Promise<string | undefined> {
    const id = await this.documents.names.idOf(name);
    return id && await this.documents.isPresent(id) ? id : undefined;
  }

  async textOf(id: string): Promise<string> {
    const { heads, contents, conflicts } = await this.documents.view(id);
    return editableText(id, heads, contents, conflicts);
  }

  /** `mv` creates a private file, and a shell's `>` does not. */
  noteCreation(name: string, mode: number): void {
    const removal = this.#removals.get(name);
    if (removal) removal.isMove ||= (mode & 0o077) === 0 && performance.now() - removal.atMs < MOVE_MS;
  }

  async write(name: string, bytes: Uint8Array, user: string): Promise<void> {
    // This is how the WebSocket route checks the right to create a document.
    if (bytes.length === 0 && idInName(name)) return;
    // Many programs create an empty file first.
    const isEmptyAndNew = bytes.length === 0 && !this.#removals.get(name)?.isMove && !await this.idOf(name);
    if (isEmptyAndNew || !isDocumentName(name)) {
      if (this.scratch.hasRoom(user, bytes.length)) return this.scratch.write(user, name, bytes);
      throw new NineError("ENOSPC", "The folder has too many files that are no documents: remove some");
    }
    try {
      await this.#save(name, bytes, user);
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${name} ${this.#keep(name, bytes, user, reasonOf(thrown))}`);
    } finally {
      this.scratch.remove(user, name);
    }
    this.status.noteRefusal("refused", name);
  }

  /** The name and the history stay, so that the document can be restored. */
  async remove(name: string, user: string): Promise<void> {
    this.scratch.remove(user, name);
    const id = await this.idOf(name);
    if (!id) return;
    if (this.documents.catalog.doubleNames().some((one) => one.id === id)) {
      return await this.documents.names.set(name, undefined);
    }
    await this.documents.use(
      id,
      "save",
      (one) => one.change((doc) => commit(doc, { timeMs: Date.now(), isRemoval: true })),
    );
    if (!name.endsWith(".json")) await this.documents.names.set(name, undefined);
    await this.documents.summary(id);
    evictOldest(this.#removals.set(name, { atMs: performance.now() }), 100);
  }

  async rename(from: string, to: string, user: string): Promise<void> {
    const { names } = this.documents;
    const id = await this.idOf(from);
    if (!id && !isDocumentName(to)) return this.scratch.rename(user, from, to);
    if (!id) {
      await this.write(to, this.scratch.read(user, from), user).catch((thrown) => {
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

  /** Saves a file as a change of a document, and brings a removed one back. */
  async saveAs(id: string, file: JsonObject, user: string): Promise<void> {
    const { prose } = this.settings;
    await this.documents.use(id, "save", (document) =>
      document.change((doc, present) => {
        const timeMs = Date.now();
        const [problem] = document.problems;
        if (problem && doc.getHeads().length === 0) throw new NineError("EIO", problem);
        save(doc, file, { id, user, prose, timeMs, present });
        if (!isPresent(doc)) commit(doc, { timeMs });
      }));
  }

  /** Also removes the drafts of it. The caller's own temporary file may be the copy that is to replace it, so that is left to them. */
  async erase(id: string, name: string, user: string): Promise<void> {
    const [own] = this.scratch.containing(user, id);
    if (own) throw new NineError("EBUSY", `edit/${own} has a copy of ${name}: remove it first`);
    await this.documents.erase(id);
    await this.documents.names.set(name, undefined);
    for (const drafts of [this.scratch, this.refused]) {
      for (const one of drafts.users()) {
        for (const file of drafts.containing(one, id)) drafts.remove(one, file);
      }
    }
  }

  /** A file that stays was probably meant to be a document. Editors' backups and lock files are left alone. */
  reportOldScratch(): void {
    for (const user of this.scratch.users()) {
      for (const name of this.scratch.names(user)) {
        const { size, mtime } = this.scratch.stat(user, name)!;
        if (size === 0 || /^[.#]|~$/.test(name) || Date.now() - +mtime! < SCRATCH_MS) continue;
        if (Date.now() - +mtime! > 2 * SCRATCH_MS) continue;
        this.status.noteRefusal(
          "unsynced",
          name,
          "is only on this node, since a document's name must end in .json",
        );
      }
    }
  }

  async #save(name: string, bytes: Uint8Array, user: string): Promise<void> {
    const { documents } = this;
    const old = await documents.names.idOf(name);
    const isMove = this.#removals.get(name)?.isMove;
    this.#removals.delete(name);
    // The removal is undone first, so that a refused text leaves the document as it was.
    if (old && isMove) {
      await documents.use(old, "save", (one) => one.change((doc) => commit(doc, { timeMs: Date.now() })));
    }
    const file = this.#parse(bytes);
    const isFollowUp = baseOf(file.$base)?.id === old || file.$base === "now";
    if (old && (isFollowUp || await documents.isPresent(old))) return await this.saveAs(old, file, user);
    if (idInName(name)) throw new NineError("EINVAL", "No document has this id: choose a name for a new one");
    // The name comes first, so that a policy on it holds from the start.
    const id = newId();
    await documents.names.set(name, id);
    await this.saveAs(id, file, user);
  }

  /** `sed -i.bak` and some editors move a file aside, and then write it anew. That write brings the document back. */
  async #moveToBackup(id: string, name: string, backup: string, user: string): Promise<void> {
    await this.write(backup, new TextEncoder().encode(await this.textOf(id)), user);
    await this.remove(name, user);
    this.#removals.set(name, { atMs: performance.now(), isMove: true });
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
    await this.saveAs(target, { ...contents, $base: note!.copiedFrom!, $conflicts }, user);
    await this.documents.erase(copy);
  }

  #parse(bytes: Uint8Array): JsonObject {
    const { jsonBytes } = this.settings;
    const file = bytes.length <= FORMATTING_FACTOR * jsonBytes ? parseDocument(bytes) : undefined;
    const size = file ? new TextEncoder().encode(JSON.stringify(withoutOwnKeys(file))).length : bytes.length;
    if (size <= jsonBytes) return file!;
    throw new NineError(
      "EFBIG",
      `The JSON has ${size} bytes; the limit is ${jsonBytes}, the option jsonBytes`,
    );
  }

  /** Keeps a refused text and reports it, since shells and 9pfuse hide the error of a close. */
  #keep(name: string, bytes: Uint8Array, user: string, reason: string): string {
    const { refused } = this;
    const draft = `${new Date().toISOString()}-${name.slice(-64).toWellFormed()}`;
    let text = `was not saved. ${reason}. The text is in refused/${draft}`;
    try {
      for (const oldest of refused.names(user)) {
        if (refused.hasRoom(user, bytes.length)) break;
        refused.remove(user, oldest);
      }
      refused.write(user, draft, bytes);
      refused.write(user, `${draft}.why`, new TextEncoder().encode(`${reason}\n`));
    } catch (thrown) {
      text = `was not saved. ${reason}. ${reasonOf(thrown)}`;
    }
    this.status.noteRefusal("refused", name, text);
    return text;
  }
}
