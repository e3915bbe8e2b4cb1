/**
 * Through 9pfuse, git takes a symbolic link for a regular file that has replaced it. `git commit -a` would commit the contents of
 * its target, and `git reset --hard` would remove the link, which it cannot make again. So in a git working tree, a link cannot be
 * opened, replaced or removed, and git fails instead.
 */
import { recover } from "../../../../lib/async/maybe_promise.ts";
import { errnoOf, NineError } from "../../../../os/mod.ts";
import type { Fid } from "../../fid.ts";
import { type MaybePromise, then } from "../../file_server.ts";
import type { SessionRequest } from "../../session.ts";
import { FINAL, isLink } from "../links.ts";

const GIT = ".git";

type Action = "open" | "replace" | "remove";

/** Throws if the fid stands for a link in a working tree. Other files cost no request. */
export function checkNotGitLink(
  { named, root }: Fid,
  action: Action,
  request: SessionRequest,
): MaybePromise<void> {
  if (isLink(request.session, named)) return checkLink(named, root, action, request);
}

/** Throws if renaming the fid's file to `name` would replace a link in a working tree. */
export function checkReplacesNoGitLink(
  { named, root }: Fid,
  name: string,
  request: SessionRequest,
): MaybePromise<void> {
  const { session } = request;
  return then(find(session.server.parent(named), name, request), (found) => {
    if (found !== undefined && isLink(session, found)) return checkLink(found, root, "replace", request);
  });
}

async function checkLink(
  link: unknown,
  root: unknown,
  action: Action,
  request: SessionRequest,
): Promise<void> {
  if (!await isInWorkingTree(link, root, request)) return;
  request.subject = link;
  throw new NineError(
    action === "open" ? "EACCES" : "EPERM",
    `9pfuse cannot ${action} a symbolic link in a git working tree, since git would take it for a file: ` +
      "use the link's target, remove the link with lux9 rm, or mount without --with",
  );
}

/** Whether a directory above the node, up to the root of the mount, has `.git`. Links inside `.git`, such as hooks, are not tracked. */
async function isInWorkingTree(node: unknown, root: unknown, request: SessionRequest): Promise<boolean> {
  const { server } = request.session;
  for (let at = node; at !== root && server.parent(at) !== at;) {
    at = server.parent(at);
    if (server.name(at) === GIT) return false;
    if (await find(at, GIT, request) !== undefined) return true;
  }
  return false;
}

/** The child of that name, if there is one. An error that may be temporary is thrown. */
function find(dir: unknown, name: string, request: SessionRequest): MaybePromise<unknown> {
  return recover(() => request.session.server.walk(dir, name, request), (thrown) => {
    if (!FINAL.has(errnoOf(thrown))) throw thrown;
    return undefined;
  });
}
