import {
  type Attr,
  canWrite,
  type Created,
  DURABLE_XATTR,
  type Entry,
  type FileServer,
  NineError,
  O,
  reasonOf,
  type RequestContext,
  S,
} from "../../9p/mod.ts";
import {
  blankRefusal,
  isBlank,
  isPolicyName,
  isWithdrawn,
  POLICY_BYTES_MAX,
} from "../../policies/text/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import type { Auditor } from "../../namespace/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { arrivedText } from "../../lib/saves/mod.ts";
import { Query } from "./query.ts";
import type { StoredPolicies } from "./stored_policies.ts";

/** All files together, with those of editors. */
const FOLDER_BYTES_MAX = 32 * 1024 * 1024;
const NO_TEXT = new Uint8Array();

/** A handle that is open for writing. */
interface Writer {
  readonly node: object;
  /** The error that has spoilt its text. */
  failure?: unknown;
  /** The text up to the end of the write that failed. */
  arrived?: Uint8Array;
  /** An fsync has reported that error, and kept the text. */
  isRefused?: boolean;
}

/**
 * `/policies`: a folder in memory, whose policy files take effect when they are closed, synced or renamed into place.
 *
 * 1. Only a valid text or a removal changes the rules. Anything that comes to the name of a policy which was just removed first
 *    undoes that removal, so it is judged like any other replacement.
 * 2. Anything else is refused and reported, and the file shows the old text again. Only a file that was emptied in place stays empty,
 *    and fails no request: many clients truncate first, and write by a second open. A file with only a header stays too, so that a
 *    script can append the rules, but that save fails.
 * 3. Files with other names, such as an editor's, mean nothing and are not stored. A policy cannot become one.
 */
