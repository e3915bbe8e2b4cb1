/**
 * Converts a plain home. One atomic exchange of the home with a symlink decides: before it the plain home is whole and the
 * container is waste, after it the container is the home and the plain files are waste. `plain` in the container tells which.
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { dirname, resolve } from "node:path";
import { isInMesh, keeperOf, prepareHome, takeHome } from "../../../node/home/mod.ts";
import { AT, c, errno, failure, listDirectory, SYS } from "../../../os/libc/mod.ts";
import { exists, ignoreErrno, isWithin, reasonOf, syncFile } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { Exit } from "../../base/exit.ts";
import { checkHome } from "../../base/home.ts";
import { warn } from "../../base/output.ts";
import { run } from "../../base/system_tools.ts";
import { progress } from "../../base/terminal/mod.ts";
import { containerBeside, homeIn, linkTo } from "../../base/home_container.ts";
import { checkOutside, EncryptedHome } from "./encrypted_home.ts";
import { fscrypt } from "./fscrypt.ts";
import { gocryptfs } from "./gocryptfs.ts";
import { writeKeyFile } from "./key_file.ts";
import type { Method, MethodName } from "./method.ts";
import { MASTER_KEY_BYTES } from "./recovery_key.ts";
import { type KeyOptions, newSecret } from "./secret_source.ts";
import { diskAt } from "../../../services/space/disk_space.ts";
import { needOn } from "../../../services/space/shortage.ts";
import { checkNeeds } from "../../../services/jobs/report_shortage.ts";
import { allocatedAt } from "../../../services/space/local_files.ts";
import { TERMINAL } from "../../base/terminal_front_end.ts";

const RENAME_EXCHANGE = 2;
const LIST_FILES =
  `cd "$1" && { find . -type f -exec sha256sum {} + && find .; } | LC_ALL=C sort | sha256sum`;
/** A file with another name outside the home must keep its contents. Of several names inside, find deletes all but the last. */
const ERASE = `find "$1" -type d -exec chmod u+rwx {} \\; && find "$1" -type f -links +1 -delete &&
  find "$1" -type f -exec shred -f -n 0 -z {} + && rm -rf "$1"`;

/** Leaves the home unlocked, and the plain files for `finishErasing`. */
export async function encryptHome(
  path: string,
  options: KeyOptions & { readonly method?: MethodName },
): Promise<{ encrypted: EncryptedHome; master: Uint8Array }> {
  prepareHome(path);
  const home = Deno.realPathSync(path);
  // The plain files are erased in the end, so a mistyped --home must not get that far.
  if (listDirectory(home).length > 0) checkHome(home);
  const mount = readMounts().find((mount) => isWithin(mount.path, home));
  if (mount) {
    const advice = mount.path === home
      ? "move the data directory into a folder below it"
      : "unmount it first";
    throw new Exit("failed", `${mount.path} is a mount point: ${advice}`);
  }
  const method = chooseMethod(dirname(home), options.method);
  const taken = await takeHome(home, "run this as the user of the node");
  if (taken.by === "command") throw taken.busy;
  if (taken.by === "node" || keeperOf(home) !== undefined) {
    throw new Exit("failed", `A node runs in ${path}: stop it first with lux9 down`);
  }
  try {
    const container = containerBeside(home);
    await discardUnfinished(home, container);
    // The plain files are erased only after their copy is checked.
    const bytes = allocatedAt(home);
    checkNeeds(TERMINAL, [needOn(diskAt(container, { usesReserve: true }), bytes, bytes)]);
    const secret = await newSecret(options);
    checkOutside(secret.source, [path, home]);
    const master = randomBytes(MASTER_KEY_BYTES);
    progress.begin("encrypting");
    try {
      await Deno.mkdir(container, { mode: 0o700 });
      await Deno.symlink(linkTo(container), `${container}/plain`);
      await syncFile(container);
      const copy = await EncryptedHome.create(home, container, method, master);
      await writeKeyFile(container, master, secret);
      await copyChecked(copy, master);
      exchange(home, `${container}/plain`);
    } catch (thrown) {
      await discardUnfinished(home, container).catch((failure) => warn(reasonOf(failure)));
      throw new Exit("failed", `${reasonOf(thrown)}\nThe data directory is unchanged, and not encrypted`);
    }
    return { encrypted: new EncryptedHome(path, container), master };
  } finally {
    taken.lock.release();
  }
}

