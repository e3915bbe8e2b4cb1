import { type CachingContext, type MountedServer, RECALLED } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { withCopy } from "../../../lib/pages/spare_page.ts";
import type { Handle } from "../handle.ts";
import type { Dentry } from "../dentry.ts";

/** Counts the requests under way, and holds new ones while it is shut. A recalled request comes back to it. */
export class Gate {
  /** How many requests have passed so far. */
  passed = 0;
  #running = 0;
  #lastTicket = 0;
  /** Defined while the gate is shut. */
  #held: { readonly ticket: number; readonly admit: () => void }[] | undefined;
  /** Called whenever a request has ended or come back. */
  onLeft: (() => void) | undefined;

  get isIdle(): boolean {
    return this.#running === 0;
  }

  shut(): void {
    this.#held ??= [];
  }

  /** Admits the held requests in the order in which they first came. */
  open(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const { admit } of held.sort((a, b) => a.ticket - b.ticket)) admit();
  }

  async pass<T>(signal: AbortSignal | undefined, request: () => T | Promise<T>): Promise<T> {
    const ticket = ++this.#lastTicket;
    while (true) {
      while (this.#held) {
        await orAborted(new Promise<void>((admit) => this.#held!.push({ ticket, admit })), signal);
      }
      this.#running++;
      this.passed++;
      try {
        return await request();
      } catch (thrown) {
        if (thrown !== RECALLED) throw thrown;
      } finally {
        this.#running--;
        this.onLeft?.();
      }
    }
  }
}

type Server = MountedServer<Dentry, Handle>;

/** Requests whose arguments stay valid while they are held. The last is the call. */
const PLAIN = [
  "attach",
  "walk",
  "getattr",
  "setattr",
  "open",
  "create",
  "make",
  "read",
  "list",
  "fsync",
  "remove",
  "unlink",
  "rename",
  "link",
  "readlink",
  "statfs",
  "getxattr",
  "listxattr",
  "setxattr",
] as const;

/** A remote's file server, with every request going through the gate. */
export function gated(inner: Server, gate: Gate): Server {
  const plain = PLAIN.map((name) => {
    const request = inner[name] as (...args: unknown[]) => unknown;
    return [
      name,
      (...args: unknown[]) => gate.pass((args.at(-1) as CachingContext).signal, () => request(...args)),
    ];
  });
  return {
    ...inner,
    ...Object.fromEntries(plain) as Partial<Server>,
    write(dentry, handle, offset, data, { user, signal, keepsData, appends = false }: CachingContext) {
      const call: CachingContext = { user, signal, keepsData: true, appends };
      const write = (bytes: Uint8Array) =>
        gate.pass(signal, () => inner.write!(dentry, handle, offset, bytes, call));
      return keepsData ? write(data) : withCopy(data, write);
    },
    // The file is closed also if its caller does not wait.
    close: (dentry, handle, call) => gate.pass(undefined, () => inner.close!(dentry, handle, call)),
    // The engine in front keeps the locks, so they outlast any process behind.
    locks: undefined,
  };
}
