import {
  Errno,
  errnoOf,
  type MaybePromise,
  NineError,
  O,
  type RequestContext,
  then,
} from "../../../9p/mod.ts";
import type { RefusedSave } from "../../../lib/saves/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { type Input, piecesOf, type Readable, SHORT_BYTES } from "../inputs/input.ts";
import type { Outputs } from "../outputs.ts";
import { pathOf } from "../search/input_locations.ts";
import type { Stage } from "../../pipeline/mod.ts";
import { Draft } from "./draft.ts";
import { Lens } from "./lens.ts";
import { OpenView } from "./open_view.ts";
import type { RefusedFolder } from "./refused_folder.ts";
import { changedMeanwhile, checkWritable, type Found, replaceSource, type Source } from "./replace_source.ts";
import { attempt } from "../../../lib/async/maybe_promise.ts";

/** Limits for one user's drafts. All users together may have twice as much. */
const LIMITS = { views: 64, bytes: 4 * 1024 ** 3 };
/** After a failed write, vim copies its backup over the file. For so long, that must not undo another writer's change. */
const RESTORE_MS = 10_000;

/** A file below `/x` that is to be written. */
export interface ViewLocation {
  readonly pipeline: string;
  /** The source's directory, and its name there. */
  readonly dir: object;
  readonly name: string;
  /** Of a member of the source's tree. */
  readonly names: readonly string[];
  readonly path: string;
}

interface OpenSource extends Found {
  readonly input: Input;
}

/** The saves of one source, which take turns. */
interface Turns {
  readonly serial: Serial;
  users: number;
  /** The hashes of views whose save has just lost against a change of the source. */
  readonly outdated: Set<string>;
}

/** Views that write back: the outputs of pipelines whose modules all have an inverse. */
export class Views {
  readonly #drafts = new Map<Draft, string>();
  /** By the source's path. */
  readonly #turns = new Map<string, Turns>();

  /**
   * `takeRoom` reserves disk space in `folder`, or returns the error if there is none. `holderOf` gives the directory
   * that has a file's name: in a union, one of the members.
   */
  constructor(
    readonly outputs: Outputs,
    readonly refused: RefusedFolder,
    readonly folder: string,
    readonly takeRoom: (bytes: number) => NineError | undefined,
    readonly holderOf: (node: object) => object,
  ) {}

