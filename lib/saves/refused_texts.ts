import { errnoOf, ignoreErrnoSync, NineError, reasonOf } from "../../os/mod.ts";
import { Serial } from "../async/serial.ts";

/** The limit for one user. Older texts make room, and the newest stays in any case. */
const TEXTS_MAX = 100;
const NAME_CHARS_MAX = 48;
const REASON_CHARS_MAX = 1000;
const WHY = ".why";

export interface RefusedSave {
  readonly user: string;
  /** The file that was to be saved, as messages name it. */
  readonly file: string;
  /** A write has failed, so the text may lack its end. */
  readonly isPartial?: boolean;
  /** Names the read that the text was edited from, if the text says so. */
  readonly read?: string;
}

interface KeptText extends Omit<RefusedSave, "user"> {
  /** Its user's folder on the disk. */
  readonly folder: string;
  /** Its name in the folder of refused texts. */
  readonly name: string;
  readonly reason: string;
}

/** The fields of a request's user that decide which texts it reaches. */
interface Reader {
  readonly name: string;
  readonly standing: string;
  readonly scopes?: unknown;
}

interface Options {
  /** The folder's path in messages. */
  readonly shownAt: string;
  /** For one user. */
  readonly bytesMax: number;
  /** The name of a user's folder on the disk. */
  readonly folderName?: (user: string) => string;
  /** Each text gets a file `NAME.why` with its reason. */
  readonly hasReasonFiles?: boolean;
}

type Text = Uint8Array | AsyncIterable<Uint8Array>;

/**
 * The texts of refused saves, in a folder on the disk for each user. A hidden file beside each text records its save, so that
 * the text is reported for as long as it exists, also after a restart.
 */
export class RefusedTexts {
  /** Called when a text was kept or removed. */
  onChange: () => void = () => {};
  readonly #kept = new Map<string, KeptText>();
  readonly #keeping = new Serial();
  #lastMs = 0;

  constructor(readonly folder: string, readonly options: Options) {
    for (const path of this.#allFiles()) {
      const [, folder, name] = /^(.*)\/\.([^/]+)$/s.exec(path) ?? [];
      if (name) this.#kept.set(name, { ...readRecord(path, name), folder, name });
    }
  }

  /** Keeps a text, and returns the error for its writer: `thrown`, with the place of the text. */
  async refuse(save: RefusedSave, text: Uint8Array, thrown: unknown): Promise<NineError> {
    const reason = reasonOf(thrown);
    const outcome = await this.keep(save, text, reason).then(
      (path) => placeText(path, save),
      (failure) => `The text could not be kept: ${reasonOf(failure).split(" (os error")[0]}`,
    );
    return new NineError(errnoOf(thrown), `${sentence(reason)} ${outcome}`);
  }

  /**
   * `refuse` for a save that brought no text, such as an empty file. An empty text stands for it, and replaces the file's earlier one.
   * Many programs empty a file before they write it, so call `forgetEmpty` when the file is saved or removed.
   */
  async refuseEmpty(save: RefusedSave, thrown: unknown): Promise<NineError> {
    const earlier = this.#emptyTextsOf(save.file);
    const error = await this.refuse(save, new Uint8Array(), thrown);
    for (const { folder, name } of earlier) this.#delete(folder, name, true);
    return new NineError(errnoOf(error), reasonOf(thrown));
  }

