import {
  type FileServer,
  LINK_XATTR,
  type LinkFacts,
  type MaybePromise,
  NineError,
  pathOf,
  type Principal,
  Qt,
  type RequestContext,
  S,
  staysBelow,
  then,
} from "../../9p/mod.ts";
import { recover } from "../../lib/async/maybe_promise.ts";
import { namesIn } from "../../namespace/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { type Chain, followChain, type Way } from "./follow_chain.ts";
import { asFound, asMounted, type OwnFile, type OwnFiles } from "./own_files.ts";
import type { Place, Places } from "./places.ts";
import { programAt } from "./program_at.ts";

const RECENT_LINKS_MAX = 1000;

type Server = FileServer<object, unknown>;

/** A tree with computed files. */
interface Tree {
  readonly server: Server;
  /** The stored file that decides a node's place: itself, its recipe, or the file that it stands for below `/x`. */
  storedOf(node: object): object;
}

/**
 * Decides which symlinks may be followed. 9P clients follow links themselves, so a link is contained by refusing to read it.
 * A link that lies in a `Place` is read only if its whole chain
 *
 * 1. stays in that place, or
 * 2. ends at a system program, or
 * 3. consists of this node's links, and ends at an executable file or at a path where nothing can be, or
 * 4. consists of links that were made through this node's tree, in a place that it stores, and ends at any absolute path.
 *    A relative link gets no such right, since a copy of another node's link at another depth is made here too.
 *
 * The facts of a link also say whether a mount made it. Only a mount knows where the kernel would get by it, so that decides the rest.
 */
export class LinkJudge {
  constructor(readonly places: Places, readonly own: OwnFiles, readonly uidOf: (user: Principal) => number) {}

  /** Wraps a tree so that it refuses other links. Another node reads them all, and judges them for its own users. */
  guard(server: Server, storedOf: Tree["storedOf"]): Server {
    const tree = { server, storedOf };
    return {
      ...server,
      readlink: (link, call) =>
        then(
          server.readlink!(link, call),
          (text) => call.user.exports ? text : then(this.#check(tree, link, text, call), () => text),
        ),
      getxattr: (node, name, call) =>
        name === LINK_XATTR && !call.user.exports
          ? this.#factsOf(tree, node, call).then((facts) => new TextEncoder().encode(JSON.stringify(facts)))
          : server.getxattr!(node, name, call),
      setxattr: (node, name, value, flags, call) =>
        name === LINK_XATTR && !call.user.exports
          ? this.#disown(tree, node, call)
          : server.setxattr!(node, name, value, flags, call),
      make: (dir, name, what, call) => {
        const making = server.make!(dir, name, what, call);
        if ((what.mode & S.IFMT) !== S.IFLNK || call.user.exports) return making;
        return then(making, (link) => then(this.#made(tree, link, what.target ?? "", call), () => link));
      },
      remove: (node, call) => {
        const at = server.qid(node).type & Qt.SYMLINK ? this.#locationOf(tree, node) : undefined;
        if (!at) return server.remove!(node, call);
        return then(server.remove!(node, call), () => {
          this.own.delete(at);
          this.own.delete(asFound(at));
          this.own.delete(asMounted(at, "kept"));
          this.own.delete(asMounted(at, "recent"));
        });
      },
    };
  }

  #check(tree: Tree, link: object, text: string, call: RequestContext): MaybePromise<void> {
    const place = this.places.of(tree.storedOf(link));
    if (!place) return;
    // Each step of a chain may be a round trip there, and any further link is judged when the client reads it.
    const isSimple = place.isForeign && this.#hasNoExits(tree, link, place);
    if (isSimple && staysBelow(text, ancestorsOf(tree, link, place).length - 1)) return;
    return followChain(link, text, wayIn(tree, place, call)).then(async (chain) => {
      if (this.#isFree(tree, chain, place) || await this.#isSafe(tree, chain, call)) return;
      throw new NineError(
        "EPERM",
        `${pathOf(namesIn(tree.server, link))} links to ${JSON.stringify(text)}, which leads out of ` +
          `${place.name}, where other nodes can write. Use the path that you mean, or mount with --no-contain-links`,
      );
    });
  }

  async #factsOf(tree: Tree, node: object, call: RequestContext): Promise<LinkFacts> {
    const { server } = tree;
    const isLink = (server.qid(node).type & Qt.SYMLINK) !== 0;
    const text = isLink ? await server.readlink!(node, call) : "";
    const free = { text, climbs: 0, isFollowed: true, staysInTree: true, mayNameTop: true };
    const place = this.places.of(tree.storedOf(node));
    if (!place) return free;
    const ancestors = ancestorsOf(tree, node, place);
    if (!isLink) return { ...free, depth: ancestors.length };
    const way = wayIn(tree, place, call);
    const chain = await followChain(node, text, way);
    if (this.#isFree(tree, chain, place)) return free;
    const top = ancestors.at(-1);
    const enter = (target: string) => top && entrance(server, top, target);
    return {
      text,
      depth: Math.max(0, ancestors.length - 1),
      climbs: chain.climbs,
      isFollowed: await this.#isSafe(tree, chain, call),
      staysInTree: (await followChain(node, text, { ...way, enter })).end === "inside",
      mayNameTop: this.#hasNoExits(tree, node, place) || this.#isMade(tree, node, text),
      isOfMount: this.#isOfMount(tree, node, text),
    };
  }

  /** A link that a client asks about needs its record, so that is kept from then on. */
  #isOfMount(tree: Tree, link: object, text: string): boolean {
    const at = this.#locationOf(tree, link);
    if (!at) return false;
    const recent = this.own.get(asMounted(at, "recent"));
    if (recent) {
      this.own.set(asMounted(at, "kept"), recent);
      this.own.delete(asMounted(at, "recent"));
    }
    return this.own.get(asMounted(at, "kept"))?.text === text;
  }

  #isFree(tree: Tree, { end, links }: Chain, place: Place): boolean {
    return typeof end === "object" && !place.isForeign &&
      links.every(({ node, text }) => this.#isMade(tree, node, text));
  }

  async #isSafe(tree: Tree, { end, links }: Chain, call: RequestContext): Promise<boolean> {
    if (typeof end === "string") return end === "inside";
    const program = await programAt(end.absolute, this.uidOf(call.user.name));
    if (program === undefined) return false;
    const areOwn = links.every(({ node, text }) =>
      this.#isMade(tree, node, text) || this.#isFound(tree, node, text)
    );
    if (program === "executable") return areOwn;
    if (program === "system" && areOwn) return true;
    return (program === "system" || areOwn) &&
      !await isInTree(tree.server, links[0].node, end.absolute, call);
  }

  /** Whether a path that stays in the place by its names can meet no other mount, and no link with wider rights. */
  #hasNoExits(tree: Tree, link: object, place: Place): boolean {
    const at = this.places.locationOf(tree.storedOf(link))!;
    const isLink = ({ kind }: OwnFile) => kind === "link";
    return place.isPlain && !this.own.some(at.store, isLink) && !this.own.some(asFound(at).store, isLink);
  }

