import { namesOf, NineError, O, S, type Tree } from "../../9p/mod.ts";
import { ignoreErrno, isWithin } from "../../os/mod.ts";
import { AUTOMERGE_SUFFIX, lineageOf, type LinkedDocuments, type Token, Tokens } from "./tokens.ts";
import { folderMark, hasItsTarget, sourceMarks } from "./folder_mark.ts";
import { within } from "../../lib/async/pause.ts";

/** A share link as its maker sees it. */
export interface ShareLink {
  readonly id: string;
  readonly path: string;
  /** Whose rights it uses. Absent: the node's owner. */
  readonly user?: string;
  readonly created: string;
  readonly expires: string;
  /** Of a link for Automerge clients: its right, and the URL of its document unless it covers a whole store. */
  readonly automerge?: "read" | "write";
  readonly document?: string;
  /** Set if it shows the hidden files of its folder. */
  readonly hidden?: boolean;
  /** Set by `markMissing`. */
  readonly isMissing?: boolean;
}

const DAY_MS = 86_400_000;
const USUAL_MS = 7 * DAY_MS;
const DAYS_MAX = 366;
/** A list waits no longer for a path on a server that does not answer. */
const CHECK_MS = 2000;
/** Of one user. */
const LINKS_MAX = 1000;

/**
 * Links by which anybody reads one file or folder. Each is a token with one scope, in a folder of its own: so no route takes
 * its secret for a token, nor does a release that knows no links.
 */
export class ShareLinks {
  readonly tokens: Tokens;

  constructor(httpFolder: string) {
    this.tokens = new Tokens(httpFolder, "links");
  }

  /**
   * Makes a link that ends no later than `maker`, the token that asks; `tree` is the maker's view. Without a maker it is the
   * owner's. The returned path of its URL is kept nowhere.
   */
  async create(
    tree: Tree,
    { path, expires = new Date(Date.now() + USUAL_MS), documents, hidden }: {
      path: string;
      expires?: Date;
      documents?: LinkedDocuments;
      hidden?: boolean;
    },
    maker?: Token,
  ): Promise<ShareLink & { url: string }> {
    if (!(+expires > Date.now() && +expires <= Date.now() + DAYS_MAX * DAY_MS)) {
      throw new NineError("EINVAL", `A link must expire in the future, within ${DAYS_MAX} days`);
    }
    if (maker?.scopes?.some((scope) => isWithin(path, scope.path)) === false) {
      throw new NineError("EACCES", `${path} is in no scope of the token, so the token cannot share it`);
    }
    await checkShareable(tree, path);
    const target = documents
      ? undefined
      : { folder: await folderMark(tree, path), sources: await sourceMarks(tree, path) };
    const lineage = maker && lineageOf(maker);
    const all = this.tokens.list();
    const ended = all.filter((link) => !this.tokens.works(link));
    // Only tidying: these links are refused already, and the next new link tries again.
    await Promise.allSettled(ended.map(({ id }) => this.tokens.revoke(id)));
    if (all.filter((link) => link.user === maker?.user && !ended.includes(link)).length >= LINKS_MAX) {
      throw new NineError("EDQUOT", `A user has at most ${LINKS_MAX} links: revoke some`);
    }
    const { token, text } = await this.tokens.create({
      kind: "link",
      user: maker?.user,
      scopes: documents
        ? maker?.scopes ?? [{ path: documents.folder, write: documents.write }]
        : [{ path, write: false }],
      documents: documents && { ...documents, path },
      target,
      hidden: hidden && target?.folder ? true : undefined,
      ...lineage,
      expires: this.tokens.cappedEnd(+expires, lineage?.parent),
    });
    const secret = Uint8Array.fromHex(/[0-9a-f]{60}/.exec(text)![0]).toBase64({ alphabet: "base64url" });
    return { ...shown(token), url: documents ? `/automerge/${secret}` : `/link/${secret}/` };
  }

