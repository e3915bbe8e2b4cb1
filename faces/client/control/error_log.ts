import { errnoName, errnoOf, NineError, type Scope, type Tree } from "../../../9p/mod.ts";
import { escapeLines } from "../../../lib/text/escape.ts";
import { ignoreErrno } from "../../../os/mod.ts";

/** A line of `/log/errors`. */
export interface LoggedError {
  readonly time: string;
  readonly user: string;
  readonly request: string;
  readonly path?: string;
  readonly code: string;
  readonly reason: string;
  /** Of a token or a server that is confined to these. */
  readonly scopes?: readonly Scope[];
}

/** Our own errors that the node has kept, oldest first; the owner sees everybody's. */
export async function readErrors(tree: Tree): Promise<LoggedError[]> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/log/errors"));
  if (text === undefined) {
    throw new NineError(
      "ENOENT",
      "/log/errors does not exist: this server is not a Lux9 node, or exports only a part of its tree",
    );
  }
  return text.split("\n").flatMap((line) => parseLine(line) ?? []);
}

/** Why the last request on that path failed in that way, where the node tells. */
export async function reasonOnPath(tree: Tree, path: string, thrown: unknown): Promise<string | undefined> {
  const code = errnoName(errnoOf(thrown));
  const found = (await readErrors(tree).catch(() => [])).findLast((error) =>
    error.path === path && error.code === code
  );
  return found && escapeLines(found.reason);
}

/** 9P answers with an errno only. This is the node's reason for that very reply, where it tells. */
export async function reasonOfReply(tree: Tree, thrown: unknown): Promise<string | undefined> {
  const { replyNumber } = ((thrown as Error)?.cause ?? thrown ?? {}) as { replyNumber?: number };
  if (replyNumber === undefined) return undefined;
  try {
    await using errors = await tree.walk("/log/errors");
    return new TextDecoder().decode(await errors.getxattr(`user.lux9.reason.${replyNumber}`));
  } catch {
    return undefined;
  }
}

function parseLine(line: string): LoggedError | undefined {
  if (line === "") return undefined;
  try {
    const { time, user, request, path, code, reason, scopes } = JSON.parse(line);
    const texts = [time, user, request, code, reason].map((value) => String(value ?? ""));
    return {
      time: texts[0],
      user: texts[1],
      request: texts[2],
      code: texts[3],
      reason: texts[4],
      ...(typeof path === "string" ? { path } : {}),
      ...Array.isArray(scopes) && { scopes },
    };
  } catch {
    return undefined;
  }
}