  /** Ends the report of `refuseEmpty`. The texts that are somebody's work stay. */
  forgetEmpty(file: string): Promise<void> {
    return this.#keeping.run(() => {
      const empty = this.#emptyTextsOf(file);
      for (const { folder, name } of empty) this.#delete(folder, name, true);
      if (empty.length > 0) this.onChange();
      return Promise.resolve();
    });
  }

  /** Ends the reports of the texts that an accepted save from the same read has corrected. The texts stay. */
  noteCorrection({ user, file, read }: Required<Omit<RefusedSave, "isPartial">>): void {
    const folder = this.#folderOf(user);
    const corrected = [...this.#kept.values()].filter((one) =>
      one.folder === folder && one.file === file && one.read === read
    );
    for (const { name } of corrected) {
      ignoreErrnoSync(["ENOENT"], () => Deno.removeSync(`${folder}/.${name}`));
      this.#kept.delete(name);
    }
    if (corrected.length > 0) this.onChange();
  }

  #emptyTextsOf(file: string): KeptText[] {
    return [...this.#kept.values()].filter((one) =>
      one.file === file && sizeOf(`${one.folder}/${one.name}`) === 0
    );
  }

  /** Stores a text durably, and returns its path for messages. */
  keep(save: RefusedSave, text: Text, reason: string): Promise<string> {
    return this.#keeping.run(async () => {
      const kept = { ...save, name: this.#newName(save.file), reason: reason.slice(0, REASON_CHARS_MAX) };
      const { user, name } = kept;
      const folder = this.#folderOf(user);
      try {
        await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
        await writeDurably(`${folder}/${name}`, text);
        await writeDurably(`${folder}/.${name}`, new TextEncoder().encode(JSON.stringify(kept)));
        if (this.options.hasReasonFiles) await Deno.writeTextFile(`${folder}/${name}${WHY}`, `${reason}\n`);
      } catch (thrown) {
        this.#delete(folder, name, true);
        throw thrown;
      }
      this.#kept.set(name, { ...kept, folder });
      this.#makeRoom(folder);
      this.onChange();
      return `${this.options.shownAt}/${name}`;
    });
  }

  /** The reader's own files, oldest first. A token with scopes gets none: its user may have written them outside its scopes. */
  names({ name, scopes }: Reader): string[] {
    return scopes ? [] : visibleIn(this.#folderOf(name));
  }

  /** The path on the disk of one of the reader's files. The node's owner reaches every user's texts by their names. */
  pathOf(reader: Reader, name: string): string | undefined {
    if (name.startsWith(".")) return undefined;
    const path = `${this.#folderFor(reader, name)}/${name}`;
    return sizeOf(path) === undefined ? undefined : path;
  }

  /** Removing a text ends its report. */
  remove(reader: Reader, name: string): void {
    if (!this.pathOf(reader, name)) throw new NineError("ENOENT", `There is no refused text ${name}`);
    this.#delete(this.#folderFor(reader, name), name, false);
    this.onChange();
  }

  /** Removes all users' texts that match, for erasing a secret. */
  removeIf(matches: (text: Uint8Array) => boolean): void {
    for (const path of this.#allFiles()) {
      const cut = path.lastIndexOf("/");
      if (path[cut + 1] === "." || sizeOf(path) === undefined || !matches(Deno.readFileSync(path))) continue;
      this.#delete(path.slice(0, cut), path.slice(cut + 1), true);
    }
    this.onChange();
  }

  /**
   * One report for each file that has refused texts, newest first. `text` follows the file's name in a sentence. Without `user`,
   * they are all users' reports, which only the node's owner may see.
   */
  reports(user?: string): { readonly file: string; readonly path: string; readonly text: string }[] {
    const present = [...this.#kept.values()]
      .filter((one) => user === undefined || one.folder === this.#folderOf(user))
      .filter((one) => sizeOf(`${one.folder}/${one.name}`) !== undefined)
      .sort((a, b) => a.name < b.name ? 1 : -1);
    return [...Map.groupBy(present, ({ file }) => file)].map(([file, [last, ...earlier]]) => {
      const path = `${this.options.shownAt}/${last.name}`;
      const more = earlier.length > 0 ? ` (${earlier.length} earlier beside it)` : "";
      const reason = sentence(last.reason.split("\n", 1)[0]);
      const place = sizeOf(`${last.folder}/${last.name}`) === 0 ? "" : ` ${placeText(path, last)}`;
      return { file, path, text: `was not saved. ${reason}${place}${more}` };
    });
  }

  /** Names sort by time, and cannot be guessed by a token of the same user with other scopes. */
  #newName(file: string): string {
    this.#lastMs = Math.max(Date.now(), this.#lastMs + 1);
    const time = new Date(this.#lastMs).toISOString().replace(/[-:.]/g, "");
    const secret = crypto.getRandomValues(new Uint8Array(8)).toHex();
    const base = file.slice(file.lastIndexOf("/") + 1).replace(/[^\w.-]|\.(?=why$)/g, "_");
    return `${time}-${secret}-${base.slice(-NAME_CHARS_MAX)}`;
  }

  #folderOf(user: string): string {
    return `${this.folder}/${
      this.options.folderName?.(user) ?? encodeURIComponent(user).replaceAll(".", "%2E")
    }`;
  }

  #folderFor(reader: Reader, name: string): string {
    const isOwner = reader.standing === "owner" && !reader.scopes;
    return isOwner && this.#kept.get(name)?.folder || this.#folderOf(reader.name);
  }

  #allFiles(): string[] {
    return namesIn(this.folder).flatMap((user) =>
      namesIn(`${this.folder}/${user}`).map((name) => `${this.folder}/${user}/${name}`)
    );
  }

  /** The file with the most texts loses its oldest, so that a failing script does not push out another file's only text. */
  #makeRoom(folder: string): void {
    const texts = visibleIn(folder).filter((name) => !(this.options.hasReasonFiles && name.endsWith(WHY)));
    const sizes = new Map(texts.map((name) => [name, sizeOf(`${folder}/${name}`) ?? 0]));
    const isTooLarge = () => sizes.values().reduce((sum, size) => sum + size) > this.options.bytesMax;
    while (sizes.size > TEXTS_MAX || sizes.size > 1 && isTooLarge()) {
      const byFile = Map.groupBy(sizes.keys(), (name) => this.#kept.get(name)?.file ?? name);
      const [oldest] = byFile.values().reduce((most, names) => names.length > most.length ? names : most);
      this.#delete(folder, oldest, true);
      sizes.delete(oldest);
    }
  }

  /** A user removes the reason's file separately, as `rm *` expects. */
  #delete(folder: string, name: string, withReason: boolean): void {
    for (const one of [name, `.${name}`, ...withReason ? [name + WHY] : []]) {
      ignoreErrnoSync(["ENOENT", "ENOTDIR"], () => Deno.removeSync(`${folder}/${one}`));
    }
    this.#kept.delete(name);
  }
}