  /** Whether the pipeline's output can be saved. It is asked at each walk, and never fails. */
  isWritable(pipeline: string): MaybePromise<boolean> {
    return attempt(() => this.#obstacle(this.outputs.pipeline(pipeline)), (text) => !text, () => false);
  }

  /** EROFS unless `isWritable`; EACCES unless the caller may read, compute with and write the source. */
  async open(location: ViewLocation, flags: number, call: RequestContext): Promise<OpenView> {
    const { files } = this.outputs.options;
    const { dir, name, names, path } = location;
    const stages = this.outputs.pipeline(location.pipeline);
    const obstacle = await this.#obstacle(stages);
    if (obstacle) {
      throw new NineError("EROFS", `${path} is read-only, as ${obstacle}: change its source instead`);
    }
    const source: Source = { dir, name, path: `${pathOf(files, dir).replace(/\/$/, "")}/${name}` };
    const lensFor = (call: RequestContext) => new Lens(this.outputs, stages, names, path, call);
    const user = call.user.name;
    const draft = this.#newDraft(user);
    const turns = this.#join(source.path);
    files.hold?.(dir);
    const closed = () => {
      this.#drop(draft);
      this.#leave(source.path, turns);
      files.drop?.(dir);
    };
    const base = { source: "", view: "", savedBytes: 0 };
    try {
      // A mount closes a file after close(2) has returned, so the caller's last save may still be under way.
      await turns.serial.idle;
      using lens = lensFor(call);
      const { input } = await this.#openSource(source, lens, call);
      const view = await lens.get(input);
      Object.assign(base, { source: input.hash, view: view.hash, savedBytes: view.size });
      if (!(flags & O.TRUNC)) await draft.append(view);
    } catch (thrown) {
      closed();
      throw thrown;
    }
    const save = (edited: Input, isAppend: boolean, call: RequestContext) =>
      turns.serial.run(async () => {
        if (!isAppend && turns.outdated.has(edited.hash)) throw changedMeanwhile(source);
        using lens = lensFor(call);
        try {
          const now = await this.#openSource(source, lens, call).catch((thrown) => {
            throw errnoOf(thrown) === Errno.ENOENT ? changedMeanwhile(source) : thrown;
          });
          if (now.input.hash === base.source) {
            base.source = await this.#save(source, now, edited, lens, call);
            base.view = edited.hash;
          } else if (isAppend) {
            // The base stays outdated, since the draft lacks the other writer's change.
            const whole = await this.#joined(user, await lens.get(now.input), edited, base.savedBytes);
            await this.#save(source, now, lens.hold(whole), lens, call);
          } else throw changedMeanwhile(source);
          base.savedBytes = edited.size;
        } catch (thrown) {
          if (errnoOf(thrown) === Errno.ESTALE) this.#outdate(source.path, base.view);
          throw thrown;
        }
      });
    const keep = (text: Draft, reason: string, isPartial: boolean) =>
      this.#keep({ user, file: path, isPartial }, text, reason);
    return new OpenView(
      draft,
      { path, save, keep, closed },
      (flags & O.APPEND) !== 0,
      (flags & O.TRUNC) !== 0,
    );
  }

  /** A draft that is to be renamed to a view. */
  temporary(user: string): Draft {
    return this.#newDraft(user);
  }

  /** Frees such a draft. With a name, it is first kept among the refused texts. */
  async discard(draft: Draft, keptName?: string): Promise<void> {
    try {
      if (!keptName || draft.size === 0) return;
      const save = { user: this.#drafts.get(draft)!, file: keptName };
      await this.#keep(save, draft, "This temporary file below /x was never renamed to a view");
    } finally {
      this.#drop(draft);
    }
  }

  async #keep(save: RefusedSave, text: Draft, reason: string): Promise<string> {
    const refusal = this.takeRoom(text.size);
    if (refusal) throw refusal;
    return await this.refused.texts.keep(save, piecesOf(text), reason);
  }

  /** Returns the hash of the source as it is afterwards. */
  async #save(
    source: Source,
    now: OpenSource,
    edited: Input,
    lens: Lens,
    call: RequestContext,
  ): Promise<string> {
    const made = await lens.put(now.input, edited);
    if (made.hash !== now.input.hash) {
      await replaceSource(this.outputs.options.files, source, now, made, call);
    }
    return made.hash;
  }

  /** The present view, followed by the bytes of `edited` from an offset on. */
  async #joined(user: string, view: Input, edited: Input, from: number): Promise<Input> {
    const draft = this.#newDraft(user);
    const tail: Readable = { size: edited.size - from, read: (at, into) => edited.read(from + at, into) };
    try {
      for (const part of [view, tail]) await draft.append(part);
      return { ...await draft.input(edited.path, () => true), close: () => this.#drop(draft) };
    } catch (thrown) {
      this.#drop(draft);
      throw thrown;
    }
  }

  /** The attributes are from before the contents were read, so any later change shows in them. */
  async #openSource({ dir, name, path }: Source, lens: Lens, call: RequestContext): Promise<OpenSource> {
    const { files, outputOf } = this.outputs.options;
    const node = await files.walk(dir, name, call);
    if (outputOf(node)) {
      throw new NineError("EROFS", `${path} is computed: only a view of a stored file can be saved`);
    }
    const attr = await checkWritable(files, node, path, call);
    const input = await this.outputs.openStored({
      node,
      path,
      call,
      start: true,
      pins: { bytesLeft: SHORT_BYTES },
    });
    return { input: lens.hold(input!), attr, holder: this.holderOf(node) };
  }

  /** Why the pipeline cannot be run backwards, if it cannot. */
  #obstacle(stages: readonly Stage[], index = 0): MaybePromise<string | undefined> {
    if (index === stages.length) return undefined;
    return then(this.outputs.options.compute.library.get(stages[index].name), ({ name, manifest }) => {
      if (!manifest.inverse) return `${name} has no inverse`;
      if (manifest.companions?.length) return `${name} reads several files`;
      if (manifest.tree && index < stages.length - 1) return `other modules follow ${name}`;
      return this.#obstacle(stages, index + 1);
    });
  }

  #newDraft(user: string): Draft {
    this.#checkRoom(user, "views", 1);
    const draft = new Draft(this.folder, (bytes) => {
      this.#checkRoom(user, "bytes", bytes);
      const refusal = this.takeRoom(bytes);
      if (refusal) throw refusal;
    });
    this.#drafts.set(draft, user);
    return draft;
  }

  #drop(draft: Draft): void {
    draft.close();
    this.#drafts.delete(draft);
  }

  #checkRoom(user: string, what: keyof typeof LIMITS, wanted: number): void {
    let own = wanted;
    let all = wanted;
    for (const [{ size }, writer] of this.#drafts) {
      all += what === "bytes" ? size : 1;
      if (writer === user) own += what === "bytes" ? size : 1;
    }
    if (own <= LIMITS[what] && all <= 2 * LIMITS[what]) return;
    throw new NineError(
      what === "bytes" ? "EFBIG" : "EMFILE",
      `A user may have ${LIMITS[what]} ${what} open for writing below /x, and all users twice as many`,
    );
  }

  #join(path: string): Turns {
    const turns = this.#turns.getOrInsertComputed(
      path,
      () => ({ serial: new Serial(), users: 0, outdated: new Set() }),
    );
    turns.users++;
    return turns;
  }

  #leave(path: string, turns: Turns): void {
    if (--turns.users === 0) this.#turns.delete(path);
  }

  #outdate(path: string, viewHash: string): void {
    const turns = this.#join(path);
    turns.outdated.add(viewHash);
    setTimeout(() => {
      turns.outdated.delete(viewHash);
      this.#leave(path, turns);
    }, RESTORE_MS).unref();
  }
}