export function policyFolder(
  stored: StoredPolicies,
  { owned, call, audit }: { owned: { uid: string; gid: string }; call: RequestContext; audit: Auditor },
): FileServer<object> {
  const { reports } = stored;
  // A tree in memory answers at once.
  const files = mem({ ...owned, mode: 0o700, bytesMax: FOLDER_BYTES_MAX }) as Required<FileServer<object>>;
  const root = files.attach("", call);
  const query = add("query", new Uint8Array());
  for (const [name, text] of stored.texts) add(name, text);
  const writers = new Map<unknown, Writer>();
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
    await reports.end(entry.path);
  }

  const isTaken = (name: string) =>
    (files.list(root, undefined, 0, Infinity, false, call) as Entry[]).some((one) => one.name === name);

  /** Keeps the old policy at a name, reports what came in its place, and returns the error for the writer. */
  async function refuse(
    name: string,
    text: Uint8Array,
    by: RequestContext,
    thrown: unknown,
    isPartial = false,
  ): Promise<unknown> {
    await stored.undoRemoval(name);
    const old = stored.texts.get(name);
    if (old && !isTaken(name)) add(name, old);
    if (isWithdrawn(text)) return thrown;
    const save = { user: by.user.name, file: `/policies/${name}`, isPartial };
    const refusedTexts = await reports.refusedTexts();
    if (isBlank(text)) return refusedTexts.refuseEmpty(save, thrown);
    await refusedTexts.forgetEmpty(save.file);
    return refusedTexts.refuse(save, text, thrown);
  }

  /** Reports a file that stays empty. The request succeeds, so only the log can tell its writer that an old policy still applies. */
  async function noteBlank(name: string, by: RequestContext): Promise<void> {
    const refusal = blankRefusal(`/policies/${name}`, stored.hasPolicy(name));
    await refuse(name, NO_TEXT, by, refusal);
    if (stored.hasPolicy(name)) reports.warn(`/policies/${name}`, refusal.message);
  }

  function commit(node: object, by: RequestContext, spoilt?: unknown, text = textOf(node)): Promise<void> {
    return changing.run(async () => {
      const name = files.name(node);
      if (attrOf(node).nlink === 0 || name.startsWith(".")) return;
      if (!isPolicyName(name)) {
        return reports.warn(
          `/policies/${name}`,
          `/policies/${name} is no policy: its name must end in .yaml`,
        );
      }
      const onlyHeader = spoilt ? undefined : stored.headerRefusal(name, text);
      if (onlyHeader) throw await refuse(name, NO_TEXT, by, onlyHeader);
      try {
        if (spoilt) throw spoilt;
        await (isBlank(text) ? noteBlank(name, by) : enforce(name, text, by));
      } catch (thrown) {
        const old = stored.texts.get(name);
        if (old) show(node, old);
        else files.remove(node, call);
        throw await refuse(name, text, by, thrown, thrown === spoilt);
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
    const taken = isTaken(name);
    if (taken && (noReplace || name === "query")) {
      throw new NineError("EEXIST", `/policies/${name} already exists`);
    }
    const text = textOf(node);
    // A file manager makes an empty file, and then gives it its name.
    const isNewAndBlank = isBlank(text) && !stored.texts.has(from) && !stored.hasPolicy(name);
    if (isPolicyName(name) && !isNewAndBlank) {
      // A policy that is being written moves with the text that is in force.
      const moved = isBlank(text) ? text : stored.texts.get(from) ?? text;
      await enforce(name, moved, by, from).catch(async (thrown) => {
        // sed -i removes its temporary file next.
        throw await refuse(name, moved, by, thrown);
      });
    } else if (stored.texts.has(from)) {
      // An editor that renames a file to its backup would leave the node without the policy for a moment.
      throw new NineError("EPERM", `${name} is no policy's name: to end /policies/${from}, remove it`);
    }
    files.rename(node, root, name, noReplace, by);
    await reports.end(`/policies/${from}`);
    if (isPolicyName(name) && isNewAndBlank) await noteBlank(name, by);
  }

  function refuseOtherKind(name: string, by: RequestContext): Promise<never> {
    return changing.run(async () => {
      const refusal = new NineError("EPERM", "/policies holds regular files only, each with one name");
      throw isPolicyName(name) ? await refuse(name, NO_TEXT, by, refusal) : refusal;
    });
  }

  return {
    ...files,
    make: (_dir, name, _what, by) => refuseOtherKind(name, by),
    link: (_node, _dir, name, by) => refuseOtherKind(name, by),
    lend: () => undefined,
    open(node, flags, by) {
      if (node === query) return new Query(stored.adviser);
      const handle = files.open(node, flags, by);
      if (canWrite(flags)) writers.set(handle, { node });
      return handle;
    },
    create: (dir, name, what, flags, by) =>
      changing.run(async () => {
        const made = files.create(dir, name, what, flags, by) as Created<object, unknown>;
        writers.set(made.handle, { node: made.node });
        await stored.undoRemoval(name);
        return made;
      }),
    getxattr(node, name, by) {
      // A mount then syncs at close, so that `mv` and editors learn of a refusal.
      return name === DURABLE_XATTR && node === root
        ? new TextEncoder().encode("opener")
        : files.getxattr(node, name, by);
    },
    setattr(node, change, handle, by) {
      checkSize(node, change.size ?? 0);
      files.setattr(node, change, handle, by);
      const isBeingWritten = writers.values().some((writer) => writer.node === node);
      if (change.size !== undefined && !isBeingWritten) return commit(node, by);
    },
    read: (node, handle, offset, into, by) =>
      handle instanceof Query
        ? handle.read(offset, into.byteLength)
        : files.read(node, handle, offset, into, by),
    write(node, handle, offset, data, by) {
      if (handle instanceof Query) return handle.write(data);
      const writer = writers.get(handle)!;
      try {
        if (writer.failure) throw writer.failure;
        checkSize(node, offset + data.byteLength);
        return files.write(node, handle, offset, data, by);
      } catch (thrown) {
        writer.arrived ??= arrivedText(textOf(node), offset, data);
        throw writer.failure = thrown;
      }
    },
    async fsync(node, handle, _dataOnly, by) {
      const writer = writers.get(handle);
      if (!writer) return;
      if (writer.isRefused) throw writer.failure;
      try {
        await commit(node, by, writer.failure, writer.arrived);
      } catch (thrown) {
        writer.isRefused = true;
        throw writer.failure = thrown;
      }
    },
    async close(node, handle, by) {
      const writer = writers.get(handle);
      if (!writer) return;
      writers.delete(handle);
      // The first half of a policy is often valid, and denies less.
      const spoilt = by.dropped
        ? new NineError("EIO", "The client went away before it closed the policy")
        : writer.failure;
      if (writer.isRefused) throw writer.failure;
      await commit(node, by, spoilt, writer.arrived);
    },
    remove: (node, by) =>
      changing.run(async () => {
        checkNamed(node);
        const name = files.name(node);
        await stored.remove(name);
        files.remove(node, by);
        await reports.end(`/policies/${name}`);
      }),
    rename: (node, _dir, name, noReplace, by) => changing.run(() => rename(node, name, noReplace, by)),
  };
}