  /** The links that work, oldest first. The owner sees all, other users their own, and a token with scopes those that it made. */
  list(asker?: Token): ShareLink[] {
    const isVisible = ({ user, parent }: Token) =>
      asker?.scopes
        ? parent !== undefined && parent === lineageOf(asker).parent
        : !asker?.user || user === asker.user;
    return this.tokens.list().filter((link) => this.tokens.works(link) && isVisible(link)).map(shown);
  }

  /** Takes an id, or the link itself. */
  async revoke(idOrUrl: string, asker?: Token): Promise<void> {
    await this.tokens.revoke(this.idOf(idOrUrl, asker));
  }

  /** ENOENT unless the asker may see the link. */
  idOf(idOrUrl: string, asker?: Token): string {
    const id =
      (tokenOfLink(idOrUrl) ?? tokenOfLink(idOrUrl, "/automerge"))?.slice("lux9_".length).slice(0, 12) ??
        idOrUrl;
    if (!this.list(asker).some((link) => link.id === id)) {
      throw new NineError(
        "ENOENT",
        `No link has the id ${JSON.stringify(id)}: "lux9 share-link ls" lists them`,
      );
    }
    return id;
  }
}

/** The text of the token that a link's URL stands for, if it is a link of that route. */
export function tokenOfLink(url: string, route = "/link"): string | undefined {
  const [, secret] = new RegExp(`${route}/([\\w-]{40})(?:[/?#]|$)`).exec(url) ?? [];
  const suffix = route === "/automerge" ? AUTOMERGE_SUFFIX : "";
  return secret && `lux9_${Uint8Array.fromBase64(secret, { alphabet: "base64url" }).toHex()}${suffix}`;
}

/** A link's whole address at a site such as `https://host`. */
export function addressOf(site: string, { url, automerge }: ShareLink & { url: string }): string {
  return (automerge ? site.replace(/^http/, "ws") : site) + url;
}

/** Marks the links whose file or folder is not at their path, as after a rename. A path that cannot be checked stays unmarked. */
export async function markMissing(
  tree: Tree,
  links: readonly ShareLink[],
  { tokens }: ShareLinks,
): Promise<ShareLink[]> {
  const marked = [...links];
  await within(
    CHECK_MS,
    Promise.allSettled(links.map(async (link, i) => {
      // A link to a document follows it through a rename.
      const token = link.document ? undefined : tokens.get(link.id);
      if (!token) return;
      const isThere = tree.stat(link.path).then(() => hasItsTarget(tree, token));
      if (!await ignoreErrno(["ENOENT", "ENOTDIR"], isThere)) marked[i] = { ...link, isMissing: true };
    })),
  );
  return [...marked];
}

function shown({ id, scopes, user, created, expires, documents, hidden }: Token): ShareLink {
  const link = { id, path: (documents ?? scopes![0]).path, user, created, expires: expires! };
  if (!documents) return hidden ? { ...link, hidden } : link;
  return {
    ...link,
    automerge: documents.write ? "write" : "read",
    document: documents.id && `automerge:${documents.id}`,
  };
}

async function checkShareable(tree: Tree, path: string): Promise<void> {
  const [top] = namesOf(path);
  if (top === undefined || top === "x") {
    throw new NineError("EINVAL", `A link cannot lead to ${path}: choose a stored file or folder`);
  }
  const found = await ignoreErrno(["ENOENT"], tree.stat(path));
  if (!found) throw new NineError("ENOENT", `${path} does not exist in the tree`);
  await using plain = await ignoreErrno(["ENOTDIR", "ENOENT"], tree.root.walk(namesOf(path)));
  if (!plain || !isFileOrFolder(found.mode)) {
    throw new NineError("EINVAL", `${path} is a special file, or passes a symbolic link: give the real path`);
  }
  await plain.open(O.RDONLY);
}

function isFileOrFolder(mode: number): boolean {
  return (mode & S.IFMT) === S.IFREG || (mode & S.IFMT) === S.IFDIR;
}
