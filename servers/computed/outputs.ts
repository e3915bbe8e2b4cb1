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
import { OutputSource } from "./output_source.ts";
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

/** A recipe's output, or a member of it. It exists while a recipe has that name, unless a stored file has its own. */
class OutputNode {
  looked: ComputedStat = UNKNOWN;
  children: Children<OutputNode> | undefined;

  constructor(
    readonly source: OutputSource,
    readonly qidPath: number,
    public computed: Computed,
    /** Where `computed` came from: the recipe's file or, for a member, its parent's `computed`. */
    public origin: object,
    /** For a member of a tree. */
    readonly place?: { readonly parent: OutputNode; readonly name: string },
  ) {}

  get recipe(): object {
    return this.source.recipe;
  }

  /** Takes the file of the same type that a new recipe makes under this name. */
  update(computed: Computed, origin: object): void {
    if (computed !== this.computed) this.looked = UNKNOWN;
    this.computed = computed;
    this.origin = origin;
  }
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
  const outputs = new WeakMap<object, { readonly output: Resolvable; node?: OutputNode }>();
  /** The outputs in each folder, by their type and the name of their recipe. */
  const folders = new WeakMap<object, Children<OutputNode>>();
  const removed = new Removed();
  const arriving = new Arriving();
  const texts = new RecipeTexts(inner);
  const hidden = new HiddenOutputs(inner, async (dir, name, call) => {
    const recipe = await recipeOf(dir, name, call);
    return recipe !== undefined && await texts.isRecipe(recipe, call);
  }, options.onLimit);

  function outputOfRecipe(recipe: object): { readonly output: Resolvable; node?: OutputNode } {
    return outputs.getOrInsertComputed(recipe, () => ({ output: options.make(recipe) }));
  }

  function outputNode(recipe: object, call: RequestContext): MaybePromise<OutputNode> {
    const known = outputOfRecipe(recipe);
    const dir = inner.parent(recipe);
    const name = inner.name(recipe);
    return then(known.output.resolve(call), (computed) => {
      const nodes = folders.getOrInsertComputed(dir, () => new Children());
      const key = `${name}/${computed.type}`;
      const qidPath = computedPath(inner.qid(dir).path, key);
      let node = nodes.get(key);
      if (node?.qidPath !== qidPath) {
        node = nodes.set(
          key,
          new OutputNode(new OutputSource(inner, dir, name, recipe), qidPath, computed, recipe),
        );
      }
      node.source.retarget(recipe);
      node.update(computed, recipe);
      return known.node = node;
    });
  }

  /** Lets a node that a client has kept show the recipe that has the name now. ENOENT where there is none. */
  function follow(node: OutputNode, call: RequestContext): MaybePromise<void> {
    // A recipe has just walked to its inputs.
    if (options.isEvaluating?.(call)) return;
    const { place, source } = node;
    if (place) {
      return then(follow(place.parent, call), () => {
        const origin = place.parent.computed;
        if (origin === node.origin) return;
        return then(origin.walk!(place.name, call), (computed) => node.update(alike(node, computed), origin));
      });
    }
    return then(inner.walk(source.dir, source.name, call), (recipe) => {
      if (recipe === node.origin) return;
      return then(mayBeRecipe(recipe) && texts.isRecipe(recipe, call), (isRecipe) => {
        if (!isRecipe) throw new NineError("ENOENT", `${source.name} is no longer a recipe`);
        return then(outputOfRecipe(recipe).output.resolve(call), (computed) => {
          node.update(alike(node, computed), recipe);
          source.retarget(recipe);
        });
      });
    });
  }

  function alike(node: OutputNode, computed: Computed): Computed {
    if (computed.type === node.computed.type) return computed;
    throw new NineError("ESTALE", `${nameOf(node)} is a ${computed.type} now: open it again by its path`);
  }

