import {
  type Attr,
  canWrite,
  type Context,
  DURABLE_XATTR,
  type Entry,
  MESSAGES_XATTR,
  NineError,
  pathOfText,
  plainAttr,
  type Qid,
  Qt,
  REACHED_BY_XATTR,
  READS_XATTR,
  reasonOf,
  S,
  type SwappableServer,
  type User,
} from "lux9";
import type { RefusedTexts } from "../../lib/saves/mod.ts";
import type { Key } from "./history.ts";
import type { Contents, KeyAddress, NewKey, OpenFile, OpenFiles } from "./open_files.ts";
import { PRESENT } from "./store.ts";
import { logText, statusText } from "./texts.ts";
import type { TransactionRow } from "./transaction.ts";

/** The kinds of nodes and their modes. */
const MODES = {
  "root": S.IFDIR | 0o755,
  "keys": S.IFDIR | 0o755,
  "key": S.IFREG | 0o644,
  "tx": S.IFDIR | 0o755,
  "transaction": S.IFDIR | 0o700,
  "ctl": S.IFREG | 0o644,
  "log": S.IFREG | 0o444,
  "log.json": S.IFREG | 0o444,
  "status": S.IFREG | 0o444,
  "status.json": S.IFREG | 0o444,
  // Each user sees only their own files here, and may remove them.
  "refused": S.IFDIR | 0o777,
  "text": S.IFREG | 0o444,
};
type Kind = keyof typeof MODES;
const KINDS = Object.keys(MODES) as Kind[];

const IN_TRANSACTION: readonly Kind[] = ["ctl", "keys", "status", "status.json"];
const IN_ROOT: readonly Kind[] = [...IN_TRANSACTION, "log", "log.json", "refused", "tx"];

/** `file` is 0 for all but keys and refused texts. */
interface Node extends KeyAddress {
  readonly kind: Kind;
  readonly parent?: Node;
}

const ROOT: Node = { kind: "root", name: "/", view: PRESENT, file: 0 };

