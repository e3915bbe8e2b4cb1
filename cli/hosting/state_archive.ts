/** The tar archive of a server's state, to and from the folder that the node fills or reads. */
import { open, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { NineError, removeQuietly, syncFile } from "../../os/mod.ts";
import { decompressed, type TarEntry, TarReader, TarWriter } from "../tar/mod.ts";

const PIECE_BYTES = 256 * 1024;
const MEMBERS_MAX = 1_000_000;
/** The manifest is last, so an archive that was cut between two members is not taken for a whole one. */
const TOP_NAMES = ["state", "memory", "server.json"];
const UNUSED_FIELDS = { uid: 0, gid: 0, uname: "", gname: "", major: 0, minor: 0, xattrs: new Map() };

/** Replaces `archive` atomically, so that a backup of it never sees half an export. */
export async function packState(
  folder: string,
  archive: string,
  membersMax: number = MEMBERS_MAX,
): Promise<void> {
  const temporary = join(dirname(archive), `.lux9-${crypto.randomUUID().slice(-12)}.new`);
  await using output = await open(temporary, "wx", 0o600);
  const writer = new TarWriter((bytes) => output.appendFile(bytes));
  let members = 0;
  async function add(path: string): Promise<void> {
    if (++members > membersMax) {
      throw new NineError(
        "EFBIG",
        `The state has more than ${membersMax} files, which an import would refuse: stop the server, and copy its state folder with cp -a`,
      );
    }
    const source = join(folder, path);
    const { isFile, isSymlink, isDirectory, mode, size, mtime } = await Deno.lstat(source);
    const entry = {
      ...UNUSED_FIELDS,
      path,
      mode: mode!,
      size: 0,
      target: "",
      mtime: { sec: Math.floor(mtime!.getTime() / 1000), nsec: 0 },
    };
    if (isSymlink) await writer.entry({ ...entry, kind: "symlink", target: await Deno.readLink(source) });
    else if (isDirectory) {
      await writer.entry({ ...entry, kind: "directory", path: `${path}/` });
      for (const name of (await readdir(source)).sort()) await add(`${path}/${name}`);
    } else if (isFile) {
      await writer.entry({ ...entry, kind: "file", size });
      for await (const piece of (await Deno.open(source)).readable) await writer.content(piece);
    }
  }
  try {
    const present = await readdir(folder);
    for (const name of TOP_NAMES) if (present.includes(name)) await add(name);
    await writer.finish();
    await output.sync();
    await Deno.rename(temporary, archive);
    await syncFile(dirname(archive));
  } finally {
    removeQuietly(temporary);
  }
}

/** Unpacks into an empty folder, durably. Symlinks are made after all files and folders, so no path leads through one. */
export async function unpackState(archive: string, folder: string): Promise<void> {
  using input = await Deno.open(archive);
  const reader = new TarReader(await decompressed(input));
  const buffer = new Uint8Array(PIECE_BYTES);
  const symlinks = new Map<string, string>();
  const folders = new Set([join(folder, "state")]);
  await Deno.mkdir(join(folder, "state"), { mode: 0o700 });
  let members = 0;
  for (let member; (member = await reader.next());) {
    if ("refused" in member) throw refused(member, member.refused);
    if (++members > MEMBERS_MAX) throw refused(member, `the limit is ${MEMBERS_MAX} files`);
    const path = join(folder, ...namesOf(member));
    const parent = member.kind === "directory" ? path : dirname(path);
    await Deno.mkdir(parent, { recursive: true, mode: 0o700 });
    folders.add(parent);
    if (member.kind === "symlink") symlinks.set(path, member.target);
    if (member.kind !== "file") continue;
    await using file = await open(path, "wx", member.mode & 0o777);
    for (let count; (count = await reader.read(buffer));) await file.appendFile(buffer.subarray(0, count));
    await file.utimes(member.mtime.sec, member.mtime.sec);
    await file.sync();
  }
  for (const [path, target] of symlinks) await Deno.symlink(target, path);
  for (const path of folders) await syncFile(path);
}

function namesOf(member: TarEntry): string[] {
  const { path, kind, sparse } = member;
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  const isInside = names.length === 0
    ? kind === "directory"
    : TOP_NAMES.includes(names[0]) && !names.includes("..");
  if (!isInside) throw refused(member, "give an archive that lux9 server export has written");
  if (sparse || !["file", "directory", "symlink"].includes(kind)) {
    throw refused(member, "a state has only plain files, folders and symlinks");
  }
  return names;
}

function refused({ path }: { path: string }, reason: string): NineError {
  return new NineError(
    "EINVAL",
    `The archive's member ${JSON.stringify(path.slice(0, 200))} is refused: ${reason}`,
  );
}
