import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { exists, isWithin, statIfThere } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { containerOf, homeBeside, homeIn, linkTo } from "../../base/home_container.ts";
import { fscrypt } from "./fscrypt.ts";
import { gocryptfs } from "./gocryptfs.ts";
import { readKeyFile, type Secret, type SecretSource, unseal, writeKeyFile } from "./key_file.ts";
import type { Method } from "./method.ts";
import { parseRecoveryKey } from "./recovery_key.ts";
import { askFor, type KeyOptions, secretFrom, sourceIn } from "./secret_source.ts";

/** An encrypted home, locked or not. */
export class EncryptedHome {
  readonly method: Method;

  /** `container` has no symlinks in its path. */
  constructor(readonly home: string, readonly container: string) {
    this.method = exists(`${container}/cipher`) ? gocryptfs : fscrypt;
  }

  /** Undefined if the home is not encrypted. */
  static at(home: string): EncryptedHome | undefined {
    const container = containerOf(home);
    if (container === undefined) return undefined;
    if (!exists(container)) {
      throw new Exit(
        "failed",
        `${home} is a link into ${container}, which is missing or not readable: bring it back`,
      );
    }
    return new EncryptedHome(home, Deno.realPathSync(container));
  }

  get isLocked(): boolean {
    return !exists(homeIn(this.container));
  }

  get source(): SecretSource {
    return readKeyFile(this.container).unlock;
  }

  /** Gets the secret from the source in the options, or else from the stored one. A recovery key is not checked yet. */
  async masterKey(options: KeyOptions & { readonly recovery?: boolean }): Promise<Uint8Array> {
    if (options.recovery) return parseRecoveryKey(await askFor("Recovery key: "));
    const file = readKeyFile(this.container);
    const source = sourceIn(options) ?? file.unlock;
    const master = unseal(file, await secretFrom(source, `Passphrase of ${this.home}: `));
    if (master) return master;
    const secret = source.by === "passphrase" ? "passphrase" : `key from the ${source.by}`;
    throw new Exit(
      "failed",
      `Wrong ${secret} for ${this.home}. If it is lost: lux9 home passphrase --recovery`,
    );
  }

  /** Fails for a wrong key, also if the home is unlocked already. */
  async unlock(master: Uint8Array): Promise<void> {
    // Two commands at once must not mount twice, or unmount each other's mount.
    using turn = await Deno.open(this.container);
    await turn.lock(true);
    const { isLocked } = this;
    // This removes the mount of a gocryptfs that was killed.
    if (isLocked) await this.lock();
    const fits = isLocked
      ? await this.method.unlock(this.container, master)
      : await Deno.readTextFile(`${this.container}/open/key.sha256`) === hashOf(master);
    if (!fits) throw new Exit("failed", `This is not the recovery key of ${this.home}`);
    this.restoreLink();
  }

  /** Puts the home's symlink back if it was deleted. */
  restoreLink(): void {
    if (!exists(this.home)) Deno.symlinkSync(linkTo(this.container), homeBeside(this.container));
  }

  /** Encrypts the empty folder `open`, and leaves it unlocked. */
  static async create(
    home: string,
    container: string,
    method: Method,
    master: Uint8Array,
  ): Promise<EncryptedHome> {
    await Deno.mkdir(`${container}/open`, { mode: 0o700 });
    await method.create(container, master);
    await Deno.writeTextFile(`${container}/open/key.sha256`, hashOf(master));
    return new EncryptedHome(home, container);
  }

  async lock(): Promise<void> {
    const users = processesIn(`${this.container}/open`);
    if (users.length > 0) {
      const advice = this.isLocked ? "its files are gone, so kill it" : "stop a node with lux9 down";
      throw new Exit("failed", `${this.home} is in use by process ${users.join(", ")}: ${advice}`);
    }
    await this.method.lock(this.container);
  }

  async setSecret(master: Uint8Array, secret: Secret): Promise<void> {
    checkOutside(secret.source, [this.home, `${this.container}/open`]);
    await writeKeyFile(this.container, master, secret);
  }

  /** Whether the key file is on the disk that it protects. */
  get hasKeyBeside(): boolean {
    const { source } = this;
    return source.by === "file" &&
      statIfThere(source.file)?.dev === Deno.statSync(dirname(this.container)).dev;
  }
}

function hashOf(master: Uint8Array): string {
  return createHash("sha256").update(master).digest("hex");
}

/** A key file inside the home could never be read when it is needed. */
export function checkOutside(source: SecretSource, folders: readonly string[]): void {
  if (source.by !== "file") return;
  if (!statIfThere(source.file)?.isFile) {
    throw new Exit(
      "usage",
      `The key file ${source.file} is not a regular file: use --key-command for a pipe`,
    );
  }
  const paths = [source.file, Deno.realPathSync(source.file)];
  if (paths.some((path) => folders.some((folder) => isWithin(path, folder)))) {
    throw new Exit(
      "usage",
      `The key file ${source.file} is inside the data directory: keep it somewhere else`,
    );
  }
}

/** The processes that have a file open in the folder, or stand in it, as far as this user can see them. */
function processesIn(folder: string): string[] {
  const attempt = <T>(read: () => T[]): T[] => {
    try {
      return read();
    } catch {
      return [];
    }
  };
  const names = (path: string) => attempt(() => Array.from(Deno.readDirSync(path), ({ name }) => name));
  return names("/proc").filter((pid) =>
    /^\d+$/.test(pid) &&
    ["cwd", ...names(`/proc/${pid}/fd`).map((fd) => `fd/${fd}`)]
      .flatMap((link) => attempt(() => [Deno.readLinkSync(`/proc/${pid}/${link}`)]))
      .some((path) => isWithin(path, folder))
  );
}
