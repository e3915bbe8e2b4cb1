import {
  canWrite,
  type Context,
  type FileServer,
  type MaybePromise,
  MESSAGES_XATTR,
  NineError,
  O,
  plainAttr,
  type Qid,
  Qt,
  READS_XATTR,
  type RequestContext,
  S,
  then,
} from "lux9";
import type { Conversation, Protocol } from "./conversation.ts";
import { type Conversations, LIMITS } from "./conversations.ts";
import { askCs, askDns } from "./queries.ts";

const FOLDER = S.IFDIR | 0o500;
const WRITABLE = S.IFREG | 0o600;
const TEXT = S.IFREG | 0o400;
/** The kinds of nodes and their modes. The node shows a user who has a grant as their owner. */
const MODES = {
  root: FOLDER,
  cs: WRITABLE,
  dns: WRITABLE,
  tcp: FOLDER,
  udp: FOLDER,
  clone: WRITABLE,
  stats: TEXT,
  "stats.json": TEXT,
  conversation: FOLDER,
  ctl: WRITABLE,
  data: WRITABLE,
  listen: WRITABLE,
  err: TEXT,
  local: TEXT,
  remote: TEXT,
  status: TEXT,
  "status.json": TEXT,
};
type Kind = keyof typeof MODES;
const KINDS = Object.keys(MODES) as Kind[];

const IN_PROTOCOL: readonly Kind[] = ["clone", "stats", "stats.json"];
const LISTED: Partial<Record<Kind, readonly Kind[]>> = {
  root: ["cs", "dns", "tcp", "udp"],
  tcp: IN_PROTOCOL,
  udp: IN_PROTOCOL,
  conversation: ["ctl", "err", "local", "remote", "status", "status.json"],
};
/** They wait and consume, so `grep -r` and `cp -a` must not find them. */
const UNLISTED: readonly Kind[] = ["data", "listen"];
const LINES_BYTES_MAX = 1024;

interface Node {
  readonly kind: Kind;
  readonly parent?: Node;
  readonly protocol?: Protocol;
  readonly conversation?: Conversation;
}

interface Handle {
  /** The conversation that this file keeps alive. */
  readonly conversation?: Conversation;
  /** The contents, unless it is `data`, `cs` or `dns`. */
  readonly text?: Uint8Array;
  /** The unread answers of `cs` or `dns`. */
  answers?: Uint8Array[];
}

const ROOT: Node = { kind: "root" };
const utf8 = new TextEncoder();