  function member(dir: OutputNode, name: string, call: RequestContext): MaybePromise<OutputNode> {
    if (dir.computed.type !== "directory") {
      throw new NineError("ENOTDIR", `${nameOf(dir)} is a computed file`);
    }
    checkMember(dir, "walk", call);
    const origin = dir.computed;
    return then(origin.walk!(name, call), (computed) => {
      const qidPath = computedPath(dir.qidPath, name);
      if (isRemoved(dir, qidPath, call)) throw new NineError("ENOENT", `${name} was just removed`);
      const children = dir.children ??= new Children();
      const before = children.get(name);
      const isAlike = before?.computed.type === computed.type &&
        before.computed.constructor === computed.constructor;
      if (!isAlike) {
        return children.set(
          name,
          new OutputNode(dir.source, qidPath, computed, origin, { parent: dir, name }),
        );
      }
      if (before.origin !== origin) before.update(computed, origin);
      return before;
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
    if (dir instanceof OutputNode) return then(follow(dir, call), () => member(dir, name, call));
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

  const nameOf = ({ place, source }: OutputNode): string =>
    place?.name ?? outputName(source.name) ?? source.name;
  /** From the recipe's folder. */
  const pathOf = (node: OutputNode): string =>
    node.place ? `${pathOf(node.place.parent)}/${node.place.name}` : nameOf(node);
  const qidOf = (node: OutputNode) => computedQid(node.qidPath, node.looked, node.computed.type);
  /** A removed member reappears with a new recipe, which is its version here. */
  const memberQid = ({ recipe }: OutputNode, path: U64) => (
    { type: Qt.FILE, version: Number(inner.qid(recipe).path), path }
  );
  const isRemoved = (dir: OutputNode, path: U64, call: RequestContext) =>
    removed.has(memberQid(dir, path)) && !options.isEvaluating?.(call);
  const passed = (handle: unknown): unknown => handle instanceof OutputListing ? handle.inner : handle;
  const readOnly = (node: OutputNode): never => {
    throw new NineError(
      "EROFS",
      `${nameOf(node)} is computed from ${node.source.name}: change that, or its inputs`,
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
            (from) => new OpenDirectory(members, from, node.qidPath, outputAttr),
          ),
      );
    }
    return then(node.computed.open(call), (opened) => {
      node.looked = opened.look();
      return opened;
    });
  }

  function getxattr(node: OutputNode, name: string, call: RequestContext): MaybePromise<Uint8Array> {
    checkMember(node, "read", call);
    if (name === SOURCE_XATTR) return inner.getxattr!(node.recipe, name, call);
    if (name === WATCHED_XATTR && call.user.standing === "owner") options.onWatch?.(node.computed);
    if (name.startsWith(MAKE_XATTR) && name.endsWith(SUBTREE_SUFFIX) && !removed.isEmpty) {
      throw new NineError(
        "ENODATA",
        `Outputs were just removed, which only the listings of ${nameOf(node)} show`,
      );
    }
    return explained(node.computed, name, { name: nameOf(node), qidPath: node.qidPath }, call);
  }

  const server: Server = {
    ...inner,
    qid: (node) => node instanceof OutputNode ? qidOf(node) : inner.qid(node),
    name: (node) => node instanceof OutputNode ? nameOf(node) : inner.name(node),
    parent: (node) => node instanceof OutputNode ? node.place?.parent ?? node.source.dir : inner.parent(node),
    ...(inner.holderOfNew &&
      { holderOfNew: (dir) => dir instanceof OutputNode ? dir : inner.holderOfNew!(dir) }),
    walk,
    hold: (node) => node instanceof OutputNode ? node.source.hold() : inner.hold?.(node),
    drop: (node) => node instanceof OutputNode ? node.source.drop() : inner.drop?.(node),
    getattr(node, handle, call) {
      if (!(node instanceof OutputNode)) return inner.getattr(node, passed(handle), call);
      // An open file keeps its contents.
      return then(handle ? undefined : follow(node, call), () => getattr(node, handle, call));
    },
    setattr(node, change, handle, call) {
      if (node instanceof OutputNode) return Object.keys(change).length > 0 ? readOnly(node) : undefined;
      const changed = inner.setattr?.(node, change, passed(handle), call);
      // An mtime that comes with a size means now: the kernel truncates this way over 9P2000.
      if (typeof change.mtime !== "object" || change.size !== undefined) return changed;
      return then(changed, () => arriving.dated(inner.qid(node).path));
    },
    open(node, flags, call) {
      if (node instanceof OutputNode) return then(follow(node, call), () => open(node, flags, call));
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
    list: (dir, handle, cookie, max, withAttr, call): MaybePromise<Entry[]> =>
      handle instanceof OpenDirectory
        ? filteredPage(
          cookie,
          (from) => handle.list(from, max, withAttr),
          ({ qid }) => !isRemoved(dir as OutputNode, qid.path, call),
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
          then(follow(node, call), () => inner.removable?.(node.recipe, call)),
          () => removed.add(node.place ? memberQid(node, node.qidPath) : inner.qid(node.recipe)),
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
      return then(follow(node, call), () => node.computed.readlink!(call));
    },
    statfs: (node, call) =>
      node instanceof OutputNode
        ? then(follow(node, call), () => inner.statfs!(node.recipe, call))
        : inner.statfs!(node, call),
    getxattr(node, name, call) {
      if (node instanceof OutputNode) return then(follow(node, call), () => getxattr(node, name, call));
      return name === HIDING_XATTR ? hiding(node, call) : inner.getxattr!(node, name, call);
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
