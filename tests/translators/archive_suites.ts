/**
 * `zip` and `tar` in a node, against what unzip and GNU tar unpack: `deno task suite archive-suites`. The archives are made here
 * by zip, GNU tar, bsdtar and Python. With `LUX9_ARCHIVE_SUITES`, they are those in its folders, such as the test files of
 * libarchive (uudecoded) and of Go's archive/zip and archive/tar. Prints counts, and each archive that differs.
 */
import { createHash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { S, type Tree } from "../../9p/mod.ts";
import { sh } from "../interop/fuse/rig.ts";
import { ruledNode, tempFolder } from "../policies/ruled_node.ts";

/** Some test files hold sparse files of many gigabytes. These are compared by their size. */
const HASHED_BYTES_MAX = 64 * 1024 * 1024;

const SOURCE = `mkdir -p src/empty src/d/e "src/with blank" src/$(printf 'long%.0s' $(seq 22))
  cd src; : >none; echo text >d/e/file; yes | head -c 1500000 >large; head -c 100000 /dev/urandom >random
  echo 1 >"with blank/Größe 日本語"; echo 2 >$(echo long*)/$(printf 'name%.0s' $(seq 22)); echo 3 >run; chmod +x run
  ln -s d/e/file link; ln random hard; printf end | dd of=sparse bs=1 seek=500000 2>/dev/null
  for i in $(seq 20); do seq $i 3000 >d/$i; done`;
const python = (code: string) => `python3 -X utf8 -c "import glob, sys, tarfile, zipfile; ${code}" "$out"`;
const pythonZip = (method: number) =>
  python(
    `z = zipfile.ZipFile(sys.argv[1], 'w', ${method}); [z.write(f) for f in glob.glob('**', recursive=True)]; z.close()`,
  );
const pythonTar = (format: number, packing: string) =>
  python(`t = tarfile.open(sys.argv[1], 'w:${packing}', format=${format}); t.add('.'); t.close()`);

/** Each command runs in the source folder, and writes `$out`. */
const MAKERS: Record<string, string> = {
  ...Object.fromEntries([
    ...["-0", "-9", "-y", "-fz", "-fd", "-Zbzip2", "-D"].map((
      flag,
    ) => [`zip${flag}.zip`, `zip -qr ${flag} "$out" .`]),
    ...["gnu", "oldgnu", "ustar", "pax"].map((
      format,
    ) => [`gnu-${format}.tar`, `tar -H ${format} -cf "$out" .`]),
    ...["gnu", "pax"].map((format) => [`gnu-sparse-${format}.tar.gz`, `tar -H ${format} -Sczf "$out" .`]),
    ...["gz", "xz", "zst", "bz2"].flatMap((packing) => [
      [`gnu.tar.${packing}`, `tar -caf "$out" .`],
      [`bsdtar.tar.${packing}`, `bsdtar -caf "$out" .`],
    ]),
    ...["pax", "gnutar", "ustar"].map((
      format,
    ) => [`bsdtar-${format}.tar`, `bsdtar --format ${format} -cf "$out" .`]),
    ...["deflate", "store"].map((
      method,
    ) => [`bsdtar-${method}.zip`, `bsdtar -a --options zip:compression=${method} -cf "$out" *`]),
    ...[0, 8, 12].map((method) => [`python-${method}.zip`, pythonZip(method)]),
    ...["", "gz", "xz"].map((
      packing,
      format,
    ) => [`python-${format}.tar${packing && "."}${packing}`, pythonTar(format, packing)]),
  ]),
  "zip-pipe.zip": 'zip -qr - . | cat >"$out"',
  "gnu-v7.tar": 'tar -H v7 -cf "$out" d link',
  "gnu-appended.tar": 'tar -cf "$out" d run; tar -rf "$out" --transform s/random/run/ random',
  "gnu-xz-blocks.tar.xz": 'tar -c . | xz -0 -T2 --block-size=1MiB >"$out"',
};

const suites = Deno.env.get("LUX9_ARCHIVE_SUITES");
using work = tempFolder();
const folders = suites ? readdirSync(suites).map((name) => join(suites, name)) : [await make(work.path)];
await using node = await ruledNode(
  `mounts: ${JSON.stringify(folders.map((host, i) => ({ at: `/s${i}`, host })))}`,
);
for (const [i, folder] of folders.entries()) {
  const counts: Record<string, number> = {};
  for (const name of readdirSync(folder).sort()) {
    const module = /\.(zipx?|jar)$/.test(name)
      ? "zip"
      : /\.t(ar|gz|bz|xz|zst)/.test(name)
      ? "tar"
      : undefined;
    if (!module) continue;
    const [verdict, detail] = await compare(module, join(folder, name), `/x/${module}/s${i}/${name}`);
    counts[`${module}: ${verdict}`] = (counts[`${module}: ${verdict}`] ?? 0) + 1;
    if (detail) console.log(`  ${name}: ${verdict}: ${detail.slice(0, 300)}`);
    if (!suites && verdict !== "equal") Deno.exitCode = 1;
  }
  console.log(suites ? folder : "made here", counts);
}

async function make(folder: string): Promise<string> {
  await sh(`cd "$1"; mkdir made; ${SOURCE}`, folder);
  for (const [name, command] of Object.entries(MAKERS)) {
    await sh(`export LC_ALL=C.UTF-8; cd "$1/src"; out="$1/made/$2"; ${command}`, folder, name);
  }
  return join(folder, "made");
}

async function compare(
  module: string,
  archive: string,
  path: string,
): Promise<[verdict: string, detail?: string]> {
  using unpacked = tempFolder();
  // Code 1 of unzip is a warning. The wrong password keeps it from asking.
  const command = module === "zip" ? 'unzip -qo -P wrong "$2" || [ $? = 1 ]' : 'tar --no-same-owner -xf "$2"';
  const refusal = await sh(`export LC_ALL=C.UTF-8; cd "$1"; ${command}`, unpacked.path, archive)
    .then(
      () => undefined,
      ({ message }) => message.replace(/.*\n/, "").replaceAll(archive, "").replace(/\s+/g, " "),
    );
  const ours = await Array.fromAsync(inTree(node.owner, path, "")).catch(() => undefined);
  if (!ours) {
    const { reason } = JSON.parse((await node.text("/log/errors")).trimEnd().split("\n").at(-1)!);
    return refusal === undefined ? ["only Lux9 refuses", reason] : ["both refuse"];
  }
  if (refusal !== undefined) return ["only Lux9 reads", refusal];
  const differing = new Set(ours).symmetricDifference(new Set(onDisk(unpacked.path, "")));
  const shown = [...differing].sort().map((line) => `${ours.includes(line) ? "+" : "-"}${line}`).join(", ");
  return differing.size === 0 ? ["equal"] : ["differs", shown];
}

/** A line for each directory, link and file. */
async function* inTree(tree: Tree, top: string, folder: string): AsyncGenerator<string> {
  for await (const { name } of tree.list(top + folder)) {
    const path = `${folder}/${name}`;
    const { mode, size } = await tree.stat(top + path, { follow: false });
    if ((mode & S.IFMT) === S.IFDIR) yield* [`${path}/`, ...await Array.fromAsync(inTree(tree, top, path))];
    else if ((mode & S.IFMT) === S.IFLNK) yield `${path} -> ${await tree.readlink(top + path)}`;
    else {
      yield fileLine(
        path,
        size,
        size > HASHED_BYTES_MAX ? undefined : await tree.readFile(top + path, HASHED_BYTES_MAX),
      );
    }
  }
}

function* onDisk(top: string, folder: string): Generator<string> {
  for (const name of readdirSync(top + folder)) {
    const path = `${folder}/${name}`;
    const stat = lstatSync(top + path, { throwIfNoEntry: false });
    if (!stat) yield `${path}: its name is not UTF-8`;
    else if (stat.isDirectory()) yield* [`${path}/`, ...onDisk(top, path)];
    else if (stat.isSymbolicLink()) yield `${path} -> ${readlinkSync(top + path)}`;
    else if (stat.isFile()) {
      yield fileLine(path, stat.size, stat.size > HASHED_BYTES_MAX ? undefined : readFileSync(top + path));
    }
  }
}

function fileLine(path: string, size: number, bytes: Uint8Array | undefined): string {
  return `${path} ${size} ${bytes ? createHash("sha256").update(bytes).digest("hex").slice(0, 16) : ""}`;
}
