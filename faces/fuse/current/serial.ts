import { SERIAL_FILE_NAME } from "../../../9p/client_only.ts";
import { AT, c, OPEN } from "../../../os/libc/mod.ts";

const F_OK = 0;

/** The mount's side of `SERIAL_XATTR`. It lasts for one connection. */
export class Serial implements Disposable {
  /** The number of invalidations that the mount has applied. */
  #applied = 0;
  #waiters: { readonly serial: number; resolve(): void }[] = [];
  readonly #words = new Float64Array(2);

  private constructor(readonly fd: number, readonly path: Uint8Array<ArrayBuffer>, readonly id: number) {}

  /** Undefined unless the attribute's value leads to a serial. It does not if the node is on another machine, or in a container. */
  static open(value: string): Serial | undefined {
    const [, pid, nodesFd, id] = /^(\d{1,10}) (\d{1,10}) (\d{1,16})$/.exec(value) ?? [];
    if (id === undefined) return undefined;
    const link = `/proc/${pid}/fd/${nodesFd}`;
    try {
      // The server must not make the mount open a device, or a file in the mount itself.
      if (Deno.readLinkSync(link) !== `/memfd:${SERIAL_FILE_NAME} (deleted)`) return undefined;
    } catch {
      // Whatever the reason, the mount then asks the node each time.
      return undefined;
    }
    const path = new TextEncoder().encode(`${link}\0`);
    const fd = c.open(path, OPEN.RDONLY | OPEN.CLOEXEC | OPEN.NONBLOCK | OPEN.NOCTTY, 0);
    return fd < 0 ? undefined : new Serial(fd, path, Number(id));
  }

  applied(count: number): void {
    this.#applied += count;
    if (this.#waiters.length === 0) return;
    for (const { serial, resolve } of this.#waiters) if (serial <= this.#applied) resolve();
    this.#waiters = this.#waiters.filter(({ serial }) => serial > this.#applied);
  }

  /** Resolves when the invalidations that are on their way now have been applied. Undefined if none are known to be. */
  catchUp(): Promise<void> | undefined {
    const serial = this.#read();
    return serial > this.#applied
      ? new Promise((resolve) => this.#waiters.push({ serial, resolve }))
      : undefined;
  }

  /** Whether the mount has applied the invalidations of all changes that the node has answered. */
  get isCurrent(): boolean {
    // A node that was killed leaves its last serial behind, and its successor may have answered changes already.
    return this.#read() === this.#applied && c.faccessat(AT.FDCWD, this.path, F_OK, 0) === 0;
  }

  /** NaN if the node vouches for none. */
  #read(): number {
    const words = this.#words;
    const isRead = c.pread(this.fd, words, words.byteLength, 0) === words.byteLength;
    return isRead && words[0] === this.id ? words[1] : NaN;
  }

  [Symbol.dispose](): void {
    this.applied(Infinity);
    c.close(this.fd);
  }
}