/** Plan 9's ip(3) and ndb(8). A user sees only its own conversations, and the owner all. */
export function netFiles(conversations: Conversations, owner: Context["owner"]): FileServer<Node, Handle> {
  const sees = ({ user }: RequestContext, { rights }: Conversation) =>
    user.standing === "owner" || user.name === rights.user;
  const seenIn = ({ protocol }: Node, call: RequestContext) =>
    [...conversations.all.values()].filter((one) => one.protocol === protocol && sees(call, one));

  function child(dir: Node, name: string, call: RequestContext): Node | undefined {
    const kinds = [...LISTED[dir.kind]!, ...dir.conversation ? UNLISTED : []];
    const kind = kinds.find((kind) => kind === name);
    if (kind) return fixedNode(dir, kind);
    const conversation = conversations.all.get(Number(name));
    const isHere = dir.kind === conversation?.protocol && `${conversation.number}` === name;
    return isHere && sees(call, conversation) ? conversationNode(dir, conversation) : undefined;
  }

  function checkAlive({ conversation }: Node, call: RequestContext): void {
    if (!conversation || conversations.all.has(conversation.number) && sees(call, conversation)) return;
    throw new NineError("ENOENT", `The conversation ${conversation.number} has ended`);
  }

  function control(conversation: Conversation): Handle {
    conversation.opens++;
    return { conversation, text: utf8.encode(`${conversation.number}`) };
  }

  function textOf(node: Node, call: RequestContext): string {
    const { kind, conversation } = node;
    if (!conversation) {
      const rows = seenIn(node, call).map(({ number, status }) => ({ number, ...status }));
      if (kind === "stats.json") {
        return `${JSON.stringify({ limit: LIMITS.conversations, conversations: rows })}\n`;
      }
      return rows.map((row) => `${row.number} ${statusLine(row)}`).join("");
    }
    const { status } = conversation;
    if (kind === "local" || kind === "remote") return `${status[kind]}\n`;
    if (kind === "err") return status.error ? `${status.error}\n` : "";
    return kind === "status" ? statusLine(status) : `${JSON.stringify(status)}\n`;
  }

  async function command({ kind }: Node, handle: Handle, text: string, call: RequestContext): Promise<void> {
    if (handle.conversation) {
      for (const line of text.split("\n")) if (line.trim()) await handle.conversation.command(line, call);
      return;
    }
    handle.answers = [];
    const answers = await (kind === "cs" ? askCs : askDns)(
      text.trim(),
      conversations.rightsOf(call.user.name),
    );
    handle.answers = answers.map((answer) => utf8.encode(answer));
  }

  function bytesOf(
    handle: Handle,
    offset: number,
    max: number,
    call: RequestContext,
  ): MaybePromise<Uint8Array> {
    const { text, answers, conversation } = handle;
    if (text) return text.subarray(offset, offset + max);
    if (!answers) {
      return conversations.waitFor(call.user.name, 0, () => conversation!.read(offset, max, call));
    }
    const answer = answers.shift() ?? new Uint8Array();
    if (answer.length > max) answers.unshift(answer.subarray(max));
    return answer.subarray(0, max);
  }

  return {
    attach: () => ROOT,
    qid,
    name: nameOf,
    parent: (node) => node.parent ?? node,
    walk(dir, name, call) {
      checkAlive(dir, call);
      const node = child(dir, name, call);
      if (!node) throw new NineError("ENOENT", `There is no ${JSON.stringify(name)} in ${nameOf(dir)}`);
      return node;
    },
    list(dir, _handle, cookie, max, _withAttr, call) {
      const fixed = LISTED[dir.kind]!.map((kind, i) => [fixedNode(dir, kind), i + 1] as const);
      const made = (dir.kind === dir.protocol ? seenIn(dir, call) : [])
        .map((one) => [conversationNode(dir, one), fixed.length + 1 + one.number] as const);
      return [...fixed, ...made].filter(([, at]) => at > cookie).slice(0, max)
        .map(([node, cookie]) => ({ name: nameOf(node), qid: qid(node), mode: MODES[node.kind], cookie }));
    },
    getattr(node, _handle, call) {
      checkAlive(node, call);
      // find(1) takes a link count of 2 for a leaf.
      return { ...plainAttr(qid(node), MODES[node.kind], owner.name, owner.group), nlink: 1 };
    },
    // A shell's > truncates first, which means nothing here.
    setattr(_node, { mode, uid, gid }) {
      if ((mode ?? uid ?? gid) !== undefined) {
        throw new NineError("EPERM", "Modes and owners are fixed in /net");
      }
    },
    getxattr({ kind, protocol }, name) {
      const isBytes = kind === "data" && protocol === "tcp";
      if (name === MESSAGES_XATTR && MODES[kind] !== FOLDER && !isBytes) return new Uint8Array();
      if (name === READS_XATTR && kind === "data") return utf8.encode("stream");
      if (name === READS_XATTR && MODES[kind] === TEXT) return utf8.encode("finite");
      throw new NineError("ENODATA", `There is no attribute ${JSON.stringify(name)}`);
    },

    open(node, flags, call) {
      checkAlive(node, call);
      const { kind, protocol, conversation } = node;
      if (MODES[kind] === FOLDER) return {};
      if (MODES[kind] === TEXT) {
        if (canWrite(flags)) throw new NineError("EACCES", `${kind} is read-only`);
        return { text: utf8.encode(textOf(node, call)) };
      }
      if (!protocol) return { answers: [] };
      if (!conversation) return control(conversations.create(protocol, call.user.name));
      if (kind === "ctl") return control(conversation);
      if (kind === "data") {
        conversation.opens++;
        conversation.mayLend ||= (flags & O.RDWR) !== 0 && call.user.name === conversation.rights.user;
        return { conversation };
      }
      const create = () => conversations.create(protocol, conversation.rights.user);
      return then(conversations.waitFor(call.user.name, 0, () => conversation.accept(call, create)), control);
    },
    close(_node, { conversation }) {
      if (conversation) conversations.release(conversation);
    },
    read(_node, handle, offset, into, call) {
      if (into.length === 0) return 0;
      const bytes = bytesOf(handle, offset, into.length, call);
      return bytes instanceof Promise ? bytes : (into.set(bytes), bytes.length);
    },
    write(node, handle, offset, data, call) {
      const { length } = data;
      if (node.kind === "data") {
        return conversations.waitFor(
          call.user.name,
          length,
          () => handle.conversation!.write(offset, data.slice(), call),
        );
      }
      if (length > LINES_BYTES_MAX) {
        throw new NineError("EMSGSIZE", `${length} bytes to ${node.kind}; the limit is ${LINES_BYTES_MAX}`);
      }
      const text = new TextDecoder().decode(data);
      return conversations.waitFor(
        call.user.name,
        0,
        () => command(node, handle, text, call).then(() => length),
      );
    },
  };
}

function qid({ kind, protocol, conversation }: Node): Qid {
  const group = conversation ? 2 + conversation.number : protocol === "udp" ? 1 : 0;
  const type = MODES[kind] === FOLDER ? Qt.DIR : Qt.FILE;
  return { type, version: 0, path: group * KINDS.length + KINDS.indexOf(kind) };
}

function nameOf({ kind, conversation }: Node): string {
  return kind === "root" ? "/" : kind === "conversation" ? `${conversation!.number}` : kind;
}

function fixedNode(parent: Node, kind: Kind): Node {
  return { ...parent, kind, parent, ...(kind === "tcp" || kind === "udp") && { protocol: kind } };
}

function conversationNode(parent: Node, conversation: Conversation): Node {
  return { ...parent, kind: "conversation", parent, conversation };
}

function statusLine({ state, user, local, remote, bytesIn, bytesOut }: Conversation["status"]): string {
  return `${state} user ${user} local ${local} remote ${remote} in ${bytesIn} out ${bytesOut}\n`;
}
