import {
  type Attr,
  canWrite,
  type Change,
  DURABLE_XATTR,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  plainAttr,
  type Principal,
  type Qid,
  Qt,
  type RequestContext,
  S,
  then,
} from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { recover } from "../../lib/async/maybe_promise.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { Children } from "../../lib/children.ts";
import {
  type Computed,
  computedAttr,
  computedPath,
  computedQid,
  type ComputedStat,
  type Edited,
  JOB_NAME,
  OpenDirectory,
  type Opened,
  type Pipe,
  REFUSED_NAME,
  type Resolvable,
  STDIN_NAME,
  UNKNOWN,
  viewAttr,
} from "./computed.ts";
import { explained } from "./outputs.ts";
import { type Drafts, refuseNameChange, withTemporaryFiles } from "./temporary_files.ts";
import { BUILD_XATTR, COPIES_XATTR, REPEAT_XATTR } from "./xattrs.ts";

export interface PathsOptions {
  readonly uid: Principal;
  readonly gid: Principal;
  /** The tree whose files are computed with. */
  readonly files: FileServer<object, unknown>;
  /** Its root. */
  readonly root: () => object;
  /** Checks the text of a pipeline; throws ENOENT where it is none. */
  readonly check: (pipeline: string) => void;
  /** The output of a pipeline for a file. */
  readonly make: (pipeline: string, target: () => object, path: string) => Resolvable;
  /** Whether that output can be saved. */
  readonly isWritable: (pipeline: string, target: object) => MaybePromise<boolean>;
  /** Without it, views cannot be saved by a rename. */
  readonly drafts?: () => Promise<Drafts>;
  /** Opens it for writing; EROFS with the reason where it cannot be saved. */
  readonly edit: (location: ViewLocation, flags: number, call: RequestContext) => Promise<Edited>;
  /** The directory with the texts of refused saves. */
  readonly refused: () => Promise<Computed>;
  /** Opens a pipeline whose input the client writes, or `JOB_NAME`. */
  readonly pipe: (pipeline: string, call: RequestContext) => Promise<Pipe>;
  /** Takes the paths of `COPIES_XATTR`. */
  readonly addCopies?: (paths: readonly string[], call: RequestContext) => Promise<void>;
  /** Called for `BUILD_XATTR` and `REPEAT_XATTR`. */
  readonly beginPass?: (call: RequestContext, isRepeat: boolean) => Promise<void>;
  /** Whether a place of the tree is one that compute paths do not reach. */
  readonly isBeyond: (target: object) => boolean;
}

interface ViewLocation {
  readonly pipeline: string;
  /** The source's directory, and its name there. */
  readonly dir: object;
  readonly name: string;
  /** Of a member of the source's tree. */
  readonly names: readonly string[];
  readonly path: string;
}

/** The place in the tree that a node stands for. The members of a tree share its input's place. */
interface Target {
  /** It changes for the nodes that go by their source's name: see `goesByName`. */
  node: object;
  /** Reference count. The node is held while it is above 0. */
  held: number;
  readonly isWritable: boolean;
}

/** The root; below it a directory for each pipeline that somebody walks to, and below those the tree once more. */
interface Node {
  readonly parent: Node | undefined;
  readonly name: string;
  /** Of all but the root. */
  readonly pipeline: string;
  /** Of all but the root and `@stdin`. */
  readonly target: Target | undefined;
  /** Of all whose target is a file. */
  readonly computed: Computed | undefined;
  /** Gave `computed`, unless that is a member of a tree. */
  output?: Resolvable;
  children?: Children<Node>;
  /** Stable while the target exists. */
  readonly qidPath: number;
  looked: ComputedStat;
  /** The sessions whose last stat of this view gave 0 for an unknown length. */
  toldEmpty?: WeakSet<object>;
  /** The handles that are open for writing, each with its user's name and connection. */
  edits?: Map<Edited, { user: string; session: object | undefined; flags: number }>;
  /** Of a temporary file: the view that its fids lead to after the save. */
  renamedTo?: Node;
  /** The save that a close has begun. */
  closing?: { readonly session: object | undefined; readonly ended: Promise<unknown> };
}

