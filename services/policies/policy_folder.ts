import {
  type Attr,
  canWrite,
  type Created,
  type Entry,
  type FileServer,
  NineError,
  O,
  reasonOf,
  type RequestContext,
  S,
} from "../../9p/mod.ts";
import { isPolicyName, POLICY_BYTES_MAX } from "../../policies/text/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import type { Auditor } from "../../namespace/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { Query } from "./query.ts";
import type { StoredPolicies } from "./stored_policies.ts";

/** All files together, with those of editors. */
const FOLDER_BYTES_MAX = 32 * 1024 * 1024;

/**
 * `/policies`: a folder in memory, whose policy files take effect when they are closed, synced or renamed into place.
 *
 * 1. A text that is refused fails that request, and the file shows the text in force again.
 * 2. An empty file changes nothing: many clients truncate first, and write by a second open.
 * 3. Files with other names, such as an editor's, mean nothing and are not stored. A policy cannot become one.
 */
export function policyFolder(
  stored: StoredPolicies,
  { owned, call, audit }: { owned: { uid: string; gid: string }; call: RequestContext; audit: Auditor },
  warn: (path: string, reason: string) => void,
): FileServer<object> {
  // A tree in memory answers at once.
  const files = mem({ ...owned, mode: 0o700, bytesMax: FOLDER_BYTES_MAX }) as Required<FileServer<object>>;
  const root = files.attach("", call);
  const query = add("query", new Uint8Array());
  for (const [name, text] of stored.texts) add(name, text);
  /** The handles that are open for writing, each with the error that has spoilt its text. */
  const writers = new Map<unknown, unknown>();
  const changing = new Serial();

  function add(name: string, text: Uint8Array): object {
    const { node } = files.create(root, name, { ...owned, mode: S.IFREG | 0o600 }, O.WRONLY, call) as Created<
      object,
      unknown
    >;
    show(node, text);
    return node;
  }

  function show(node: object, text: Uint8Array): void {
    files.write(node, files.open(node, O.WRONLY | O.TRUNC, call), 0, text, call);
  }

  const attrOf = (node: object) => files.getattr(node, undefined, call) as Attr;

  function textOf(node: object): Uint8Array {
    const text = new Uint8Array(attrOf(node).size);
    files.read(node, undefined, 0, text, call);
    return text;
  }

  /** The audit log has the open already. This tells whether the text took effect. */
  async function enforce(
    name: string,
    text: Uint8Array,
    { user }: RequestContext,
    from?: string,
  ): Promise<void> {
    const entry = { user: user.name, action: "enforce", path: `/policies/${name}` };
    try {
      await stored.write(name, text, from);
    } catch (thrown) {
      audit.record({ ...entry, effect: "deny", rule: reasonOf(thrown).split("\n", 1)[0] });
      throw thrown;
    }
    audit.record({ ...entry, effect: "allow", rule: "the policy is valid" });
  }

  function commit(node: object, by: RequestContext, spoilt?: unknown): Promise<void> {
    const text = textOf(node);
    return changing.run(async () => {
      const name = files.name(node);
      const before = stored.texts.get(name);
      if (attrOf(node).nlink === 0 || name.startsWith(".")) return;
      if (!isPolicyName(name)) {
        return warn(`/policies/${name}`, `/policies/${name} is no policy: its name must end in .yaml`);
      }
      try {
        if (spoilt) throw spoilt;
        if (text.byteLength > 0) await enforce(name, text, by);
        else if (before) {
          warn(
            `/policies/${name}`,
            `/policies/${name} is empty: its last text stays in force until the file is removed`,
          );
        }
      } catch (thrown) {
        if (before) show(node, before);
        else files.remove(node, call);
        throw thrown;
      }
    });
  }

  function checkSize(node: object, size: number): void {
    if (size <= POLICY_BYTES_MAX) return;
    throw new NineError(
      "EFBIG",
      `/policies/${files.name(node)} would have ${size} bytes; the limit is ${POLICY_BYTES_MAX}`,
    );
  }

  function checkNamed(node: object): void {
    if (node === query) throw new NineError("EPERM", "/policies/query is a control file");
    if (attrOf(node).nlink === 0) throw new NineError("ENOENT", `${files.name(node)} was removed`);
  }

  async function rename(node: object, name: string, noReplace: boolean, by: RequestContext): Promise<void> {
    checkNamed(node);
    const from = files.name(node);
    if (name === from) return;
    const taken = (files.list(root, undefined, 0, Infinity, false, by) as Entry[]).some((one) =>
      one.name === name
    );
    if (taken && (noReplace || name === "query")) {
      throw new NineError("EEXIST", `/policies/${name} already exists`);
    }
    if (isPolicyName(name)) await enforce(name, stored.texts.get(from) ?? textOf(node), by, from);
    else if (stored.texts.has(from)) {
      // An editor that renames a file to its backup would leave the node without the policy for a moment.
      throw new NineError("EPERM", `${name} is no policy's name: to end /policies/${from}, remove it`);
    }
    files.rename(node, root, name, noReplace, by);
  }

  const onlyFiles = (): never => {
    throw new NineError("EPERM", "/policies holds regular files only, each with one name");
  };

  return {
    ...files,
    make: onlyFiles,
    link: onlyFiles,
    lend: () => undefined,
    open(node, flags, by) {
      if (node === query) return new Query(stored.adviser);
      const handle = files.open(node, flags, by);
      if (canWrite(flags)) writers.set(handle, undefined);
      return handle;
    },
    create(dir, name, what, flags, by) {
      const made = files.create(dir, name, what, flags, by) as Created<object, unknown>;
      writers.set(made.handle, undefined);
      return made;
    },
    setattr(node, change, handle, by) {
      checkSize(node, change.size ?? 0);
      files.setattr(node, change, handle, by);
      if (change.size && writers.size === 0) return commit(node, by);
    },
    read: (node, handle, offset, into, by) =>
      handle instanceof Query
        ? handle.read(offset, into.byteLength)
        : files.read(node, handle, offset, into, by),
    write(node, handle, offset, data, by) {
      if (handle instanceof Query) return handle.write(data);
      try {
        if (writers.get(handle)) throw writers.get(handle);
        checkSize(node, offset + data.byteLength);
        return files.write(node, handle, offset, data, by);
      } catch (thrown) {
        writers.set(handle, thrown);
        throw thrown;
      }
    },
    async fsync(node, handle, _dataOnly, by) {
      if (!writers.has(handle)) return;
      try {
        await commit(node, by, writers.get(handle));
      } catch (thrown) {
        writers.set(handle, thrown);
        throw thrown;
      }
    },
    close(node, handle, by) {
      // The first half of a policy is often valid, and denies less.
      const spoilt = by.dropped
        ? new NineError("EIO", "The client went away before it closed the policy")
        : writers.get(handle);
      if (writers.delete(handle)) return commit(node, by, spoilt);
    },
    remove: (node, by) =>
      changing.run(async () => {
        checkNamed(node);
        await stored.remove(files.name(node));
        files.remove(node, by);
      }),
    rename: (node, _dir, name, noReplace, by) => changing.run(() => rename(node, name, noReplace, by)),
  };
}
