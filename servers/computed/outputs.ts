import {
  type Attr,
  canWrite,
  type Created,
  type Entry,
  Errno,
  errnoOf,
  type FileServer,
  formatIdentity,
  IDENTITY_XATTR,
  type MaybePromise,
  NineError,
  O,
  Qt,
  READS_XATTR,
  type RequestContext,
  then,
  type U64,
  WATCHED_XATTR,
} from "../../9p/mod.ts";
import { SOURCE_XATTR } from "../../9p/interface/mod.ts";
import {
  type Computed,
  computedPath,
  computedQid,
  type ComputedStat,
  OpenDirectory,
  type Opened,
  outputAttr,
  type Resolvable,
  UNKNOWN,
} from "./computed.ts";
import {
  EXPLAIN_XATTR,
  HIDING_XATTR,
  MAKE_XATTR,
  NOTES_XATTR,
  SOURCES_XATTR,
  SUBTREE_SUFFIX,
} from "./xattrs.ts";
import { Arriving } from "./arriving.ts";
import { Children } from "../../lib/children.ts";
import { filteredPage } from "../../lib/pages/filtered_page.ts";
import { OutputListing } from "./output_listing.ts";
import { outputName, recipeName } from "./recipe_name.ts";
import { RecipeTexts } from "./recipe_text.ts";
import { Removed } from "./removed.ts";
import { attempt, recover } from "../../lib/async/maybe_promise.ts";
import { HiddenOutputs } from "./hidden_outputs.ts";
import { BATCH_XATTR } from "../../9p/client_only.ts";

type Server = FileServer<object, unknown>;

const utf8 = new TextEncoder();
/** The store name in the identity of outputs. */
const STORE = crypto.randomUUID();

export interface OutputsOptions {
  /** The output of the recipe at a node. */
  readonly make: (recipe: object) => Resolvable;
  /** Whether a directory is made of several, so that its attributes do not tell of all changes in it. */
  readonly isUnion: (dir: object) => boolean;
  /** Throws EACCES where a rule denies this for a path below the recipe's folder. The guard never sees members. */
  readonly checkMember?: (recipe: object, path: string, action: MemberAction, call: RequestContext) => void;
  /** Whether a recipe makes this call. It also sees the briefly hidden outputs, or its inputs would be incomplete. */
  readonly isEvaluating?: (call: RequestContext) => boolean;
  /** A mount has come upon this computed directory, which a program may watch from now on. */
  readonly onWatch?: (directory: Computed) => void;
  /** Tells the node's owner that a limit was exceeded. */
  readonly onLimit?: (text: string) => void;
}

type MemberAction = "walk" | "read" | "compute";

/** A recipe's output, or a member of it. It exists while the recipe does, unless a stored file has its name. */
class OutputNode {
  looked: ComputedStat = UNKNOWN;
  children: Children<OutputNode> | undefined;

  constructor(
    readonly recipe: object,
    readonly computed: Computed,
    /** For a member of a tree. */
    readonly place?: { readonly parent: OutputNode; readonly name: string; readonly qidPath: number },
  ) {}
}

export interface WithOutputs {
  readonly server: Server;
  /** The tree without outputs; takes the nodes and handles of `server` that are no outputs. */
  readonly stored: Pick<Server, "walk" | "list">;
  readonly hidden: HiddenOutputs;
  /** The computed file that a node is, if it is one. */
  outputOf(node: object): Computed | undefined;
  /** The recipe of a computed file or folder, if the node is one. */
  recipeOf(node: object): object | undefined;
  /** Throws EACCES where the node is a member of a tree, and a rule denies the action for its path. */
  checkMember(node: object, action: MemberAction, call: RequestContext): void;
}

/**
 * Wraps a file server to add the outputs of its recipes. An output depends on its recipe alone. Removing it
 * succeeds, so that whole folders can be removed, and hides it briefly, so that tar can create a file in its
 * place. Renaming it is EXDEV, so mv copies it. Writing to it is EROFS. A stored file created with its name
 * hides it. The same holds for the members of an output that is a directory.
 */