export function kvFiles(
  opens: OpenFiles,
  owner: Context["owner"],
  refused: RefusedTexts,
): SwappableServer<Node, OpenFile | undefined> {
  const { store } = opens;

  function child(dir: Node, name: string, reader: User): Node | undefined {
    const user = reader.name;
    if (dir.kind === "refused") return refused.pathOf(reader, name) ? textNode(dir, name) : undefined;
    if (dir.kind === "keys") {
      const key = opens.find(dir.view, name, user);
      return key && keyNode(dir, key);
    }
    if (dir.kind === "tx") {
      const row = store.transactions().find((one) => one.name === name);
      return row && transactionNode(dir, row);
    }
    store.view(dir.view, user);
    const kind = (dir === ROOT ? IN_ROOT : IN_TRANSACTION).find((kind) => kind === name);
    return kind && fixedNode(dir, kind);
  }

  function keyOf(node: Node, user: string): Key {
    const key = opens.locate(node, user);
    if (!key) throw new NineError("ENOENT", `The key ${JSON.stringify(node.name)} was removed`);
    return key;
  }

  function getattr(node: Node, file: OpenFile | undefined, user: string): Attr {
    const attr = { ...plainAttr(qid(node), MODES[node.kind], owner.name, owner.group), nlink: 1 };
    const row = node.view === PRESENT ? undefined : store.transactions().find(({ id }) => id === node.view);
    if (row) attr.uid = row.user;
    else if (node.view !== PRESENT && !file) throw new NineError("ENOENT", "The transaction has ended");
    if (node.kind !== "key") return attr;
    const key = row || node.view === PRESENT ? opens.locate(node, user) : undefined;
    if (!key && !file) {
      // For fstat of an open file, 9pfuse asks by another fid, which is not open.
      file = opens.anyOpen(node);
      attr.nlink = 0;
    }
    const size = file?.contents.bytes.length ?? (key ?? keyOf(node, user)).size;
    const timeMs = key?.timeMs ?? store.now();
    attr.mtimeSec = attr.ctimeSec = Math.floor(timeMs / 1000);
    attr.mtimeNsec = attr.ctimeNsec = timeMs % 1000 * 1e6;
    return { ...attr, size, blocks: Math.ceil(size / 512) };
  }

  function textPath({ name }: Node, user: User): string {
    const path = refused.pathOf(user, name);
    if (!path) throw new NineError("ENOENT", `There is no refused text ${JSON.stringify(name)}`);
    return path;
  }

  /** Stores the file's draft, and frees the file. A value that was refused is kept, and the key stays as it was. */
  async function close(file: OpenFile, user: string, dropped = false): Promise<void> {
    let failure: unknown;
    try {
      if (file.contents.state === "draft" && !dropped) opens.sync(file, user);
    } catch (thrown) {
      failure = thrown;
    }
    try {
      if (file.contents.state !== "stored") opens.bringBack(file, user);
    } catch (thrown) {
      console.error(
        `The old value of ${JSON.stringify(file.key!.name)} is only in the history. ${reasonOf(thrown)}`,
      );
    } finally {
      opens.close(file);
    }
    // A transaction with a failed write cannot be committed, so its user always learns of that.
    if (file.refusal && file.key?.view === PRESENT) {
      const { thrown, bytes, isPartial } = file.refusal;
      const error = await refused.refuse({ user, file: `keys/${file.key.name}`, isPartial }, bytes, thrown);
      if (failure) throw error;
    }
    if (failure) throw failure;
  }

  function command(view: number, line: string, user: string): void {
    if (view === PRESENT) {
      const [, target] = /^rollback\s+(\d{1,15})$/.exec(line) ?? [];
      if (target === undefined) throw noCommand(line, "rollback and the number of a commit");
      return store.rollback(Number(target), user);
    }
    const transaction = store.transaction(view, user);
    if (line === "abort") return store.abort(transaction);
    if (line !== "commit") throw noCommand(line, "commit or abort");
    if (opens.hasDraft(view)) {
      throw new NineError(
        "ETXTBSY",
        "A key of the transaction is still being written: close it, then commit",
      );
    }
    store.commit(transaction);
  }

  return {
    attach: () => ROOT,
    qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? node,
    walk(dir, name, { user }) {
      const node = child(dir, name, user);
      if (!node) throw new NineError("ENOENT", `There is no ${JSON.stringify(name)} in ${dir.name}`);
      return node;
    },
    list(dir, _handle, cookie, max, _withAttr, { user }) {
      const after = Number(cookie);
      const view = store.view(dir.view, user.name);
      if (dir.kind === "keys") return view.list(after, max).map((key) => entry(keyNode(dir, key), key.file));
      if (dir.kind === "refused") {
        return refused.names(user).map((name, i) => entry(textNode(dir, name), i + 1)).slice(after);
      }
      if (dir.kind === "tx") {
        const own = store.transactions().filter((row) => row.user === user.name && row.id > after);
        return own.map((row) => entry(transactionNode(dir, row), row.id));
      }
      const kinds = dir === ROOT ? IN_ROOT : IN_TRANSACTION;
      return kinds.map((kind, i) => entry(fixedNode(dir, kind), i + 1)).slice(after);
    },
    getattr(node, file, { user }) {
      const attr = getattr(node, file, user.name);
      if (node.kind !== "text") return attr;
      const size = file?.contents.bytes.length ?? Deno.statSync(textPath(node, user)).size;
      return { ...attr, size, blocks: Math.ceil(size / 512) };
    },
    // Editors and cp -p set modes, owners and times, and would fail if that were refused.
    setattr(node, { size }, file, { user }) {
      if (size === undefined || node.kind !== "key") return;
      if (file && canWrite(file.flags)) return opens.truncate(file, size, user.name);
      opens.truncateKey(node, size, user.name);
    },
    getxattr({ kind, view }, name) {
      if (kind === "ctl" && name === MESSAGES_XATTR) return new Uint8Array();
      if (view === PRESENT && name === REACHED_BY_XATTR) return new TextEncoder().encode("ctl\ntx");
      // So a mount makes close(2) wait for the commit, and does not mix the values that two readers have opened.
      if (kind === "keys" && name === DURABLE_XATTR) return new Uint8Array();
      if (MODES[kind] & S.IFREG && name === READS_XATTR) return new TextEncoder().encode("finite");
      throw new NineError("ENODATA", `There is no attribute ${JSON.stringify(name)}`);
    },

    create(dir, name, _what, flags, { user }) {
      if (child(dir, name, user)) throw exists(name);
      if (dir.kind !== "keys") throw new NineError("EPERM", "Keys are files in the folder keys");
      const node = keyNode(dir, opens.create(dir.view, name, flags, user.name));
      return { node, handle: opens.open(node, flags, user.name) };
    },
    make(dir, name, { mode }, { user }) {
      if (child(dir, name, user)) throw exists(name);
      if (dir.kind === "tx" && (mode & S.IFMT) === S.IFDIR) {
        return transactionNode(dir, store.begin(name, user.name));
      }
      throw new NineError(
        "EPERM",
        "Keys are plain files in the folder keys, and transactions are folders in tx",
      );
    },
    remove(node, { user: reader }) {
      const user = reader.name;
      if (node.kind === "text") return refused.remove(reader, node.name);
      if (node.kind === "transaction") return store.abort(store.transaction(node.view, user));
      if (node.kind === "key") {
        const key = keyOf(node, user);
        if (opens.isNew(key)) opens.newKeys.delete(key);
        else {
          const view = store.view(node.view, user);
          opens.takeAway(
            node.view,
            key,
            user,
            () => view.update([{ ...key, value: null }], { user, action: "remove" }),
          );
        }
        // The files of a transaction go with it, so that rm -r works.
      } else if (node.view === PRESENT) throw new NineError("EPERM", `${node.name} cannot be removed`);
    },
    rename(node, dir, name, noReplace, { user: { name: user } }) {
      if (node.kind !== "key" || dir.kind !== "keys") {
        throw new NineError("EPERM", "Only keys can be renamed");
      }
      if (dir.view !== node.view) {
        throw new NineError("EXDEV", "A key moves into or out of a transaction by copying");
      }
      const key = keyOf(node, user);
      const replaced = opens.find(dir.view, name, user);
      if (replaced && noReplace) throw exists(name);
      if (key.name === name) return;
      if (replaced) opens.prepareToReplace(node.view, key, user);
      const view = store.view(node.view, user);
      if (opens.isNew(key)) key.name = name;
      else {
        const updates = [{ ...key, value: null }, { ...key, name, value: view.value(key.name) }];
        opens.takeAway(node.view, key, user, () => view.update(updates, { user, action: "rename" }));
      }
      opens.newKeys.delete(replaced as NewKey);
      node.name = name;
    },

    open(node, flags, { user }) {
      const { kind, view } = node;
      store.view(view, user.name);
      if (kind === "key") return opens.open(node, flags, user.name);
      if (kind === "ctl" || MODES[kind] & S.IFDIR) return undefined;
      if (canWrite(flags)) throw new NineError("EACCES", `${kind} is read-only`);
      if (kind === "text") return opens.openText(Deno.readFileSync(textPath(node, user)));
      const isJson = kind.endsWith(".json");
      return opens.openText(
        kind.startsWith("log") ? logText(store, isJson) : statusText(store, view, user.name, isJson),
      );
    },
    read(_node, file, offset, into) {
      const part = file?.contents.bytes.subarray(offset, offset + into.length) ?? [];
      into.set(part);
      return part.length;
    },
    write({ view }, file, offset, data, { user }) {
      if (data.length === 0) return 0;
      if (file) opens.write(file, offset, data, user.name);
      else command(view, new TextDecoder().decode(data).trim(), user.name);
      return data.length;
    },
    fsync: (_node, file, _dataOnly, { user }) => file && opens.sync(file, user.name),
    close: (_node, file, { user, dropped }) => file && close(file, user.name, dropped),
    saveHandle: (_node, file) => file?.contents,
    restoreHandle(_node, file, contents) {
      if (file) file.contents = contents as Contents;
    },
  };
}

