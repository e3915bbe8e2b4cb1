/** The steps of a Tlook. Each does what the standard request would do, with the same checks. */
import {
  ABSENT_XATTR,
  canRead,
  checkNewName,
  type Entry,
  Errno,
  errnoOf,
  type Message,
  NineError,
  O,
  Qt,
  reasonOf,
  type U64,
} from "../../../../9p/mod.ts";
import {
  type Body,
  type Fid,
  Found,
  LOOK_BYTES_MAX,
  LOOK_ENTRIES_MAX,
  NOFID,
  OPEN_FLAGS,
  type Opened,
  openNode,
  type Request,
  Step,
} from "../../../../9p/leases/mod.ts";
import { recipeName } from "../../../../servers/computed/mod.ts";
import { optional, type Survey } from "./survey.ts";

/** An Rlook before the news are added. */
export type Answer = Omit<Body<"Rlook">, "news">;

/** Where a walk ended. If `missing` is not empty, `node` is the directory that lacks its first name. */
interface Walked {
  readonly node: object;
  readonly missing: readonly string[];
}

export function checkLook({ steps, newfid, wname }: Message<"Tlook">, from: Fid): void {
  const isValid = steps === 0 || steps === Step.OPEN && newfid !== NOFID ||
    steps === Step.LIST && wname.length === 0 || steps === Step.PEEK && newfid === NOFID;
  if (!isValid) {
    throw new NineError(
      "EINVAL",
      `A Tlook with steps ${steps}; allowed: none, an open with a newfid, a listing without names, or a peek without a newfid`,
    );
  }
  if (steps === Step.LIST) from.opened("read");
}

export async function walkNames(from: Fid, names: readonly string[], request: Request): Promise<Walked> {
  const { server, engine } = request.session;
  let node = from.node as object;
  for (const [i, name] of names.entries()) {
    checkNewName(name);
    if (!(server.qid(node).type & Qt.DIR)) {
      throw new NineError(
        "ENOTDIR",
        `${JSON.stringify(name)} was looked for in a file that is not a directory`,
      );
    }
    try {
      node = await server.walk(node, name, request) as object;
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      if (request.isUnasked) return { node, missing: names.slice(i) };
      // The reply is no error, but `lux9 why` must still be able to say that the path is not exported.
      engine.report({
        user: request.user,
        request: "Twalk",
        path: request.path,
        errno: Errno.ENOENT,
        reason: reasonOf(thrown),
        thrown,
      });
      return { node, missing: names.slice(i) };
    }
  }
  return { node, missing: [] };
}

export async function openLooked(node: object, flags: number, request: Request): Promise<Opened> {
  const { server, engine } = request.session;
  if (server.qid(node).type & Qt.DIR && flags & (O.ACCMODE | O.TRUNC)) {
    throw new NineError("EISDIR", "A directory can only be opened to read");
  }
  return await openNode(engine, node, flags & OPEN_FLAGS, request);
}

/** After each missing name, the peer looks for a recipe that would compute it. The answer saves that round trip. */
export async function answerMissing(survey: Survey, { node, missing }: Walked): Promise<Answer> {
  const answer = emptyAnswer();
  survey.table.revokeName(`${survey.pathOf(node)}/${missing[0]}`);
  const recipe = missing.length === 1 ? recipeName(missing[0]) : undefined;
  try {
    if (recipe !== undefined) await survey.table.server.walk(node, recipe, survey.call);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) answer.found = Found.NO_RECIPE;
  }
  return answer;
}

/** Describes the file, with as much of its contents or its neighbours as the peer is likely to need. */
export async function answerFound(
  survey: Survey,
  { steps, cookie, count }: Message<"Tlook">,
  from: Fid,
  node: object,
  opened: Opened | undefined,
): Promise<Answer> {
  const { table } = survey;
  const path = survey.pathOf(node);
  const wasLeased = table.isLeased(path);
  const file = await survey.describeWithPath(node);
  const answer: Answer = { ...emptyAnswer(), file: [file] };
  const isDirectory = (file.qid.type & Qt.DIR) !== 0;
  if (steps === Step.LIST) {
    if (!isDirectory) throw new NineError("ENOTDIR", "A Tlook that lists a file");
    return { ...answer, ...await list(survey, node, from.handle, cookie, count) };
  }
  const parent = table.directory(path.slice(0, path.lastIndexOf("/")));
  if (!parent || file.attr.length === 0 || survey.host.namespace.events.isBorrowed) return answer;
  if (!opened && !from.isOpen) {
    if (!wasLeased) await optional(() => survey.offerSiblings(parent));
    return answer;
  }
  if (isDirectory) {
    if (!opened || count === 0 || (table.directory(path)?.coverage ?? "none") === "none") return answer;
    return { ...answer, ...await optional(() => list(survey, node, opened.handle, 0, count)) };
  }
  if (!survey.isCandidate(path) || !await mayReadAhead(survey, node, from)) return answer;
  answer.found = Found.READS_AHEAD;
  if (!opened || !canRead(opened.flags)) return answer;
  const bytes = Math.min(count, LOOK_BYTES_MAX, file.attr[0].size);
  if (bytes > 0) answer.data = await optional(() => readStart(survey, opened, bytes)) ?? answer.data;
  return answer;
}