export function withOutputs(inner: Server, options: OutputsOptions): WithOutputs {
  /** One for each recipe, as long as somebody refers to it. */
  const nodes = new WeakMap<object, { readonly output: Resolvable; node?: OutputNode }>();
  const removed = new Removed();
  const arriving = new Arriving();
  const texts = new RecipeTexts(inner);
  const hidden = new HiddenOutputs(inner, async (dir, name, call) => {
    const recipe = await recipeOf(dir, name, call);
    return recipe !== undefined && await texts.isRecipe(recipe, call);
  }, options.onLimit);

  function outputNode(recipe: object, call: RequestContext): MaybePromise<OutputNode> {
    const known = nodes.getOrInsertComputed(recipe, () => ({ output: options.make(recipe) }));
    return then(
      known.output.resolve(call),
      (computed) =>
        known.node?.computed === computed ? known.node : known.node = new OutputNode(recipe, computed),
    );
  }

  function member(dir: OutputNode, name: string, call: RequestContext): MaybePromise<OutputNode> {
    if (dir.computed.type !== "directory") {
      throw new NineError("ENOTDIR", `${nameOf(dir)} is a computed file`);
    }
    checkMember(dir, "walk", call);
    return then(dir.computed.walk!(name, call), (computed) => {
      const qidPath = computedPath(qidPathOf(dir), name);
      if (isRemoved(qidPath, call)) throw new NineError("ENOENT", `${name} was just removed`);
      const children = dir.children ??= new Children();
      const before = children.get(name);
      const isAlike = before?.computed.type === computed.type &&
        before.computed.constructor === computed.constructor;
      if (isAlike && before.place!.qidPath === qidPath) return before;
      return children.set(name, new OutputNode(dir.recipe, computed, { parent: dir, name, qidPath }));
    });
  }

  function checkMember(node: object, action: MemberAction, call: RequestContext): void {
    if (!(node instanceof OutputNode) || call.user.standing === "owner") return;
    if (node.place || node.computed.type === "directory") {
      options.checkMember?.(node.recipe, pathOf(node), action, call);
    }
  }

  /** The recipe beside a name; undefined where there is none. */
  function recipeOf(dir: object, name: string, call: RequestContext): MaybePromise<object | undefined> {
    const wanted = recipeName(name);
    if (wanted === undefined) return undefined;
    const found = (node: object) => mayBeRecipe(node) ? node : undefined;
    return attempt(() => inner.walk(dir, wanted, call), found, () => undefined);
  }

  /** The output of that name; undefined where no recipe makes it. */
  function find(dir: object, name: string, call: RequestContext): MaybePromise<OutputNode | undefined> {
    return then(
      recipeOf(dir, name, call),
      (recipe) =>
        recipe && then(makes(recipe, call), (isMade) => isMade ? outputNode(recipe, call) : undefined),
    );
  }

  /** Removes or renames a stored file. An output that it hid stays hidden briefly, so the name can be reused. */
  function takeAway(node: object, call: RequestContext, act: () => MaybePromise<void>): MaybePromise<void> {
    if (inner.qid(node).type & Qt.DIR) return act();
    // Not one after the other: on another node, each takes a round trip.
    const looking = recipeOf(inner.parent(node), inner.name(node), call);
    return then(act(), () =>
      then(looking, (recipe) => {
        if (recipe) removed.add(inner.qid(recipe));
      }));
  }

  /** Recipes are stored files: a control file that is called like one is none. */
  function mayBeRecipe(node: object): boolean {
    const { type, version } = inner.qid(node);
    return (type & (Qt.DIR | Qt.SYMLINK)) === 0 && version !== 0;
  }

  /** Whether the node is a recipe whose output is there. */
  function makes(node: object, call: RequestContext): MaybePromise<boolean> {
    const qid = inner.qid(node);
    const isHidden = (removed.has(qid) || arriving.has(qid.path)) && !options.isEvaluating?.(call);
    return mayBeRecipe(node) && !isHidden && texts.isRecipe(node, call);
  }

  function created(node: object, dir: object, name: string, { user }: RequestContext): void {
    if (outputName(name) === undefined) arriving.made(user.name);
    else arriving.madeRecipe(inner.qid(node).path, inner.qid(dir).path, user.name);
    hidden.onStored(dir, name);
  }

  async function hiding(node: object, call: RequestContext): Promise<Uint8Array> {
    const path = await hidden.above(node, call);
    // Empty rather than an error: `lux9 cat` asks for every file, and errors are logged and explained.
    return utf8.encode(path ?? "");
  }

  function walk(dir: object, name: string, call: RequestContext): MaybePromise<object> {
    if (dir instanceof OutputNode) return member(dir, name, call);
    const orOutput = (thrown: unknown): MaybePromise<object> => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      return then(find(dir, name, call), (output) => {
        if (!output) throw thrown;
        hidden.onOutput(name);
        return output;
      });
    };
    return recover(() => inner.walk(dir, name, call), orOutput);
  }

  const nameOf = (node: OutputNode): string => {
    if (node.place) return node.place.name;
    const name = inner.name(node.recipe);
    return outputName(name) ?? name;
  };
  /** From the recipe's folder. */
  const pathOf = (node: OutputNode): string =>
    node.place ? `${pathOf(node.place.parent)}/${node.place.name}` : nameOf(node);
  const qidPathOf = (node: OutputNode) =>
    node.place?.qidPath ?? computedPath(inner.qid(node.recipe).path, "output");
  const qidOf = (node: OutputNode) => computedQid(qidPathOf(node), node.looked, node.computed.type);
  const memberQid = (path: U64) => ({ type: Qt.FILE, version: 0, path });
  const isRemoved = (path: U64, call: RequestContext) =>
    removed.has(memberQid(path)) && !options.isEvaluating?.(call);
  const passed = (handle: unknown): unknown => handle instanceof OutputListing ? handle.inner : handle;
  const readOnly = (node: OutputNode): never => {
    throw new NineError(
      "EROFS",
      `${nameOf(node)} is computed from ${inner.name(node.recipe)}: change that, or its inputs`,
    );
  };

  function getattr(node: OutputNode, handle: unknown, call: RequestContext): MaybePromise<Attr> {
    const opened = handle instanceof OpenDirectory ? undefined : handle as Opened | undefined;
    return then(opened?.look() ?? node.computed.look(call), (stat) => {
      node.looked = stat;
      return then(
        inner.getattr(node.recipe, undefined, call),
        (from) => outputAttr(qidOf(node), from, stat),
      );
    });
  }

  function open(node: OutputNode, flags: number, call: RequestContext): MaybePromise<Opened | OpenDirectory> {
    if (canWrite(flags) || flags & O.TRUNC) readOnly(node);
    checkMember(node, "read", call);
    if (node.computed.type === "symlink") throw new NineError("ELOOP", `${nameOf(node)} is a symbolic link`);
    if (node.computed.type === "directory") {
      return then(
        node.computed.members!(call),
        (members) =>
          then(
            inner.getattr(node.recipe, undefined, call),
            (from) => new OpenDirectory(members, from, qidPathOf(node), outputAttr),
          ),
      );
    }
    return then(node.computed.open(call), (opened) => {
      node.looked = opened.look();
      return opened;
    });
  }

  const server: Server = {
    ...inner,
    qid: (node) => node instanceof OutputNode ? qidOf(node) : inner.qid(node),
    name: (node) => node instanceof OutputNode ? nameOf(node) : inner.name(node),
    parent: (node) =>
      node instanceof OutputNode ? node.place?.parent ?? inner.parent(node.recipe) : inner.parent(node),
    ...(inner.holderOfNew &&
      { holderOfNew: (dir) => dir instanceof OutputNode ? dir : inner.holderOfNew!(dir) }),
    walk,
    hold: (node) => inner.hold?.(node instanceof OutputNode ? node.recipe : node),
    drop: (node) => inner.drop?.(node instanceof OutputNode ? node.recipe : node),
    getattr: (node, handle, call) =>
      node instanceof OutputNode ? getattr(node, handle, call) : inner.getattr(node, passed(handle), call),
    setattr(node, change, handle, call) {
      if (node instanceof OutputNode) return Object.keys(change).length > 0 ? readOnly(node) : undefined;
      const changed = inner.setattr?.(node, change, passed(handle), call);
      // An mtime that comes with a size means now: the kernel truncates this way over 9P2000.
      if (typeof change.mtime !== "object" || change.size !== undefined) return changed;
      return then(changed, () => arriving.dated(inner.qid(node).path));
    },
    open(node, flags, call) {
      if (node instanceof OutputNode) return open(node, flags, call);
      const isDirectory = (inner.qid(node).type & Qt.DIR) !== 0;
      const opened = inner.open?.(node, flags, call);
      if (!isDirectory) return opened;
      return then(
        opened,
        (handle) =>
          new OutputListing(inner, node, handle, {
            output: outputNode,
            qid: qidOf,
            makes,
            isUnion: options.isUnion,
            onHidden: (dir, name) => hidden.suspect(dir, name),
          }),
      );
    },
    create: (dir, name, what, flags, call): MaybePromise<Created<object, unknown>> =>
      dir instanceof OutputNode
        ? readOnly(dir)
        : then(inner.create!(dir, name, what, flags, call), (made) => {
          created(made.node, dir, name, call);
          return made;
        }),
    ...(inner.make && {
      make: (dir, name, what, call): MaybePromise<object> =>
        dir instanceof OutputNode ? readOnly(dir) : then(inner.make!(dir, name, what, call), (made) => {
          arriving.made(call.user.name);
          hidden.onStored(dir, name);
          return made;
        }),
    }),
    write(node, handle, offset, data, call) {
      if (!inner.write) throw new NineError("EROFS", "The file server cannot write files");
      return then(inner.write(node, handle, offset, data, call), (count) => {
        arriving.wrote(call.user.name);
        return count;
      });
    },
    close(node, handle, call) {
      if (node instanceof OutputNode) {
        return handle instanceof OpenDirectory ? undefined : (handle as Opened).close();
      }
      return inner.close?.(node, passed(handle), call);
    },
    read(node, handle, offset, into, call) {
      if (node instanceof OutputNode) return (handle as Opened).read(offset, into, call);
      return inner.read!(node, handle, offset, into, call);
    },
    lend: (node, handle, offset, length, call) =>
      node instanceof OutputNode ? undefined : inner.lend?.(node, handle, offset, length, call),
    list: (_dir, handle, cookie, max, withAttr, call): MaybePromise<Entry[]> =>
      handle instanceof OpenDirectory
        ? filteredPage(
          cookie,
          (from) => handle.list(from, max, withAttr),
          ({ qid }) => !isRemoved(qid.path, call),
        )
        : (handle as OutputListing).list(cookie, max, withAttr, call),
    locks: (node, handle, isLocked) =>
      node instanceof OutputNode ? undefined : inner.locks?.(node, passed(handle), isLocked),
    fsync: (node, handle, dataOnly, call) =>
      node instanceof OutputNode ? undefined : inner.fsync?.(node, passed(handle), dataOnly, call),
    removable: (node, call) => inner.removable?.(node instanceof OutputNode ? node.recipe : node, call),
    remove: (node, call) =>
      node instanceof OutputNode
        ? then(
          inner.removable?.(node.recipe, call),
          () => removed.add(node.place ? memberQid(node.place.qidPath) : inner.qid(node.recipe)),
        )
        : takeAway(node, call, () => inner.remove?.(node, call)),
    rename(node, dir, name, noReplace, call) {
      if (node instanceof OutputNode) {
        throw new NineError("EXDEV", `${nameOf(node)} is computed: copy it instead`);
      }
      if (dir instanceof OutputNode) readOnly(dir);
      hidden.onStored(dir, name);
      return takeAway(node, call, () => inner.rename?.(node, dir, name, noReplace, call));
    },
    link(node, dir, name, call) {
      if (node instanceof OutputNode) {
        throw new NineError("EPERM", `${nameOf(node)} is computed and cannot have hard links`);
      }
      if (dir instanceof OutputNode) readOnly(dir);
      return inner.link?.(node, dir, name, call);
    },
    readlink(node, call) {
      if (!(node instanceof OutputNode)) return inner.readlink!(node, call);
      if (node.computed.type !== "symlink") {
        throw new NineError("EINVAL", `${nameOf(node)} is not a symbolic link`);
      }
      checkMember(node, "read", call);
      return node.computed.readlink!(call);
    },
    statfs: (node, call) => inner.statfs!(node instanceof OutputNode ? node.recipe : node, call),
    getxattr(node, name, call) {
      if (!(node instanceof OutputNode)) {
        return name === HIDING_XATTR ? hiding(node, call) : inner.getxattr!(node, name, call);
      }
      checkMember(node, "read", call);
      if (name === SOURCE_XATTR) return inner.getxattr!(node.recipe, name, call);
      if (name === WATCHED_XATTR && call.user.standing === "owner") options.onWatch?.(node.computed);
      if (name.startsWith(MAKE_XATTR) && name.endsWith(SUBTREE_SUFFIX) && !removed.isEmpty) {
        throw new NineError(
          "ENODATA",
          `Outputs were just removed, which only the listings of ${nameOf(node)} show`,
        );
      }
      return explained(node.computed, name, { name: nameOf(node), qidPath: qidOf(node).path }, call);
    },
    listxattr: (node, call) => node instanceof OutputNode ? [] : inner.listxattr!(node, call),
    setxattr: (node, name, value, flags, call) =>
      node instanceof OutputNode ? readOnly(node) : inner.setxattr?.(node, name, value, flags, call),
  };
  const stored: WithOutputs["stored"] = {
    walk: inner.walk,
    list: (dir, handle, cookie, max, withAttr, call) =>
      inner.list?.(dir, passed(handle), cookie, max, withAttr, call) ?? [],
  };
  return {
    server,
    stored,
    hidden,
    checkMember,
    recipeOf: (node) => node instanceof OutputNode ? node.recipe : undefined,
    outputOf: (node) => node instanceof OutputNode ? node.computed : undefined,
  };
}