/** All versions are 0. So after a crash no client opens a key again and goes on in the middle of another value. */
function qid({ kind, view, file }: Node): Qid {
  return {
    type: MODES[kind] & S.IFDIR ? Qt.DIR : Qt.FILE,
    version: 0,
    path: view + file + KINDS.indexOf(kind),
  };
}

function fixedNode(parent: Node, kind: Kind): Node {
  return { kind, name: kind, view: parent.view, file: 0, parent };
}

function keyNode(parent: Node, { name, file }: Pick<Key, "name" | "file">): Node {
  return { kind: "key", name, view: parent.view, file, parent };
}

function textNode(parent: Node, name: string): Node {
  return { kind: "text", name, view: PRESENT, file: 2 ** 16 + pathOfText(name) % 2 ** 50, parent };
}

function transactionNode(parent: Node, { id, name }: TransactionRow): Node {
  return { kind: "transaction", name, view: id, file: 0, parent };
}

function entry(node: Node, cookie: number): Entry {
  return { name: node.name, qid: qid(node), mode: MODES[node.kind], cookie };
}

function exists(name: string): NineError {
  return new NineError("EEXIST", `${JSON.stringify(name)} already exists`);
}

function noCommand(line: string, commands: string): NineError {
  return new NineError("EINVAL", `${JSON.stringify(line.slice(0, 100))} is no command: write ${commands}`);
}