/** The flags that every Rlook has, by which a peer learns what it may send. */
export function abilitiesFor({ account }: Fid): number {
  return Found.TAKES_CONDITIONS | (account.readBytesMax === Infinity ? Found.TAKES_PEEKS : 0);
}

/** The listing or the bytes that an open would bring. No program has asked for them yet, so a refusal is no error. */
export async function answerPeek(
  survey: Survey,
  { count }: Message<"Tlook">,
  from: Fid,
  node: object,
): Promise<Answer> {
  const file = await survey.describeWithPath(node);
  const answer: Answer = { ...emptyAnswer(), file: [file] };
  // Only stored files, directories and links get leases: never a control file, an output, a pipe or a device.
  if (!survey.isCandidate(survey.pathOf(node)) || !survey.mayReadUnasked(node)) return answer;
  const { size } = file.attr[0];
  const isDirectory = file.qid.type === Qt.DIR;
  const isSmall = file.qid.type === Qt.FILE && size <= Math.min(count, LOOK_BYTES_MAX);
  if (!isDirectory && !isSmall || !await mayReadAhead(survey, node, from)) return answer;
  const { server } = survey.table;
  const contents = await optional(async () => {
    // Without NONBLOCK, the open would wait for a program on this machine that has a lease of the kernel.
    const handle = await server.open!(node, O.RDONLY | O.NONBLOCK, survey.call);
    try {
      if (isDirectory) return await list(survey, node, handle, 0, count, "whole");
      const data = size > 0 ? await readStart(survey, { node, handle }, size) : answer.data;
      return { found: Found.READS_AHEAD, data };
    } finally {
      await server.close?.(node, handle, survey.call);
    }
  });
  return { ...answer, ...contents };
}

/** Reading ahead must not use up a limited peer's allowance, or download contents that are only on other nodes. */
async function mayReadAhead({ table, host }: Survey, node: object, { account }: Fid): Promise<boolean> {
  return account.readBytesMax === Infinity &&
    !await optional(() => table.server.getxattr!(node, ABSENT_XATTR, host.call));
}

async function readStart(
  { table, call }: Survey,
  { node, handle }: Pick<Opened, "node" | "handle">,
  bytes: number,
): Promise<Uint8Array> {
  const into = new Uint8Array(bytes);
  const read = table.server.read!(node as object, handle, 0, into, call);
  return typeof read === "number" ? into.subarray(0, read) : await read;
}

async function list(
  survey: Survey,
  node: object,
  handle: unknown,
  cookie: U64,
  count: number,
  wanted: "page" | "whole" = "page",
): Promise<Pick<Answer, "found" | "path" | "entries">> {
  const max = Math.max(1, Math.min(count, LOOK_ENTRIES_MAX));
  const directory = await survey.watch(node);
  const entries: Entry[] = [];
  let isEnd = false;
  while (entries.length < max && !isEnd) {
    const room = max - entries.length;
    const page = await survey.table.server.list!(
      node,
      handle,
      entries.at(-1)?.cookie ?? cookie,
      room,
      false,
      survey.call,
    );
    entries.push(...page.slice(0, room));
    isEnd = page.length === 0;
  }
  if (wanted === "whole" && !isEnd) return { found: 0, path: "", entries: [] };
  return {
    found: Found.LISTED | (isEnd ? Found.END : 0) | (survey.hasMounts(node) ? 0 : Found.HIDES_NO_MOUNT),
    path: directory.path,
    entries: await survey.describeEntries(directory, entries),
  };
}

function emptyAnswer(): Answer {
  return { found: 0, file: [], path: "", entries: [], data: new Uint8Array() };
}