/**
 * The explanation as an extended attribute, and which file it is; ENODATA for any other. The identity warns a
 * program that would overwrite an input with this file that the two are not independent.
 */
export async function explained(
  computed: Computed,
  attribute: string,
  { name, qidPath }: { readonly name: string; readonly qidPath: U64 },
  call: RequestContext,
): Promise<Uint8Array> {
  if (attribute === IDENTITY_XATTR) {
    return utf8.encode(formatIdentity({ store: STORE, file: `${qidPath}`, isRelayed: true }));
  }
  if (attribute === READS_XATTR) return utf8.encode("finite");
  if (attribute === NOTES_XATTR) return utf8.encode((await computed.notes?.(call) ?? []).join("\n"));
  if (attribute === SOURCES_XATTR && computed.sources) {
    return utf8.encode(JSON.stringify(await computed.sources(call)));
  }
  const isSubtree = attribute.endsWith(SUBTREE_SUFFIX);
  const options = makeOptionsOf(isSubtree ? attribute.slice(0, -SUBTREE_SUFFIX.length) : attribute);
  const made = options && await computed[isSubtree ? "makeSubtree" : "make"]?.(call, options);
  if (made) return utf8.encode(JSON.stringify(made));
  if (attribute !== EXPLAIN_XATTR) {
    throw new NineError("ENODATA", `${name} is computed and has no attribute ${attribute}`);
  }
  return utf8.encode(JSON.stringify(await computed.explain(call)));
}

/** Undefined unless the attribute is `MAKE_XATTR` or a batch. */
function makeOptionsOf(
  attribute: string,
): { from: number; withContents: boolean; jobs?: number } | undefined {
  const [, stem = attribute, from = "0"] = /^(.*):(\d{1,9})$/.exec(attribute) ?? [];
  if (stem === MAKE_XATTR) return { from: Number(from), withContents: false };
  const batch = /^(.*):(\d{1,9}):(\d{1,3})(:contents)?$/.exec(attribute);
  if (batch?.[1] !== BATCH_XATTR) return undefined;
  return { from: Number(batch[2]), jobs: Number(batch[3]), withContents: batch[4] !== undefined };
}