type Handle = Opened | Edited | OpenDirectory | undefined;

/** The place in the tree that a node of `paths` stands for; none for its root and for a pipeline's directory. */
export function pathTarget(node: object): object | undefined {
  const { parent, target } = shown(node);
  return parent?.parent && target?.node;
}

/** The names that lead from a tree's top directory to a node of `paths`; none for other nodes. */
export function memberNames(node: object): string[] {
  const { parent, name } = shown(node);
  return parent?.computed ? [...memberNames(parent), name] : [];
}

/** The computed file or directory that a node of `paths` is, if it is one. */
export function pathComputed(node: object): Computed | undefined {
  return shown(node).computed;
}

function shown(node: object): Node {
  return (node as Node).renamedTo ?? node as Node;
}

/** How often a compute path may lead through another. */
const NESTED_MAX = 8;

/**
 * Compute paths: `/NAME[:ARGS][,NAME…]/PATH` is what the pipeline makes of the file at PATH, seen and read as
 * the calling user. It can be written if all the modules have an inverse. The tree's own directories can be walked and list nothing, so that `find` ends.
 */
export function paths(options: PathsOptions): FileServer<object, unknown> {
  const { files } = options;
  const root = node(undefined, "/", "", undefined, undefined);

  function node(
    parent: Node | undefined,
    name: string,
    pipeline: string,
    target: Target | undefined,
    computed: Computed | undefined,
  ): Node {
    return {
      parent,
      name,
      pipeline,
      target,
      computed,
      qidPath: parent && (parent.computed || goesByName(target, computed))
        ? computedPath(parent.qidPath, name)
        : target
        ? computedPath(files.qid(target.node).path, pipeline)
        : 1,
      looked: UNKNOWN,
    };
  }

  function pathOf(at: Node): string {
    return at.parent?.parent ? `${pathOf(at.parent)}/${at.name}` : `/${at.name}`;
  }

  /** The one node of that name for that place. */
  function child(
    parent: Node,
    name: string,
    pipeline: string,
    target: object,
    call: RequestContext,
  ): MaybePromise<Node> {
    const children = parent.children ??= new Children();
    const isFile = !(files.qid(target).type & (Qt.DIR | Qt.SYMLINK));
    const known = (isWritable: boolean) => {
      const before = children.get(name);
      if (before?.target?.isWritable !== isWritable) return undefined;
      if (isFile && goesByName(before.target, before.computed)) retarget(before.target, target);
      return before.target.node === target ? before : undefined;
    };
    if (!isFile) {
      const place = { node: target, held: 0, isWritable: false };
      return known(false) ?? children.set(name, node(parent, name, pipeline, place, undefined));
    }
    return then(options.isWritable(pipeline, target), (isWritable) => {
      const first = known(isWritable);
      const place = first?.target ?? { node: target, held: 0, isWritable };
      const output = first?.output ?? options.make(pipeline, () => place.node, `${pathOf(parent)}/${name}`);
      return then(output.resolve(call), (computed) => {
        const before = known(isWritable);
        if (before?.computed?.type === computed.type) return before;
        return children.set(name, { ...node(parent, name, pipeline, place, computed), output });
      });
    });
  }

  function retarget(target: Target, to: object): void {
    if (target.node === to) return;
    if (target.held > 0) {
      files.hold?.(to);
      files.drop?.(target.node);
    }
    target.node = to;
  }

  /** The node of the source itself, for the members of its tree too. */
  const topOf = (at: Node): Node => at.parent?.computed ? topOf(at.parent) : at;

  /** Lets a writable view or a tree show the file that has its source's name now, for clients that walked to it before. */
  function follow(at: Node, call: RequestContext): MaybePromise<void> {
    const { parent, name, target, computed } = topOf(at);
    if (!parent?.target || !goesByName(target, computed)) return;
    return recover(
      () => then(files.walk(parent.target!.node, name, call), (now) => retarget(target!, now)),
      (thrown) => {
        // The view of a removed source goes on serving the editors that hold it.
        if (!target!.isWritable) throw thrown;
      },
    );
  }

  async function refused(): Promise<Node> {
    const computed = await options.refused();
    const children = root.children ??= new Children();
    const place = { node: options.root(), held: 0, isWritable: false };
    return children.get(REFUSED_NAME) ??
      children.set(REFUSED_NAME, node(root, REFUSED_NAME, REFUSED_NAME, place, computed));
  }

  function member(dir: Node, name: string, call: RequestContext): MaybePromise<Node> {
    return then(then(follow(dir, call), () => dir.computed!.walk!(name, call)), (computed) => {
      const children = dir.children ??= new Children();
      const before = children.get(name);
      if (before?.computed?.type === computed.type) return before;
      return children.set(name, node(dir, name, dir.pipeline, dir.target, computed));
    });
  }

  const isStdin = (at: Node) => at !== root && at.target === undefined;

  function qid(at: Node): Qid {
    if (isStdin(at)) return computedQid(computedPath(0, `${at.pipeline}/${STDIN_NAME}`), UNKNOWN);
    if (at.computed) return computedQid(at.qidPath, at.looked, at.computed.type);
    const type = at.target ? files.qid(at.target.node).type & (Qt.DIR | Qt.SYMLINK) : Qt.DIR;
    return { type, version: 0, path: at.qidPath };
  }

  function hasViews({ pipeline, target, computed }: Node): MaybePromise<boolean> {
    return target !== undefined && (computed ? target.isWritable : options.isWritable(pipeline, target.node));
  }

  function getattr(at: Node, opened: Handle, call: RequestContext): MaybePromise<Attr> {
    return then(files.getattr(at.target!.node, undefined, call), (from): MaybePromise<Attr> => {
      if (!at.computed) {
        // A kernel lets nobody create a temporary file in a read-only directory.
        return then(hasViews(at), (isWritable) => ({
          ...plainAttr(
            qid(at),
            from.mode & (S.IFMT | (isWritable ? 0o777 : 0o555)),
            from.uid,
            from.gid,
            from.mtimeSec,
          ),
          size: at.target && from.mode & S.IFDIR ? 0 : from.size,
        }));
      }
      return then(
        opened && !(opened instanceof OpenDirectory) ? opened.look() : at.computed.look(call),
        (stat) => {
          at.looked = stat;
          if (call.session && at.target!.isWritable) {
            if (!opened && stat.version === 0) (at.toldEmpty ??= new WeakSet()).add(call.session);
            else at.toldEmpty?.delete(call.session);
          }
          const attr = attrOf(at)(qid(at), from, stat);
          // Each user may remove their own refused texts.
          return at.computed!.remove ? { ...attr, mode: attr.mode | 0o222 } : attr;
        },
      );
    });
  }

  async function edit(at: Node, flags: number, call: RequestContext): Promise<Edited> {
    if (at.computed?.type !== "file" || at.pipeline === REFUSED_NAME) readOnly();
    const { parent, name } = topOf(at);
    const place = {
      pipeline: at.pipeline,
      dir: parent!.target!.node,
      name,
      names: memberNames(at),
      path: pathOf(at),
    };
    const edited = await options.edit(place, flags, call);
    (at.edits ??= new Map()).set(edited, { user: call.user.name, session: call.session, flags });
    return edited;
  }

  const editOf = (at: Node, handle: Handle) => at.edits?.has(handle as Edited) ? handle as Edited : undefined;

  async function closeEdit(at: Node, edited: Edited, call: RequestContext): Promise<void> {
    at.edits!.delete(edited);
    const saving = edited.close(call).then(() => follow(at, call));
    const closing = at.closing = { session: call.session, ended: saving.catch(() => {}) };
    await saving.finally(() => at.closing === closing && (at.closing = undefined));
  }

  /** Editors set the old mode and owner again, and kernels send times with a new size. The times are the source's. */
  async function setattr(at: Node, change: Change, handle: Handle, call: RequestContext): Promise<void> {
    const from = viewAttr(qid(at), await files.getattr(at.target!.node, undefined, call), UNKNOWN);
    const { size, flags, mode = from.mode, uid = from.uid, gid = from.gid } = change;
    if (flags || (mode ^ from.mode) & 0o666 || uid !== from.uid || gid !== from.gid) {
      throw new NineError("EPERM", "A view has the mode and the owner of its source: change them there");
    }
    if (size === undefined) return;
    // Linux's v9fs truncates by another fid than the one that it has just opened.
    const edited = editOf(at, handle) ??
      [...at.edits ?? []].findLast(([, { user, session }]) =>
        user === call.user.name && session === call.session
      )?.[0];
    if (edited) return await edited.truncate(size);
    const own = await edit(at, O.WRONLY, call);
    try {
      await own.truncate(size);
    } finally {
      await closeEdit(at, own, call);
    }
  }

  function open(at: Node, computed: Computed, call: RequestContext): MaybePromise<Handle> {
    if (computed.type === "symlink") throw new NineError("ELOOP", `${at.name} is a symbolic link`);
    if (computed.type === "directory") {
      return then(
        computed.members!(call),
        (members) =>
          then(
            files.getattr(at.target!.node, undefined, call),
            (from) => new OpenDirectory(members, from, at.qidPath, attrOf(at)),
          ),
      );
    }
    return then(computed.open(call), (opened) => {
      at.looked = opened.look();
      return opened;
    });
  }

  const server: FileServer<Node, Handle> = {
    attach(aname) {
      checkRootAname(aname);
      return root;
    },
    qid,
    name: ({ name }) => name,
    parent: ({ parent }) => parent ?? root,
    walk(dir, name, call) {
      if (dir === root) {
        if (name === REFUSED_NAME) return refused();
        if (name === JOB_NAME) return node(root, name, name, undefined, undefined);
        options.check(name);
        return child(root, name, name, options.root(), call);
      }
      if (dir.computed) return member(dir, name, call);
      if (name === "x" && pathOf(dir).split("/x/").length > NESTED_MAX) {
        throw new NineError("ELOOP", `A compute path may lead through ${NESTED_MAX} others`);
      }
      if (dir.parent === root && name === STDIN_NAME) {
        return node(dir, name, dir.pipeline, undefined, undefined);
      }
      return then(files.walk(dir.target!.node, name, call), (target) => {
        if (options.isBeyond(target)) {
          throw new NineError(
            "ENOENT",
            `${name} cannot be used in a compute path: name a stored or a computed file`,
          );
        }
        return child(dir, name, dir.pipeline, target, call);
      });
    },
    hold({ target }) {
      if (target && target.held++ === 0) files.hold?.(target.node);
    },
    drop({ target }) {
      if (target && --target.held === 0) files.drop?.(target.node);
    },
    getattr: (at, opened, call) =>
      at.target
        ? then(opened ? undefined : follow(at, call), () => getattr(at, opened, call))
        : plainAttr(qid(at), isStdin(at) ? S.IFREG | 0o666 : S.IFDIR | 0o555, options.uid, options.gid),
    setattr(at, change, handle, call) {
      if (Object.keys(change).length === 0) return;
      return at.target?.isWritable && at.computed?.type === "file"
        ? setattr(at, change, handle, call)
        : readOnly();
    },
    open(at, flags, call) {
      if (isStdin(at)) return options.pipe(at.pipeline, call);
      if (canWrite(flags) || flags & O.TRUNC) return edit(at, flags, call);
      // With 9pfuse, close(2) returns before the save.
      const saved = at.closing && at.closing.session === call.session
        ? orAborted(at.closing.ended, call.signal)
        : undefined;
      return at.computed && then(then(saved, () => follow(at, call)), () => open(at, at.computed!, call));
    },
    create(_dir, name) {
      throw new NineError(
        "EROFS",
        `${name} cannot be created below /x: create its source, or call it ${name}.tmp and rename it to a view`,
      );
    },
    remove({ parent, name }, call) {
      if (!parent?.computed?.remove) refuseNameChange(name);
      parent.computed.remove(name, call);
    },
    close(at, handle, call) {
      const edited = editOf(at, handle);
      if (edited) return closeEdit(at, edited, call);
      if (!(handle instanceof OpenDirectory)) (handle as Opened | undefined)?.close();
    },
    fsync: (at, handle, _dataOnly, call) => editOf(at, handle)?.sync(call).then(() => follow(at, call)),
    read: (_at, opened, offset, into, call) => (opened as Opened).read(offset, into, call),
    write(at, opened, offset, data) {
      if (offset === 0) refuseBlindAppend(at, opened as Edited);
      return (opened as Pipe | Edited).write(offset, data);
    },
    list: (_at, opened, cookie, max, withAttr) =>
      opened instanceof OpenDirectory ? opened.list(cookie, max, withAttr) : [],
    readlink: (at, call) =>
      at.computed?.type === "symlink" ? at.computed.readlink!(call) : files.readlink!(at.target!.node, call),
    getxattr(at, name, call) {
      // It makes a mount save at close(2), which can then report a refusal.
      if (name === DURABLE_XATTR && qid(at).type & Qt.DIR) return new Uint8Array();
      if ((name === BUILD_XATTR || name === REPEAT_XATTR) && !at.parent && options.beginPass) {
        return options.beginPass(call, name === REPEAT_XATTR).then(() => new Uint8Array());
      }
      if (!at.computed) throw new NineError("ENODATA", `${at.name} has no attribute ${name}`);
      return explained(at.computed, name, at, call);
    },
    listxattr: () => [],
    setxattr(at, name, value, _flags, call) {
      if (at.parent || name !== COPIES_XATTR || !value || !options.addCopies) {
        throw new NineError("EOPNOTSUPP", "Computed files have no attributes that can be set");
      }
      return options.addCopies(new TextDecoder().decode(value).split("\0"), call);
    },
  };
  const { drafts } = options;
  if (!drafts) return server as FileServer<object, unknown>;
  return withTemporaryFiles<Node>(server, {
    drafts,
    contentsOf: (dir) => then(hasViews(dir), (has) => has ? dir.computed ? "members" : "views" : undefined),
    async changedMs({ target }, call) {
      // The ctime would count a chmod too. The time of birth shows a replacement that has an old mtime.
      const { mtimeSec, mtimeNsec, btimeSec, btimeNsec } = await files.getattr(target!.node, undefined, call);
      return Math.floor(Math.max(mtimeSec * 1000 + mtimeNsec / 1e6, btimeSec * 1000 + btimeNsec / 1e6));
    },
    newNode: (dir, name) => node(dir, name, dir.pipeline, undefined, undefined),
  }) as FileServer<object, unknown>;
}

/** 9pfuse drops O_APPEND and writes at the length that it was told. That would overwrite the start of the text. */
function refuseBlindAppend({ name, edits, toldEmpty }: Node, edited: Edited): void {
  const { session, flags = 0 } = edits?.get(edited) ?? {};
  if (!session || !toldEmpty?.has(session) || flags & (O.APPEND | O.RDWR)) return;
  if (edited.look().size === 0) {
    toldEmpty.delete(session);
    return;
  }
  throw new NineError(
    "EBUSY",
    `The write would overwrite the start of ${name}, whose length was unknown: try again in a second`,
  );
}

/**
 * Whether an output belongs to its source's name, and so outlasts a replacement of that file. Each save of a view
 * replaces it, and clients keep directories: in their caches, and as working directories.
 */
function goesByName(target: Target | undefined, computed: Computed | undefined): boolean {
  return target !== undefined && (target.isWritable || computed?.type === "directory");
}

function attrOf({ target }: Node): typeof computedAttr {
  return target?.isWritable ? viewAttr : computedAttr;
}

function readOnly(): never {
  throw new NineError(
    "EROFS",
    "This compute path is read-only: change the file at the end of the path instead",
  );
}
