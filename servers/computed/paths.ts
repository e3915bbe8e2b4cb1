import {
  type Attr,
  type Call,
  canWrite,
  type FileServer,
  type Later,
  NineError,
  O,
  plainAttr,
  type Principal,
  type Qid,
  Qt,
  S,
  then,
} from "../../9p/mod.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { Children } from "./children.ts";
import {
  type Computed,
  computedAttr,
  computedPath,
  computedQid,
  type Look,
  OpenDirectory,
  type Opened,
  type Pipe,
  type Resolvable,
  STDIN_NAME,
  UNKNOWN,
} from "./computed.ts";
import { explained } from "./outputs.ts";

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
  readonly make: (pipeline: string, target: object, path: string) => Resolvable;
  /** Opens a pipeline whose input the client writes. */
  readonly pipe: (pipeline: string, call: Call) => Promise<Pipe>;
  /** Whether a place of the tree is one that compute paths do not reach. */
  readonly isBeyond: (target: object) => boolean;
}

/** The root; below it a directory for each pipeline that somebody walks to, and below those the tree once more. */
interface Node {
  readonly parent: Node | undefined;
  readonly name: string;
  /** Of all but the root. */
  readonly pipeline: string;
  /** The place in the tree, of all but the root and `@stdin`. The members of a tree have that of its input. */
  readonly target: object | undefined;
  /** Of all whose target is a file. */
  readonly computed: Computed | undefined;
  /** Gave `computed`, unless that is a member of a tree. */
  output?: Resolvable;
  children?: Children<Node>;
  /** Stable while the target exists. */
  readonly qidPath: number;
  looked: Look;
  /** Reference count. The target is held while it is above 0. */
  held: number;
}

type Handle = Opened | OpenDirectory | undefined;

/** The place in the tree that a node of `paths` stands for; none for its root and for a pipeline's directory. */
export function pathTarget(node: object): object | undefined {
  const { parent, target } = node as Node;
  return parent?.parent && target;
}

/** The names that lead from a tree's top directory to a node of `paths`; none for other nodes. */
export function memberNames(node: object): string[] {
  const { parent, name } = node as Node;
  return parent?.computed ? [...memberNames(parent), name] : [];
}

/** The computed file or directory that a node of `paths` is, if it is one. */
export function pathComputed(node: object): Computed | undefined {
  return (node as Node).computed;
}

/** How often a compute path may lead through another. */
const NESTED_MAX = 8;

/**
 * Compute paths: `/NAME[:ARGS][,NAME…]/PATH` is what the pipeline makes of the file at PATH, seen and read as
 * the calling user. The tree's own directories can be walked and list nothing, so that `find` ends.
 */
export function paths(options: PathsOptions): FileServer<object, unknown> {
  const { files } = options;
  const root = node(undefined, "/", "", undefined, undefined);

  function node(
    parent: Node | undefined,
    name: string,
    pipeline: string,
    target: object | undefined,
    computed: Computed | undefined,
  ): Node {
    return {
      parent,
      name,
      pipeline,
      target,
      computed,
      qidPath: parent?.computed
        ? computedPath(parent.qidPath, name)
        : target
        ? computedPath(files.qid(target).path, pipeline)
        : 1,
      looked: UNKNOWN,
      held: 0,
    };
  }

  function pathOf(at: Node): string {
    return at.parent?.parent ? `${pathOf(at.parent)}/${at.name}` : `/${at.name}`;
  }

  /** The one node of that name for that place. */
  function child(parent: Node, name: string, pipeline: string, target: object, call: Call): Later<Node> {
    const children = parent.children ??= new Children();
    const known = () => {
      const before = children.get(name);
      return before?.target === target ? before : undefined;
    };
    if (files.qid(target).type & (Qt.DIR | Qt.SYMLINK)) {
      return known() ?? children.set(name, node(parent, name, pipeline, target, undefined));
    }
    const output = known()?.output ?? options.make(pipeline, target, `${pathOf(parent)}/${name}`);
    return then(output.resolve(call), (computed) => {
      const before = known();
      if (before?.computed?.type === computed.type) return before;
      return children.set(name, { ...node(parent, name, pipeline, target, computed), output });
    });
  }

  function member(dir: Node, name: string, call: Call): Later<Node> {
    return then(dir.computed!.walk!(name, call), (computed) => {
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
    const type = at.target ? files.qid(at.target).type & (Qt.DIR | Qt.SYMLINK) : Qt.DIR;
    return { type, version: 0, path: at.qidPath };
  }

  function getattr(at: Node, opened: Handle, call: Call): Later<Attr> {
    return then(files.getattr(at.target!, undefined, call), (from): Later<Attr> => {
      if (!at.computed) {
        const mode = (from.mode & S.IFMT) | (from.mode & 0o555);
        return {
          ...plainAttr(qid(at), mode, from.uid, from.gid, from.mtimeSec),
          size: at.target && from.mode & S.IFDIR ? 0 : from.size,
        };
      }
      return then(
        opened && !(opened instanceof OpenDirectory) ? opened.look() : at.computed.look(call),
        (look) => {
          at.looked = look;
          return computedAttr(qid(at), from, look);
        },
      );
    });
  }

  const readOnly = (): never => {
    throw new NineError(
      "EROFS",
      "Compute paths are read-only: change the file at the end of the path instead",
    );
  };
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
      return then(files.walk(dir.target!, name, call), (target) => {
        if (options.isBeyond(target)) {
          throw new NineError(
            "ENOENT",
            `${name} cannot be used in a compute path: name a stored or a computed file`,
          );
        }
        return child(dir, name, dir.pipeline, target, call);
      });
    },
    hold(at) {
      if (at.held++ === 0 && at.target) files.hold?.(at.target);
    },
    drop(at) {
      if (--at.held === 0 && at.target) files.drop?.(at.target);
    },
    getattr: (at, opened, call) =>
      at.target
        ? getattr(at, opened, call)
        : plainAttr(qid(at), isStdin(at) ? S.IFREG | 0o666 : S.IFDIR | 0o555, options.uid, options.gid),
    setattr: (_at, change) => Object.keys(change).length > 0 ? readOnly() : undefined,
    open(at, flags, call) {
      if (isStdin(at)) return options.pipe(at.pipeline, call);
      if (canWrite(flags) || flags & O.TRUNC) readOnly();
      if (!at.computed) return undefined;
      if (at.computed.type === "symlink") throw new NineError("ELOOP", `${at.name} is a symbolic link`);
      if (at.computed.type === "directory") {
        return then(
          at.computed.members!(call),
          (members) =>
            then(
              files.getattr(at.target!, undefined, call),
              (from) => new OpenDirectory(members, from, at.qidPath),
            ),
        );
      }
      return then(at.computed.open(call), (opened) => {
        at.looked = opened.look();
        return opened;
      });
    },
    close: (_at, opened) => opened instanceof OpenDirectory ? undefined : opened?.close(),
    read: (_at, opened, offset, into, call) => (opened as Opened).read(offset, into, call),
    write: (_at, opened, offset, data) => (opened as Pipe).write(offset, data),
    list: (_at, opened, cookie, max, withAttr) =>
      opened instanceof OpenDirectory ? opened.list(cookie, max, withAttr) : [],
    readlink: (at, call) =>
      at.computed?.type === "symlink" ? at.computed.readlink!(call) : files.readlink!(at.target!, call),
    getxattr(at, name, call) {
      if (!at.computed) throw new NineError("ENODATA", `${at.name} has no attribute ${name}`);
      return explained(at.computed, name, at, call);
    },
    listxattr: () => [],
  };
  return server as FileServer<object, unknown>;
}