  /** Whether a client of this node's tree made the link. */
  #isMade(tree: Tree, link: object, text: string): boolean {
    const at = this.#locationOf(tree, link);
    const record = at && this.own.get(at);
    return record?.kind === "link" && record.text === text;
  }

  /** Whether the link comes from this node's synced folder, or from an earlier release on this node. */
  #isFound(tree: Tree, link: object, text: string): boolean {
    const at = this.#locationOf(tree, link);
    if (!at) return false;
    const found = asFound(at);
    const isDisowned = this.own.get(at)?.text === text;
    if (!isDisowned && this.own.get(found)?.text === text) return true;
    if (this.places.of(link)?.authorship() !== "own") return false;
    if (at.isPast) return true;
    const file = this.places.numberOf(link);
    const isThisLink = (other: OwnFile) => other.file === file && other.text === text;
    if (this.own.some(at.store, isThisLink) || this.own.some(found.store, isThisLink)) return false;
    // The record keeps other nodes from moving it.
    this.own.set(found, { kind: "link", text, file });
    return true;
  }

  /** Records a new link, unless it needs no right: a package manager makes thousands of those. */
  #made(tree: Tree, link: object, text: string, call: RequestContext): MaybePromise<void> {
    const at = this.#locationOf(tree, link);
    if (!at) return;
    const record = () => this.own.set(at, { kind: "link", text, file: this.places.numberOf(link) });
    const place = this.places.of(link);
    const mayBeReadBack = place && (text === "/dev/null" || !text.startsWith("/"));
    if (mayBeReadBack && call.session && this.places.options.namespace.events.isCaching(call.session)) {
      const mounted: OwnFile = { kind: "link", text };
      const stays = staysBelow(text, ancestorsOf(tree, link, place).length - 1);
      if (stays) this.own.set(asMounted(at, "recent"), mounted, RECENT_LINKS_MAX);
      else this.own.set(asMounted(at, "kept"), mounted);
    }
    if (text.startsWith("/")) return record();
    if (!place || this.#hasNoExits(tree, link, place)) return;
    return followChain(link, text, wayIn(tree, place, call)).then(({ end }) => {
      if (typeof end === "object") record();
    }, () => {/* The link is made, and without a record it only has fewer rights. */});
  }

  /** Takes away the rights of a link that was made here. It needs the permission to remove the link. */
  async #disown(tree: Tree, link: object, call: RequestContext): Promise<void> {
    await tree.server.removable?.(link, call);
    const text = await tree.server.readlink!(link, call);
    const at = this.#locationOf(tree, link);
    if (at) this.own.set(at, { kind: "copy", text, file: this.places.numberOf(link) });
  }

  /** Undefined for a computed link, whose text comes from an input. */
  #locationOf(tree: Tree, link: object): ReturnType<Places["locationOf"]> {
    return tree.storedOf(link) === link ? this.places.locationOf(link) : undefined;
  }
}

function wayIn({ server, storedOf }: Tree, place: Place, call: RequestContext): Way {
  return { server, call, isInside: (node) => place.contains(storedOf(node)) };
}

/** The folders above a node, up to the top of its place. */
function ancestorsOf({ server, storedOf }: Tree, node: object, place: Place): object[] {
  const folders: object[] = [];
  for (let at = node; server.parent(at) !== at && place.contains(storedOf(server.parent(at)));) {
    folders.push(at = server.parent(at));
  }
  return folders;
}

/** Where a command goes on with an absolute target, if that is below the top of the place. Below `/n/NODE` it means that node's tree. */
function entrance(server: Server, top: object, target: string): { from: object; rest: string } | undefined {
  if (target.split("/").includes("..")) return undefined;
  const path = pathOf(namesIn(server, top));
  if (isWithin(target, path)) return { from: top, rest: target.slice(path.length) };
  return /^(\/x\/[^/]+)?\/n\/[^/]+$/.test(path) ? { from: top, rest: target } : undefined;
}

/** Whether the tree has the first name of an absolute path. A command would then follow the link to this node's files. */
function isInTree(server: Server, node: object, path: string, call: RequestContext): MaybePromise<boolean> {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  if (names.includes("..")) return true;
  let root = node;
  while (server.parent(root) !== root) root = server.parent(root);
  return recover(() => then(server.walk(root, names[0], call), () => true), () => false);
}