/** A text whose record is damaged, or was cut short by a crash, is reported under its own name. */
function readRecord(path: string, name: string): Pick<KeptText, "file" | "reason" | "isPartial" | "read"> {
  try {
    const { file, reason, isPartial, read } = JSON.parse(Deno.readTextFileSync(path));
    const isWhole = typeof file === "string" && typeof reason === "string";
    if (isWhole) {
      return { file, reason, isPartial: isPartial === true, ...typeof read === "string" && { read } };
    }
  } catch { /* The same holds for a record that cannot be read. */ }
  return { file: name, reason: "The record of its file and of the reason is damaged" };
}

/** Says how much of the text was kept, since its writer may discard the only other copy. */
function placeText(path: string, { isPartial }: Pick<RefusedSave, "isPartial">): string {
  return `${isPartial ? "The start of the" : "The"} text is in ${path}`;
}

function sentence(reason: string): string {
  return /[.?!]$/.test(reason) ? reason : `${reason}.`;
}

async function writeDurably(path: string, text: Text): Promise<void> {
  using file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
  for await (const piece of text instanceof Uint8Array ? [text] : text) {
    for (let done = 0; done < piece.length;) done += await file.write(piece.subarray(done));
  }
  await file.sync();
}

function sizeOf(path: string): number | undefined {
  return ignoreErrnoSync(["ENOENT", "ENOTDIR", "ENAMETOOLONG"], () => Deno.statSync(path).size);
}

function visibleIn(folder: string): string[] {
  return namesIn(folder).filter((name) => !name.startsWith("."));
}

function namesIn(folder: string): string[] {
  const list = () => Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
  return ignoreErrnoSync(["ENOENT", "ENOTDIR"], list) ?? [];
}