/** Overwrites and deletes the plain home of a conversion. Returns whether there was one. */
export async function finishErasing({ container }: EncryptedHome): Promise<boolean> {
  const plain = `${container}/plain`;
  if (!(await ignoreErrno(["ENOENT"], Deno.lstat(plain)))?.isDirectory) return false;
  progress.begin("erasing the plain files");
  // The exchange must be on the disk before the first byte is overwritten.
  await Promise.all([syncFile(container), syncFile(dirname(container))]);
  await shell(`Plain files are left in ${plain}`, ERASE, plain);
  await syncFile(container);
  return true;
}

function chooseMethod(folder: string, name: MethodName | undefined): Method {
  const methods = [fscrypt, gocryptfs].filter((method) => name === undefined || method.name === name);
  const method = methods.find((method) => method.obstacle(folder) === undefined);
  if (method) return method;
  throw new Exit("failed", methods.map((method) => method.obstacle(folder)).join("\n"));
}

/** Removes the container of a conversion that ended before its exchange. Any other may be the only copy of a home. */
async function discardUnfinished(home: string, container: string): Promise<void> {
  if (!exists(container)) return;
  const isUnfinished = listDirectory(container).length === 0 ||
    (await ignoreErrno(["ENOENT"], Deno.lstat(`${container}/plain`)))?.isSymlink;
  if (!isUnfinished) {
    throw new Exit(
      "failed",
      `${container} exists, and may hold another data directory than ${home}: move one of them away`,
    );
  }
  await new EncryptedHome(home, container).lock();
  // The symlink goes last, so that an interrupted removal is recognized too.
  const script =
    `cd "$1" && chmod -R u+rwX . && rm -rf open cipher key.json .lux9-* && rm -f plain && rmdir "$1"`;
  await shell(`${container} cannot be removed`, script, container);
}

async function copyChecked(encrypted: EncryptedHome, master: Uint8Array): Promise<void> {
  const { home, container } = encrypted;
  const copy = homeIn(container);
  await shell("Copying failed", `cp -a "$1" "$2"`, home, copy);
  keepOutwardLinks(home, copy, 2);
  // Locking drops the cached plain text, so that the comparison decrypts what was stored.
  await encrypted.lock();
  await shell("Syncing failed", `sync -f "$1"`, container);
  await encrypted.unlock(master);
  const [before, after] = await Promise.all(
    [home, copy].map((one) => shell("Comparing failed", LIST_FILES, one)),
  );
  if (before !== after) {
    throw new Error("The copy differs from the data directory: did a program write there meanwhile?");
  }
  // The copy replaces the home, so the mesh must not take it for a clone.
  const { MeshFolder }: typeof import("../../../mesh/runtime/mod.ts") = await import(
    import.meta.resolve("../../../mesh/runtime/mod.ts")
  );
  if (isInMesh(home) && !MeshFolder.of(home).copiedAs) MeshFolder.of(copy).forgetPlace();
}

/** The home moves deeper, so relative links out of it, such as `lux9.yaml` or a volume on another disk, become absolute. */
function keepOutwardLinks(home: string, copy: string, depth: number, below = ""): void {
  for (const { name, isSymlink, isDirectory } of Deno.readDirSync(home + below)) {
    const path = `${below}/${name}`;
    if (isDirectory && depth > 1 && path !== "/data") keepOutwardLinks(home, copy, depth - 1, path);
    if (!isSymlink || !exists(home + path)) continue;
    const target = resolve(home + below, Deno.readLinkSync(home + path));
    if (isWithin(target, home)) continue;
    Deno.removeSync(copy + path);
    Deno.symlinkSync(target, copy + path);
    warn(`${home}${path} is a link to ${target}, which stays unencrypted`);
  }
}

function exchange(one: string, other: string): void {
  const [from, to] = [one, other].map((path) => Buffer.from(`${path}\0`));
  if (c.renameat2(SYS.renameat2, AT.FDCWD, from, AT.FDCWD, to, RENAME_EXCHANGE) < 0) {
    throw failure(errno(), `Exchanging ${one} with a link`);
  }
}

/** Coreutils keep hard links, holes, attributes and names that are not UTF-8. */
async function shell(problem: string, script: string, ...args: string[]): Promise<string> {
  const { code, text } = await run("/bin/sh", ["-c", script, "sh", ...args]);
  if (code !== 0) throw new Exit("failed", `${problem}: ${text.split("\n")[0]}`);
  return text;
}
