import {
  canWrite,
  type FileServer,
  IDENTITY_XATTR,
  NineError,
  O,
  Qt,
  type RequestContext,
  type Scope,
  then,
} from "../9p/mod.ts";
import { Access, accessAt } from "../policies/mod.ts";
import { filteredPage } from "../lib/pages/filtered_page.ts";
import { namesIn } from "./aliases.ts";
import type { Node } from "./node.ts";
import type { Positions } from "./positions.ts";
import type { Handle } from "./handle.ts";
import type { MountTree } from "./tree.ts";

type Server = FileServer<Node, Handle>;

/** Events and errors are filtered by the reader's scopes. A module's log is left out, as it may quote others' files. */
const ALWAYS_READ = /^\/log\/(events|errors)$|^\/translators(?!.*\/log$)(\/|$)/s;
/** It follows a file through all its paths. `lux9.history@0` names no version, and only waits for the index. */
const VERSIONS_XATTR = /^lux9\.history(?!@0$)/;
const ALWAYS_PASS = /^\/(log|snap)$/;

/**
 * Confines each session that has scopes to them. Recipes, `/x` and modules read their inputs through this
 * server, so they reach no further than the caller.
 */
export function scoped(
  server: Server,
  tree: MountTree,
  positions: Positions,
  openToScopes: WeakSet<FileServer<object>>,
): Server {
  /** By the file's own path or, in a snapshot, by the path that it had in its volume. */
  function accessTo(scopes: readonly Scope[], node: Node, name?: string): number {
    if (positions.denialInLink(scopes, node, name)) return Access.NONE;
    const own = accessAt(scopes, tree.path(node, name));
    const backing = tree.backing(node, undefined);
    const origin = backing?.mount.source.origin;
    if (own >= Access.READ || origin?.kind !== "snapshots") return own;
    const { mount, inner } = backing!;
    const [moment, ...names] = namesIn(mount.server, inner).concat(name ?? []);
    // `@INODE.VERSION` has no directories above it, and `@diff` names files of the whole volume.
    const inVolume = !/^@(?!\d+$)/.test(moment ?? "")
      ? [names]
      : /^@\d/.test(moment)
      ? origin.present(inner)
      : [];
    const levels = inVolume.flatMap((names) => positions.aliases.inStore(origin.store, names))
      .map((path) => accessAt(scopes, `/${path.join("/")}`));
    return Math.min(Access.READ, Math.max(own, ...levels));
  }

  /** The access that every scope has, although no listing leads there. */
  function commonAccess(node: Node, name?: string): number {
    const mount = tree.backing(node, undefined)?.mount;
    // `/x` stores nothing, and opens its inputs through this server.
    if (mount?.source.origin?.kind === "mirror") return Access.WRITE;
    if (mount && openToScopes.has(mount.server)) return Access.WRITE;
    const path = tree.path(node, name);
    // The node's own file is filtered by the reader's scopes. A user's file of that name stays closed.
    if (path === "/places.json") {
      if (name !== undefined) return Access.PASS;
      return mount?.label === "ctl" && mount.point === tree.root ? Access.READ : Access.NONE;
    }
    return ALWAYS_READ.test(path) ? Access.READ : ALWAYS_PASS.test(path) ? Access.PASS : Access.NONE;
  }

  function need(wanted: number, node: Node, { user }: RequestContext, name?: string): void {
    const { scopes } = user;
    if (!scopes || accessTo(scopes, node, name) >= wanted || commonAccess(node, name) >= wanted) return;
    const verb = wanted === Access.WRITE ? "change" : "read";
    throw new NineError(
      "EACCES",
      `${user.name} may not ${verb} ${tree.path(node, name)}: no scope of the token allows it`,
    );
  }

  /** Removing a name changes its directory, so the top of a scope stays. */
  function needRemove(node: Node, call: RequestContext): void {
    if (call.user.scopes) need(Access.WRITE, tree.parent(node), call);
  }

  const toSee = (node: Node) => server.qid(node).type & Qt.DIR ? Access.PASS : Access.READ;

  const list: NonNullable<Server["list"]> = (dir, handle, cookie, max, withAttr, call) => {
    const { scopes } = call.user;
    const page = (from: typeof cookie) => server.list!(dir, handle, from, max, withAttr, call);
    if (!scopes || commonAccess(dir) >= Access.READ) return page(cookie);
    if (accessTo(scopes, dir) >= Access.READ && !scopes.some((scope) => scope.isPublic)) {
      return page(cookie);
    }
    return filteredPage(cookie, page, ({ name }) => {
      const mounted = dir.point?.children.get(name)?.node;
      return (mounted ? accessTo(scopes, mounted) : accessTo(scopes, dir, name)) > Access.NONE;
    });
  };

  return {
    ...server,
    list,
    attach: (aname, call) =>
      then(server.attach(aname, call), (root) => {
        need(toSee(root), root, call);
        return root;
      }),
    walk(dir, name, call) {
      if (!call.user.scopes) return server.walk(dir, name, call);
      // The name is judged first, so the error does not tell whether a file exists outside the scope.
      const isVersion = name.startsWith("@") && dir.point !== undefined &&
        tree.backing(dir, undefined)?.mount.source.origin?.kind === "snapshots";
      if (!isVersion && !dir.point?.children.has(name)) need(Access.PASS, dir, call, name);
      return then(server.walk(dir, name, call), (node) => {
        need(toSee(node), node, call);
        return node;
      });
    },
    open(node, flags, call) {
      if (call.user.scopes) need(canWrite(flags) || flags & O.TRUNC ? Access.WRITE : toSee(node), node, call);
      return server.open!(node, flags, call);
    },
    setattr(node, change, handle, call) {
      need(Access.WRITE, node, call);
      return server.setattr!(node, change, handle, call);
    },
    create(dir, name, what, flags, call) {
      need(Access.WRITE, dir, call, name);
      return server.create!(dir, name, what, flags, call);
    },
    make(dir, name, what, call) {
      need(Access.WRITE, dir, call, name);
      return server.make!(dir, name, what, call);
    },
    removable(node, call) {
      needRemove(node, call);
      return server.removable!(node, call);
    },
    remove(node, call) {
      needRemove(node, call);
      return server.remove!(node, call);
    },
    rename(node, dir, name, noReplace, call) {
      needRemove(node, call);
      need(Access.WRITE, dir, call, name);
      return server.rename!(node, dir, name, noReplace, call);
    },
    link(node, dir, name, call) {
      need(Access.WRITE, node, call);
      need(Access.WRITE, dir, call, name);
      return server.link!(node, dir, name, call);
    },
    getxattr(node, name, call) {
      // A copy of a directory compares the identities of all directories above its target, also above the scope.
      need(name === IDENTITY_XATTR ? toSee(node) : Access.READ, node, call);
      if (call.user.scopes && VERSIONS_XATTR.test(name)) {
        throw new NineError(
          "EACCES",
          "The versions of a file may be from outside the token's scopes: read its moments",
        );
      }
      return server.getxattr!(node, name, call);
    },
    listxattr(node, call) {
      const { scopes } = call.user;
      return scopes && accessTo(scopes, node) < Access.READ ? [] : server.listxattr!(node, call);
    },
    setxattr(node, name, value, flags, call) {
      need(Access.WRITE, node, call);
      return server.setxattr!(node, name, value, flags, call);
    },
  };
}
